import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import { type Progress, judgeProgress, readSourceVersions, type SourceVersions } from '../actions/progress.ts';
import { findPolicy, getPolicy } from '../cluster/objects.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { type ClusterCall, onClusters, parseDuration, runInEach } from './command.ts';
import { poll } from '../cluster/cluster.ts';

type Options = { readonly for: 'succeeded'; readonly timeout: string; readonly change?: string };

export const wait = onClusters<Options>(
  {
    usage: 'wait <name>',
    description: 'wait until all pods have the current content of the sources. If the rollout fails, the command ends at once',
    example: 'kubectl apply -f config.yaml && kubectl reload wait web --for=succeeded --timeout=15m',
    options: [
      new Option('--for <what>', 'what to wait for').choices(['succeeded']).default('succeeded'),
      new Option('--change <name>', "first wait until the policy's spec.change has this value, for a commit that is still on its way"),
      new Option('--timeout <duration>', 'how long to wait at most').default('10m').argParser(parseDuration),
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
async function waitInCluster({ cluster, args: [name = ''], options }: ClusterCall<Options>, failure: AbortController): Promise<Outcome> {
  const { timeout, change } = options;
  let last = { kind: 'unseen', message: '' } as Progress;
  // The edit to wait for: the sources as they are now, and their revision once the operator has seen them.
  let [awaitedVersions, awaitedRevision]: [SourceVersions?, (string | undefined)?] = [];
  const isSuperseded = await poll(async () => {
    if (failure.signal.aborted) return false;
    // The change may bring the policy itself.
    const policy = await (change === undefined ? getPolicy : findPolicy)(cluster, name);
    if (policy === null || (change !== undefined && policy.spec.change !== change)) {
      last = {
        kind: 'unseen',
        message: policy === null ? 'there is no such policy' : `its spec.change is ${policy.spec.change ?? 'not set'}`,
      };
      return awaitedVersions === undefined ? null : true;
    }
    const versions = await readSourceVersions(cluster, policy);
    awaitedVersions ??= versions;
    last = judgeProgress(policy, versions);
    if (last.kind === 'unseen') return null;
    const revision = policy.status?.sourceRevision;
    // A new resourceVersion alone is no edit: somebody may have changed an annotation. The sources of a change may come after its policy.
    const isRewritten =
      change === undefined && [...awaitedVersions].some(([source, version]) => (versions.get(source) ?? version) !== version);
    if (!isRewritten) awaitedRevision = revision;
    else if (revision !== awaitedRevision) return true;
    return last.kind === 'waits' ? null : false;
  }, millis(timeout));
  if (isSuperseded) return refused(`${name}: a later edit has replaced the one that was waited for: ${last.message}`, 4);
  switch (last.kind) {
    case 'succeeded':
      return last.unproved === null
        ? done(`${name} runs what its sources say: ${last.message}`)
        : { ...done(`${name} has the files that its sources say: ${last.message}`), exitCode: 3, stderr: [`${name}: ${last.unproved}`] };
    case 'failed':
      failure.abort();
      return refused(`${name} failed: ${last.message}`);
    case 'unprotected':
      return refused(`${name} is not protected: ${last.message}`, 5);
    case 'unseen':
    case 'waits':
      if (failure.signal.aborted) return refused(`${name} is not waited for any more, since the edit failed in another context`);
      return refused(`${name} does not run what its sources say after ${timeout}: ${last.message}`, 6);
  }
}
