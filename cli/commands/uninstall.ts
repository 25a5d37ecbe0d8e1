import { Option } from 'commander';
import { phases, type RemovalStep } from '../actions/removal.ts';
import { describeError } from '../terminal/outcome.ts';
import { onCluster } from './command.ts';

export const uninstall = onCluster<{ readonly yes?: boolean }>(
  {
    usage: 'uninstall',
    description:
      'remove Fleet Reload from the cluster, even if the operator is broken or gone. Running pods stay as they are. Without --yes it only says what it would do',
    example: 'kubectl reload uninstall --yes',
    options: [new Option('--yes', 'do it')],
    exitCodes: '0 done, or --yes was not given; 1 something could not be removed: run the command again; 2 the command line is wrong.',
  },
  async ({ cluster, options: { yes = false } }) => {
    const counts = new Map<string, number>();
    const todo: string[] = [];
    const errors: string[] = [];
    for (const phase of phases) {
      const steps = await phase(cluster.kube).catch((error: unknown) => {
        errors.push(describeError(error));
        return [];
      });
      for (const { description, run } of steps) {
        if (run === undefined) todo.push(description);
        // Without --yes, the step is only counted.
        else if (!yes || (await tryStep(run, errors))) counts.set(description, (counts.get(description) ?? 0) + 1);
      }
    }
    const summary = [...counts].map(([description, count]) => `${yes ? '✓' : '○'} ${count} × ${description}\n`);
    const dryRunNote = yes ? [] : ['Nothing was changed. To do it: kubectl reload uninstall --yes'];
    return {
      exitCode: errors.length > 0 ? 1 : 0,
      stdout: summary.join(''),
      stderr: [...todo.map((it) => `To do: ${it}`), ...errors, ...dryRunNote],
    };
  },
);

/** A failed step does not stop the other steps. */
async function tryStep(run: NonNullable<RemovalStep['run']>, errors: string[]): Promise<boolean> {
  try {
    await run();
    return true;
  } catch (error) {
    errors.push(describeError(error));
    return false;
  }
}
