import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import { type Progress, judgeProgress, readSourceVersions } from '../actions/progress.ts';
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
      '0 the rollout succeeded; 1 the rollout failed, or --timeout has passed (this does not stop the rollout); 2 the command line is wrong; 3 the rollout succeeded and all pods have the new files, but nothing checked that the apps loaded them. To get 0 in place of 3, add handle.verify or a gate to the policy.',
  },
  async ({ cluster, args: [name = ''], options: { timeout } }) => {
    let last = { kind: 'waits', message: '' } as Progress;
    await poll(async () => {
      const policy = await getPolicy(cluster, name);
      // Each poll reads the versions again, so the command waits for the newest edit.
      last = judgeProgress(policy, await readSourceVersions(cluster, policy));
      return last.kind === 'waits' ? null : last;
    }, millis(timeout));
    switch (last.kind) {
      case 'succeeded':
        return last.unproved === null
          ? done(`${name} runs what its sources say: ${last.message}`)
          : { ...done(`${name} has the files that its sources say: ${last.message}`), exitCode: 3, stderr: [`${name}: ${last.unproved}`] };
      case 'failed':
        return refused(`${name} failed: ${last.message}`);
      case 'waits':
        return refused(`${name} does not run what its sources say after ${timeout}: ${last.message}`);
    }
  },
);
