import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import { onCluster } from './command.ts';
import { durationIn } from '../terminal/duration-in.ts';
import { policyOf, policyPath } from '../cluster/objects.ts';
import { done, refused } from '../terminal/outcome.ts';
import { poll } from '../terminal/poll.ts';

type Options = { readonly timeout: string };

export const pin = onCluster<Options>(
  {
    usage: 'pin <name>',
    says: 'replace pods that have no pin, in waves. Such pods read your sources directly, so a bad edit can reach all of them at once. A pod has no pin if it is older than its policy, or was created while our admission webhook was down',
    example: 'kubectl reload pin web -n shop',
    options: [
      new Option('--timeout <duration>', 'how long to wait; a timeout does not stop the operator').default('1h').argParser(durationIn),
    ],
    exitCodes:
      '0 every pod has a pin; 1 --timeout has passed (run the command again), or the policy reloads its pods and needs no pins; 2 the command line is wrong.',
  },
  async ({ cluster, args: [name = ''], options: { timeout } }) => {
    const policy = await policyOf(cluster, name);
    if (policy.spec.handle.restart === undefined)
      return refused(`${name} reloads pods while they run, and gives none a pin: kubectl rollout restart gives them their sidecar`);
    const path = policyPath(cluster.namespace, name);
    await cluster.kube.patch(path, { spec: { pin: true } }, 'merge');
    let message = '';
    const isOver = await poll(async () => {
      const { metadata, status } = await policyOf(cluster, name);
      const seen = status?.observedGeneration === metadata.generation ? status : undefined;
      message = seen?.message ?? 'the operator has not seen the policy yet';
      return seen?.phase === 'Healthy' ? true : null;
    }, millis(timeout));
    if (!isOver)
      return {
        exitCode: 1,
        stdout: '',
        said: [`${name} has pods without a pin after ${timeout}: ${message}`, 'The operator goes on. Say the same again to wait for it'],
      };
    await cluster.kube.patch(path, { spec: { pin: null } }, 'merge');
    return done(`every pod of ${name} that takes part has a pin`);
  },
);
