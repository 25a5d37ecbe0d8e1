/** `kubectl reload wait`: waits until the last edit of a policy's sources has reached all pods, or has failed. */

import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import { findPolicy, getPolicy, describeUnproved } from '../cluster/objects.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { type ClusterCall, multiClusterCommand, runInEach, timeoutOption } from './command.ts';
import { poll, type Cluster } from '../cluster/cluster.ts';
import { CHANGE } from '../../crds/names.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/client.ts';
import { objectFor } from '../../lib/sources/names.ts';

type Options = { readonly for: 'succeeded'; readonly timeout: string; readonly change?: string };

export const wait = multiClusterCommand<Options>(
  {
    usage: 'wait <name>',
    description:
      'wait until all pods have the current content of the sources. If the rollout fails, the command ends at once',
    example:
      'kubectl apply -f config.yaml && kubectl reload wait web --for=succeeded --timeout=15m',
    options: [
      new Option('--for <what>', 'what to wait for').choices(['succeeded']).default('succeeded'),
      new Option(
        '--change <name>',
        "first wait until the policy's spec.change has this value, for a commit that is still on its way",
      ),
      timeoutOption('how long to wait at most', '10m'),
    ],
    exitCodes:
      '0 all pods run the edit; 1 the edit failed or was undone, or pods fail; 2 the command line is wrong; 3 all pods have the new files, but nothing checked that the apps loaded them (add handle.verify or a gate); 4 a later edit has replaced this one; 5 the pods are not protected, so nothing has judged the edit on them; 6 --timeout has passed (this does not stop the rollout).',
  },
  (call) => waitInCluster(call, new AbortController()),
  (call) => {
    const failure = new AbortController();
    return runInEach(call, (each) => waitInCluster(each, failure));
  },
);

/** `failure` is aborted when the edit has failed in any cluster. Later clusters will never get that edit, so waiting for them ends, too. */
async function waitInCluster(
  { cluster, args: [name = ''], options }: ClusterCall<Options>,
  failure: AbortController,
): Promise<Outcome> {
  const { timeout, change } = options;
  let progress = { kind: 'unseen', message: '' } as Progress;
  // The edit to wait for: the sources as they are now, and their revision once the operator has seen them.
  let awaitedVersions: SourceVersions | undefined;
  let awaitedRevision: string | undefined;
  // The callback returns null to go on waiting, true if a later edit has replaced the awaited one, and false for any other end.
  const isSuperseded = await poll(async () => {
    if (failure.signal.aborted) return false;
    // With --change, the awaited commit may also create the policy.
    const policy = await (change === undefined ? getPolicy : findPolicy)(cluster, name);
    if (policy === null || (change !== undefined && policy.spec.change !== change)) {
      const message =
        policy === null
          ? 'there is no such policy'
          : `its spec.change is ${policy.spec.change ?? 'not set'}`;
      progress = { kind: 'unseen', message };
      return awaitedVersions === undefined ? null : true;
    }
    const versions = await readSourceVersions(cluster, policy);
    awaitedVersions ??= versions;
    progress = judgeProgress(policy, versions);
    if (progress.kind === 'unseen') return null;
    const revision = policy.status?.sourceRevision;
    // A new resourceVersion alone is no edit: somebody may have changed an annotation. The sources of a change may come after its policy.
    const isRewritten =
      change === undefined &&
      [...awaitedVersions].some(
        ([source, version]) => (versions.get(source) ?? version) !== version,
      );
    if (!isRewritten) awaitedRevision = revision;
    else if (revision !== awaitedRevision) return true;
    return progress.kind === 'waits' ? null : false;
  }, millis(timeout));
  if (isSuperseded)
    return refused(
      `${name}: a later edit has replaced the one that was waited for: ${progress.message}`,
      4,
    );
  switch (progress.kind) {
    case 'succeeded':
      if (progress.unproved === null)
        return done(`${name} runs what its sources say: ${progress.message}`);
      return {
        ...done(
          `${name} has the files that its sources say: ${progress.message}`,
          `${name}: ${progress.unproved}`,
        ),
        exitCode: 3,
      };
    case 'failed':
      failure.abort();
      return refused(`${name} failed: ${progress.message}`);
    case 'unprotected':
      return refused(`${name} is not protected: ${progress.message}`, 5);
    case 'unseen':
    case 'waits':
      if (failure.signal.aborted)
        return refused(
          `${name} is not waited for any more, since the edit failed in another context`,
        );
      return refused(
        `${name} does not run what its sources say after ${timeout}: ${progress.message}`,
        6,
      );
  }
}

