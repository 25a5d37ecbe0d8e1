/** What the operator remembers of the fake cluster's sources and templates, by its real code. */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Plan } from '../../../lib/model/situation.ts';
import { joinRecords, type RevokedVersion } from '../../../lib/model/source-table.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { listKnownTemplates } from '../../../operator/act/record.ts';
import { describePresent } from '../../../operator/act/record-sources.ts';
import type { Observed } from '../../../operator/observe/observe.ts';
import { findLostVersions } from '../../../operator/observe/revisions/live-readers.ts';
import { findRevoked } from '../../../operator/observe/revisions/old-secrets.ts';
import { recordVersions } from '../../../operator/plan/sources/index.ts';
import type { FakeCluster } from './fake-cluster.ts';

/** The versions that an outage has made unusable. A test revokes Secrets by `fake.revoked`. */
export function findLost(fake: FakeCluster): readonly RevokedVersion[] {
  const { progress, knownTemplates, table, now } = fake;
  const pods = listPods(fake);
  const read = fake.readSources();
  if (read === null || progress === null) return [];
  const inUse = [progress.stable, progress.candidate].flatMap(
    (it) => fake.contents.get(it ?? '') ?? [],
  );
  const contents = [...inUse, read.revision];
  const reportOf = () => undefined;
  const lost = findLostVersions({
    progress,
    contents,
    live: read,
    pods,
    names: {},
    knownTemplates,
    reportOf,
    leaderSince: fake.leaderSince,
    now,
  });
  const status = { revisions: inUse, memory: { sources: table } };
  const policy = { spec: { waves: [] }, status } as unknown as ReloadPolicy;
  return findRevoked({ policy, read, named: [], restored: [], lost, pods });
}

export function recordSources(
  fake: FakeCluster,
  situation: Observed['situation'],
  { progress, untriedTemplates }: Plan,
): void {
  const live = fake.readSources();
  if (live === null) return;
  const seen = { live, reading: live, contents: [...fake.contents.values()] };
  const facts = { present: describePresent(seen, progress), revoked: fake.lost, now: fake.now };
  fake.table = joinRecords(recordVersions(fake.table, { ...facts, edit: progress.edit }));
  const observed = { templates: fake.templates, selected: listPods(fake), situation };
  fake.knownTemplates = listKnownTemplates(observed).filter(
    (it) => !untriedTemplates?.includes(it),
  );
}

/** The fake's pods do not show their sidecars. */
function listPods({ pods, hasRestartOn }: FakeCluster): readonly Pod[] {
  return hasRestartOn ? pods.map((pod) => ({ ...pod, managed: true })) : pods;
}
