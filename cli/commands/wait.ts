import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import { type Progress, judgeProgress, readSourceVersions, type SourceVersions } from '../actions/progress.ts';
import { getPolicy } from '../cluster/objects.ts';
import { done, refused } from '../terminal/outcome.ts';
import { onCluster, parseDuration } from './command.ts';
import { poll } from '../cluster/cluster.ts';

type Options = { readonly for: 'succeeded'; readonly timeout: string };

export const wait = onCluster<Options>(
  {
    usage: 'wait <name>',
    description: 'wait until all pods have the current content of the sources. If the rollout fails, the command ends at once',
    example: 'kubectl apply -f config.yaml && kubectl reload wait web --for=succeeded --timeout=15m',
    options: [
      new Option('--for <what>', 'what to wait for').choices(['succeeded']).default('succeeded'),
      new Option('--timeout <duration>', 'how long to wait at most').default('10m').argParser(parseDuration),
    ],
    exitCodes:
      '0 all pods run the edit; 1 the edit failed or was undone, or pods fail; 2 the command line is wrong; 3 all pods have the new files, but nothing checked that the apps loaded them (add handle.verify or a gate); 4 a later edit has replaced this one; 5 the pods are not protected, so nothing has judged the edit on them; 6 --timeout has passed (this does not stop the rollout).',
  },
  async ({ cluster, args: [name = ''], options: { timeout } }) => {
    let last = { kind: 'unseen', message: '' } as Progress;
    // The edit to wait for: the sources as they are now, and their revision once the operator has seen them.
    let [awaitedVersions, awaitedRevision]: [SourceVersions?, (string | undefined)?] = [];
    const isSuperseded = await poll(async () => {
      const policy = await getPolicy(cluster, name);
      const versions = await readSourceVersions(cluster, policy);
      awaitedVersions ??= versions;
      last = judgeProgress(policy, versions);
      if (last.kind === 'unseen') return null;
      const revision = policy.status?.sourceRevision;
      // A new resourceVersion alone is no edit: somebody may have changed an annotation.
      const isRewritten = [...awaitedVersions].some(([source, version]) => (versions.get(source) ?? version) !== version);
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
        return refused(`${name} failed: ${last.message}`);
      case 'unprotected':
        return refused(`${name} is not protected: ${last.message}`, 5);
      case 'unseen':
      case 'waits':
        return refused(`${name} does not run what its sources say after ${timeout}: ${last.message}`, 6);
    }
  },
);
