/** Installs or upgrades the chart in a cluster. By default it builds the images first. */

import { GROUP } from '../../crds/kind.ts';
import { awaitWebhook } from './await-webhook.ts';
import { type ChartOptions, chartArgs, RELEASE, renderWebhook } from './chart.ts';
import { buildImages, type ImageRef, imageValues, sendImages } from './images.ts';
import { writeInstalledValues } from './installed-values.ts';
import { confirm, type Machine } from './machine.ts';
import { createPodReporter } from './pod-progress.ts';
import { SetupError } from './setup-error.ts';
import {
  describeContext,
  describeTarget,
  registryOf,
  selectContext,
  selectTarget,
  type Target,
} from './target.ts';
import { hasVersion, provideTool } from './tools.ts';
import { tryImages } from './try-images.ts';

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
  await provideTool(machine, 'kubectl');
  const context = describeContext(selectContext(machine, options.context));
  const target = options.build ? await selectTarget(machine) : null;
  const isReleased = options.chart !== undefined;
  const installed = writeInstalledValues(machine, namespace, { keepsImages: !isReleased });
  // Helm checks the values here, before anything is pushed.
  let webhook = renderWebhook(machine, [installed, ...chart]);
  await confirm(
    machine,
    `${context}
${target ? describeTarget(target) : 'Images:  existing ones, so nothing is built'}
This installs or upgrades Fleet Reload in the namespace ${namespace}, with its CRDs, roles and webhook.`,
  );
  if (target) {
    chart.push(...imageValues(...(await deliverImages(machine, target))));
    webhook = renderWebhook(machine, [installed, ...chart]);
  }
  const trial = { namespace, webhook, destination: target?.destination ?? null };
  const isTried = (await tryImages(machine, trial)) === null;
  adoptCrds(machine, namespace);
  machine.say('Installing the chart, and waiting for its pods.');
  const args = [
    'upgrade',
    '--install',
    ...(isReleased ? ['--reset-values', installed] : ['--reset-then-reuse-values']),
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
  // An autoscaler may have added the first node by now.
  const problem = isTried ? null : await tryImages(machine, trial);
  if (problem !== null) machine.say(`We could not check the sidecar's image.\n${problem.message}`);
  await awaitWebhook(machine, namespace);
}

/** Builds the images, and pushes or loads them, if the user agrees. A push needs no cluster. */
export async function deliverOnlyImages(
  machine: Machine,
  { context }: Pick<InstallOptions, 'context'>,
): Promise<readonly ImageRef[]> {
  const plan = [];
  if (registryOf(machine) === null) {
    await provideTool(machine, 'kubectl');
    plan.push(describeContext(selectContext(machine, context)));
  }
  const target = await selectTarget(machine);
  await confirm(machine, [...plan, describeTarget(target), 'This installs nothing.'].join('\n'));
  return await deliverImages(machine, target);
}

async function deliverImages(machine: Machine, { architectures, destination }: Target) {
  return await sendImages(machine, await buildImages(machine, architectures), destination);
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
