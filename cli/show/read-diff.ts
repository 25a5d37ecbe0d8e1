/**
 * Reads what a rollout or an edit changes, for `kubectl reload diff` and the dashboard. A user who
 * may not read Secrets still sees the ConfigMaps and the pod templates.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { stableIn } from '../../crds/reload-policy-status.ts';
import { pathOf } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import { type RawTemplate, stripTemplate, TEMPLATES } from '../../lib/workloads/templates.ts';
import { type Cluster, listAll } from '../cluster/cluster.ts';
import { indexRevisions, readLiveContents, readRemainingContents } from '../cluster/objects.ts';
import { listPods } from '../cluster/pods.ts';
import { type DiffLine, listChanges } from './changes.ts';
import { listTemplateChanges } from './template-changes.ts';

/** The sources and pod templates that one rollout has changed. */
export async function readRolloutDiff(
  cluster: Cluster,
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  rollout: number,
): Promise<DiffLine[]> {
  const { metadata, status = {} } = policy;
  const reload = reloads.find(
    ({ spec }) => spec.policy === metadata.name && spec.rollout === rollout,
  );
  // The Reload of a new rollout follows its status.
  const live = { from: status.stableRevision, revision: status.candidateRevision };
  const { from, revision } = reload?.spec ?? (rollout === status.rollout ? live : {});
  if (revision === undefined) return [note(`rollout ${rollout} is not recorded`)];
  const remembered = rememberedIn(status).releases.filter((it) => it.rollout === rollout);
  const templates =
    remembered.length > 0
      ? remembered.map((it) => ({ name: it.template, from: it.from }))
      : (reload?.status?.templates ?? []);

  const kept = indexRevisions([policy], reloads);
  const [before, after] = [from === undefined ? [] : kept.get(from), kept.get(revision)];
  const readSources = async () => {
    if (from === revision) return [];
    if (before !== undefined && after !== undefined)
      return await readSourceDiff(cluster, before, after);
    return [note(`revision ${before === undefined ? from : revision} is no longer kept`)];
  };
  return (await Promise.all([readSources(), readTemplateDiffs(cluster, templates)])).flat();
}

/** Only the sources that differ are read. */
export async function readSourceDiff(
  cluster: Cluster,
  before: readonly SourceRef[],
  after: readonly SourceRef[],
): Promise<DiffLine[]> {
  const nameOf = ({ kind, name }: SourceRef) => `${kind} ${name}`;
  const diffs = [...new Set([...before, ...after].map(nameOf))].map(async (name) => {
    const [older = [], newer = []] = [before, after].map((all) =>
      all.filter((it) => nameOf(it) === name),
    );
    if ((older[0]?.digest ?? null) === (newer[0]?.digest ?? null)) return [];
    const contents = await Promise.all([
      readRemainingContents(cluster, older),
      readRemainingContents(cluster, newer),
    ]).catch(nullIf('Forbidden'));
    return contents
      ? listChanges(...contents)
      : [note(`${name}: changed, and you may not read it`)];
  });
  return (await Promise.all(diffs)).flat();
}

/** Compares stable with the live objects, because an edit has no copy until its rollout begins. */
export async function readPendingDiff(cluster: Cluster, policy: ReloadPolicy): Promise<DiffLine[]> {
  const { status = {} } = policy;
  const stable = stableIn(status);
  if (stable === undefined) return [note('the stable revision is not recorded')];
  const diffKind = async (kind: SourceRef['kind']): Promise<DiffLine[]> => {
    const isOfKind = (source: { readonly kind: string }) => source.kind === kind;
    const observedSources = (status.observedSources ?? []).filter(isOfKind);
    const contents = await Promise.all([
      readRemainingContents(cluster, stable.sources.filter(isOfKind)),
      readLiveContents(cluster, { ...policy, status: { ...status, observedSources } }),
    ]).catch(nullIf('Forbidden'));
    return contents
      ? listChanges(...contents)
      : [note(`${kind}s are not compared: you may not read them`)];
  };
  const hasEdit = status.sourceRevision !== status.stableRevision;
  const sourceDiffs = hasEdit ? [diffKind('ConfigMap'), diffKind('Secret')] : [];
  return (await Promise.all([...sourceDiffs, readWaitingTemplates(cluster, policy)])).flat();
}

/** Compares each workload's newest template with the newest one that has a pod. */
async function readWaitingTemplates(cluster: Cluster, policy: ReloadPolicy): Promise<DiffLine[]> {
  const pods = (await listPods(cluster, policy).catch(nullIf('Forbidden'))) ?? [];
  const hashes = new Set(pods.flatMap(({ templateHash }) => templateHash || []));
  if (hashes.size === 0) return [];
  const all = await listTemplates(cluster);
  const hasPod = ({ name }: Listed) => hashes.has(name) || hashes.has(name.split('-').at(-1) ?? '');
  const owners = new Set(pods.map(({ owner }) => owner?.key));
  return [...Map.groupBy(all, ({ owner }) => owner)].flatMap(([owner, templates]) => {
    const [newest, serving] = [templates.at(-1), templates.findLast(hasPod)];
    if (!owners.has(owner) || newest === undefined || serving === undefined) return [];
    return listTemplateChanges(owner ?? newest.name, serving.template, newest.template);
  });
}

/** An older operator has not recorded `from`. The template before it in the history stands in. */
async function readTemplateDiffs(
  cluster: Cluster,
  templates: readonly { readonly name: string; readonly from?: string | undefined }[],
): Promise<DiffLine[]> {
  if (templates.length === 0) return [];
  const all = await listTemplates(cluster);
  return templates.flatMap(({ name, from }) => {
    const newer = all.find((it) => it.name === name);
    const older = all.findLast((it) =>
      from === undefined
        ? it.owner === newer?.owner && it.number < (newer?.number ?? 0)
        : it.name === from,
    );
    if (newer === undefined || older === undefined)
      return [
        note(
          `the pod template changed to ${name}. A version of it is gone, or you may not read it`,
        ),
      ];
    return listTemplateChanges(newer.owner ?? name, older.template, newer.template);
  });
}

type Listed = ReturnType<typeof toListed>;

/** The ReplicaSets and ControllerRevisions that the user may read, oldest first. */
async function listTemplates({ kube, namespace }: Cluster): Promise<readonly Listed[]> {
  const lists = TEMPLATES.map(({ plural }) =>
    listAll(kube, pathOf({ apiVersion: 'apps/v1', plural }, { namespace }), toListed).catch(
      nullIf('Forbidden'),
    ),
  );
  const all = (await Promise.all(lists)).flatMap((list) => list ?? []);
  return all.toSorted((a, b) => a.number - b.number);
}

function toListed(raw: RawTemplate) {
  const { name, number, owner } = stripTemplate(raw);
  return {
    name,
    number,
    owner: owner?.key,
    template: raw.spec?.template ?? raw.data?.spec?.template,
  };
}

function note(text: string): DiffLine {
  return { kind: 'bold', text: shortenDigests(text) };
}
