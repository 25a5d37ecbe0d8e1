/** Collects what a reconcile knows of each source, for the table in lib/model/source-table.ts. */

import { sourcesOf } from '../../crds/source.ts';
import { isQuarantined } from '../../lib/model/progress.ts';
import type { Progress } from '../../lib/model/situation.ts';
import {
  joinRecords,
  listRecords,
  type PartialRecord,
  type SourceRecord,
} from '../../lib/model/source-table.ts';
import { containsContent } from '../../lib/sources/content.ts';
import { listRefusedConfigMaps } from '../../lib/sources/refused-config-maps.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import { listRefusedChecksums } from '../../lib/workloads/checksums.ts';
import type { Observed } from '../observe/observe.ts';
import { newestTemplates } from '../observe/workloads/observe-workloads.ts';
import { doRenewalsNeedApproval } from '../plan/releases/index.ts';
import { recordVersions } from '../plan/sources/index.ts';

/** For all ConfigMaps together. */
const STABLE_KEYS_MAX = 200;

export function buildSourceTable(
  observed: Observed,
  progress: Progress,
  token: string,
): readonly SourceRecord[] {
  const { policy, names, restless, startupSources = [], revoked, situation } = observed;
  const present = describePresent(observed, progress);
  return joinRecords([
    ...recordVersions(listRecords(policy.status), {
      present,
      revoked,
      edit: progress.edit,
      now: situation.now,
    }),
    ...Object.entries(names).map(([source, objects]) => [source, { objects }] as const),
    ...listRenewed(observed, progress).map((source) => [source, { isRenewed: true }] as const),
    ...restless.map((source) => [source.replace(' ', '/'), { isRestless: true }] as const),
    ...startupSources.map(({ source, ...live }) => [source, { live }] as const),
    ...listStableKeys(observed, progress),
    ...listRefused(observed, progress, token),
  ]);
}

export function describePresent(
  { live, reading, contents }: Pick<Observed, 'live' | 'reading' | 'contents'>,
  progress: Progress,
) {
  if (live.kind !== 'present' || reading.kind !== 'present') return null;
  const stable = contents.find(({ name }) => name === progress.stable)?.sources;
  return new Map(
    live.revision.sources.map((it) => [
      keyOfSource(it),
      {
        digest: it.digest,
        editedAt: live.editedAt.get(keyOfSource(it)) ?? 0,
        isStable: live.revision.name === progress.stable || containsContent(stable, it),
        isNext: containsContent(reading.revision.sources, it),
      },
    ]),
  );
}

/** While the sources cannot be read, the previous ones stay. */
function listRenewed(
  { reading, policy, situation }: Observed,
  progress: Progress,
): readonly string[] {
  const { source } = situation;
  if (doRenewalsNeedApproval(situation.policy)) return [];
  if (reading.kind !== 'present')
    return listRecords(policy.status).flatMap((it) => (it.isRenewed ? it.source : []));
  const isRenewal = source.kind === 'present' && source.isRenewal === true;
  const isRefused = isRenewal && isQuarantined(progress, reading.revision.name);
  return isRefused ? [] : (reading.renewed ?? []);
}

/** The webhook needs the keys of the stable copies for cron-jobs.ts. */
function listStableKeys(
  { reading, contents }: Observed,
  { stable }: Progress,
): readonly PartialRecord[] {
  if (reading.kind === 'present' && reading.revision.name === stable) return [];
  const keys = (contents.find(({ name }) => name === stable)?.sources ?? [])
    .filter(({ kind }) => kind === 'ConfigMap')
    .flatMap((it) => it.files.map(({ key }) => ({ source: keyOfSource(it), key })))
    .slice(0, STABLE_KEYS_MAX);
  return [...Map.groupBy(keys, ({ source }) => source)].map(([source, own]) => [
    source,
    { stableKeys: own.map(({ key }) => key) },
  ]);
}

/** While the sources cannot be read, the previous ones stay. */
function listRefused(
  { policy, names, live, contents, restless }: Observed,
  progress: Progress,
  token: string,
): readonly PartialRecord[] {
  if (progress.edit?.verdict !== 'refused') return [];
  if (live.kind !== 'present')
    return listRecords(policy.status).flatMap(({ source, refused }) =>
      refused ? [[source, { refused }] as const] : [],
    );
  const edit = {
    sources: sourcesOf(policy.spec.sources),
    names,
    stable: contents.find(({ name }) => name === progress.stable)?.sources,
    live: live.revision.sources,
    restless,
  };
  return listRefusedConfigMaps(edit, { namespace: policy.metadata.namespace, token });
}

export function findRefusedChecksums(
  { templates }: Observed,
  { releases, edit }: Progress,
): readonly string[] {
  if (edit?.verdict !== 'refused') return [];
  const byName = new Map(templates.map((it) => [it.name, it]));
  const workloads = [...newestTemplates(templates).values()].map((newest) => {
    const release = releases.find(
      ({ owner, isPassed }) => owner === newest.owner?.key && !isPassed,
    );
    return { newest, serving: byName.get(release?.from ?? '') };
  });
  return listRefusedChecksums(workloads, templates);
}
