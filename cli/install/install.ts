/** Installs or upgrades the chart in a cluster. By default it builds the images first. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { GROUP } from '../../crds/kind.ts';
import { awaitWebhook } from './await-webhook.ts';
import { type ChartOptions, chartArgs, RELEASE } from './chart.ts';
import { deliverImage, type ImageRef, imageValues } from './images.ts';
import { keepValuesWithoutImages } from './installed-values.ts';
import { confirm, type Machine, withAdvice } from './machine.ts';
import { createPodReporter } from './pod-progress.ts';
import { SetupError } from './setup-error.ts';
import { describeContext, describeTarget, selectContext, selectTarget } from './target.ts';
import { findEngine, hasVersion, provideTool } from './tools.ts';
import { trySidecarImage } from './try-sidecar-image.ts';

export type InstallOptions = ChartOptions & {
  readonly context?: string;
  /** False: the images exist already. */
  readonly build: boolean;
  readonly timeout: string;
};

const MANAGED_BY = 'app.kubernetes.io/managed-by';

/** Ends when the next pod would be protected. */
export async function install(machine: Machine, options: InstallOptions): Promise<void> {
  const { namespace } = options;
  const chart = await chartArgs(machine, options);
  const question = `This installs or upgrades Fleet Reload in the namespace ${namespace}, with its CRDs, roles and webhook.`;
  if (options.build)
    chart.push(...imageValues(...(await deliverImages(machine, options, question))));
  else {
    await provideTool(machine, 'kubectl');
    const context = describeContext(selectContext(machine, options.context));
    await confirm(machine, `${context}\nImages:  existing ones, so nothing is built\n${question}`);
  }
  adoptCrds(machine, namespace);
  machine.say('Installing the chart, and waiting for its pods.');
  const args = [
    'upgrade',
    '--install',
    ...(options.chart === undefined
      ? ['--reset-then-reuse-values']
      : keepValuesWithoutImages(machine, namespace)),
    ...chart,
    '--create-namespace',
    // kubectl shares the ownership of the fields that it applied, so Helm 4 could not change the
    // CRDs. Helm 3 ignores that ownership, and has neither flag. Helm 4 forces only on the server's
    // side, which is not its default for a release of Helm 3.
    ...(hasVersion(machine, 'helm', '4.0') ? ['--server-side=true', '--force-conflicts'] : []),
    '--wait',
    `--timeout=${options.timeout}`,
  ];
  try {
    await machine.runWatching(createPodReporter(machine, namespace), 'helm', ...args);
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    throw new SetupError(`${error.message}
If Helm has timed out, or another install is running, see:
    helm status ${RELEASE} -n ${namespace}
    kubectl describe pods -n ${namespace}`);
  }
  // Images that we have built came by the same way as the operator's, which has started.
  if (!options.build) await trySidecarImage(machine, namespace);
  await awaitWebhook(machine, namespace);
}

/** Builds the images, and pushes or loads them, if the user agrees. */
export async function deliverImages(
  machine: Machine,
  { context }: Pick<InstallOptions, 'context'>,
  question: string,
): Promise<readonly [operator: ImageRef, sidecar: ImageRef]> {
  if (!existsSync(join(machine.root, 'Dockerfile')))
    throw new SetupError('This copy of the plugin cannot build images. Use the npm package.');
  const advice = 'To keep the installed images, or to use those of your values, add --no-build.';
  const engine = withAdvice(advice, () => findEngine(machine));
  await provideTool(machine, 'kubectl');
  const target = await selectTarget(machine, context);
  await confirm(machine, `${describeTarget(target)}\n${question}`);
  const operator = deliverImage(machine, engine, 'operator', target);
  const sidecar = deliverImage(machine, engine, 'sidecar', target);
  return [operator, sidecar];
}

/**
 * Lets the release own the CRDs that `kubectl apply -f crds/` created. Helm's --take-ownership
 * would do that too, but it would also take the roles and the webhook of another installation.
 */
function adoptCrds(machine: Machine, namespace: string): void {
  const crds = machine
    .read('kubectl', 'get', 'crds', `--selector=!${MANAGED_BY}`, '--output=name')
    .split('\n')
    .filter((name) => name.endsWith(`.${GROUP}`));
  if (crds.length === 0) return;
  const release = [
    'meta.helm.sh/release-name=fleet-reload',
    `meta.helm.sh/release-namespace=${namespace}`,
  ];
  // The label is last, so that the next run repeats an adoption that stopped half way.
  machine.run('kubectl', 'annotate', ...crds, ...release);
  machine.run('kubectl', 'label', ...crds, `${MANAGED_BY}=Helm`);
}