/** The current resourceVersion of each source, by `kind/name`. */
export type SourceVersions = ReadonlyMap<string, string>;

export type Progress =
  /** `unproved` is a warning if nothing checked that the apps loaded the edit. */
  | { readonly kind: 'succeeded'; readonly message: string; readonly unproved: string | null }
  /** `unseen`: the status is about older sources or an older spec. A pipeline asks right after its edit, maybe before the operator has seen it. */
  | { readonly kind: 'unseen' | 'waits' | 'failed' | 'unprotected'; readonly message: string };

/** Reads from the conditions whether the pods run the current content of the sources. */
export function judgeProgress(policy: ReloadPolicy, versions: SourceVersions): Progress {
  const unseen = findUnseen(policy, versions);
  if (unseen !== null) return { kind: 'unseen', message: `the operator has not seen ${unseen}` };
  const { conditions = [], reasons = [], message = '' } = policy.status ?? {};
  const [ready, stalled, protection] = ['Ready', 'Stalled', 'Protected'].map((type) =>
    conditions.find((it) => it.type === type),
  );
  // After an undo the pods are healthy, but they do not run the content of the sources.
  const isHeldByUndo = reasons.some(({ reason }) => reason === 'HeldByUndo');
  if (stalled?.status === 'True' || isHeldByUndo) return { kind: 'failed', message };
  // If Ready is Unknown, nothing changes until a person acts.
  const hasSettled = ready?.status === 'True' || ready?.status === 'Unknown';
  if (hasSettled && protection?.status === 'False')
    return { kind: 'unprotected', message: protection.message };
  return ready?.status === 'True'
    ? { kind: 'succeeded', message, unproved: describeUnproved(policy) }
    : { kind: 'waits', message };
}

/** What the status does not describe yet, as the end of a sentence. Null if it is up to date. */
function findUnseen(
  { metadata, spec: { change }, status = {} }: ReloadPolicy,
  versions: SourceVersions,
): string | null {
  const { observedGeneration, observedSources = [] } = status;
  if (change !== undefined && change !== status.change)
    return `change ${change} yet, or a source has another one in its annotation ${CHANGE}`;
  if (observedGeneration !== metadata.generation) return 'the policy yet';
  const seen = new Map(
    observedSources.map(({ kind, name, resourceVersion }) => [`${kind}/${name}`, resourceVersion]),
  );
  const unseen = [...versions].flatMap(([source, version]) =>
    seen.get(source) === version ? [] : source.replace('/', ' '),
  );
  return unseen.length > 0 ? `the last edit of ${unseen.join(', ')} yet` : null;
}

/** Reads only the metadata of the sources. Missing and forbidden sources are left out. */
export async function readSourceVersions(
  { kube, namespace }: Cluster,
  { spec, status }: ReloadPolicy,
): Promise<SourceVersions> {
  // If the policy names no sources, the operator has found them in the pods.
  const sources =
    spec.sources.length > 0
      ? sourcesOf(spec.sources).map((source) => ({
          ...source,
          name: objectFor(status?.memory?.names, source),
        }))
      : (status?.observedSources ?? []);
  const found = await Promise.all(
    sources.map(async ({ kind, name }) => {
      const plural = kind === 'Secret' ? 'secrets' : 'configmaps';
      const object = await kube
        .get<{ metadata: { resourceVersion: string } }>(
          pathOf({ apiVersion: 'v1', plural }, { namespace, name }),
          { metadataOnly: true },
        )
        .catch(nullIfApiRefused);
      return object === null ? [] : [[`${kind}/${name}`, object.metadata.resourceVersion] as const];
    }),
  );
  return new Map(found.flat());
}

function nullIfApiRefused(error: unknown): null {
  if (error instanceof KubeError && error.kind === 'refusal') return null;
  throw error;
}
