/** `make install`: builds the images, and installs or upgrades the chart in the cluster of the current context. */

import { existsSync } from 'node:fs';
import { deliverImage, imageValues } from './images.ts';
import { confirm, type Machine, runOnThisMachine, runOrAdvise, SetupError } from './machine.ts';
import { describeTarget, selectTarget } from './target.ts';
import { requireTools } from './tools.ts';

const HELM_ADVICE = `To see whether another install is running, or pods cannot start:
    helm status fleet-reload -n fleet-reload-system
    kubectl describe pods -n fleet-reload-system`;

export async function install(machine: Machine): Promise<void> {
  const values = machine.env['VALUES'];
  if (values && !existsSync(values)) throw new SetupError(`VALUES: there is no file ${values}.`);
  const engine = requireTools(machine, ['kubectl', 'helm']);
  const target = selectTarget(machine);
  await confirm(
    machine,
    `${describeTarget(target)}\nThis installs or upgrades Fleet Reload in the namespace fleet-reload-system, with its CRDs, roles and webhook.`,
  );
  const operator = deliverImage(machine, engine, 'operator', target);
  const sidecar = deliverImage(machine, engine, 'sidecar', target);
  machine.say('Installing the chart. To watch: kubectl get pods -n fleet-reload-system');
  runOrAdvise(
    machine,
    HELM_ADVICE,
    'helm',
    'upgrade',
    '--install',
    'fleet-reload',
    'charts/fleet-reload',
    '--namespace=fleet-reload-system',
    '--create-namespace',
    '--reset-then-reuse-values',
    '--wait',
    ...(values ? [`--values=${values}`] : []),
    ...imageValues(operator, sidecar),
  );
}

if (import.meta.main) await runOnThisMachine(install);
