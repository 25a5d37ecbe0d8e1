/**
 * `make install`: builds the images, and installs or upgrades the chart in the cluster of the
 * current context.
 */

import { existsSync } from 'node:fs';
import { GROUP } from '../../crds/kind.ts';
import { deliverImage, imageValues } from './images.ts';
import { confirm, type Machine, runOnThisMachine, SetupError, withAdvice } from './machine.ts';
import { describeTarget, selectTarget } from './target.ts';
import { findEngine, hasVersion, OLDEST_HELM, provideTool } from './tools.ts';

const MANAGED_BY = 'app.kubernetes.io/managed-by';
const HELM_ADVICE = `To see whether another install is running, or pods cannot start:
    helm status fleet-reload -n fleet-reload-system
    kubectl describe pods -n fleet-reload-system`;

export async function install(machine: Machine): Promise<void> {
  const values = machine.env['VALUES'];
  if (values && !existsSync(values)) throw new SetupError(`VALUES: there is no file ${values}.`);
  const engine = findEngine(machine);
  provideTool(machine, 'kubectl');
  provideTool(machine, 'helm', OLDEST_HELM);
  const target = selectTarget(machine);
  await confirm(
    machine,
    `${describeTarget(target)}\nThis installs or upgrades Fleet Reload in the namespace fleet-reload-system, with its CRDs, roles and webhook.`,
  );
  const operator = deliverImage(machine, engine, 'operator', target);
  const sidecar = deliverImage(machine, engine, 'sidecar', target);
  adoptCrds(machine);
  machine.say('Installing the chart. To watch: kubectl get pods -n fleet-reload-system');
  const args = [
    'upgrade',
    '--install',
    'fleet-reload',
    'charts/fleet-reload',
    '--namespace=fleet-reload-system',
    '--create-namespace',
    '--reset-then-reuse-values',
    // kubectl shares the ownership of the fields that it applied, so Helm 4 could not change the
    // CRDs. Helm 3 ignores that ownership, and has no such flag.
    ...(hasVersion(machine, 'helm', '4.0') ? ['--force-conflicts'] : []),
    '--wait',
    ...(values ? [`--values=${values}`] : []),
    ...imageValues(operator, sidecar),
  ];
  withAdvice(HELM_ADVICE, () => machine.run('helm', ...args));
}

/**
 * Lets the release own the CRDs that `kubectl apply -f crds/` created. Helm's --take-ownership
 * would do that too, but it would also take the roles and the webhook of another installation.
 */
function adoptCrds(machine: Machine): void {
  const crds = machine
    .read('kubectl', 'get', 'crds', `--selector=!${MANAGED_BY}`, '--output=name')
    .split('\n')
    .filter((name) => name.endsWith(`.${GROUP}`));
  if (crds.length === 0) return;
  const release = [
    'meta.helm.sh/release-name=fleet-reload',
    'meta.helm.sh/release-namespace=fleet-reload-system',
  ];
  // The label is last, so that the next run repeats an adoption that stopped half way.
  machine.run('kubectl', 'annotate', ...crds, ...release);
  machine.run('kubectl', 'label', ...crds, `${MANAGED_BY}=Helm`);
}

if (import.meta.main) await runOnThisMachine(install);
