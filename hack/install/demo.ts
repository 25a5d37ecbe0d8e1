/** `make demo` without the embedded cluster: on the current context if REGISTRY is set, and otherwise on a new kind cluster. */

import { join } from 'node:path';
import { deliverImage } from './images.ts';
import { confirm, type Machine, runOnThisMachine, SetupError } from './machine.ts';
import { describeTarget, registryOf, selectTarget, type Target } from './target.ts';
import { type Engine, requireTools } from './tools.ts';

const KIND_CLUSTER = 'fleet-reload-demo';
const NAMESPACES = ['namespace/shop', 'namespace/fleet-reload-system'];
const CRD = 'customresourcedefinition/reloadpolicies.fleetreload.dev';

export async function demo(machine: Machine): Promise<void> {
  if (registryOf(machine)) await playOnCurrentContext(machine);
  else playOnKind(machine);
}

function playOnKind(machine: Machine): void {
  const { env } = machine;
  const engine = requireTools(machine, ['kubectl', 'helm', 'kind']);
  // The user's own kubeconfig and current context stay as they are.
  env['KUBECONFIG'] = join(machine.folder, 'kubeconfig');
  env['KIND_EXPERIMENTAL_PROVIDER'] = engine;
  const name = `--name=${KIND_CLUSTER}`;
  if (machine.read('kind', 'get', 'clusters').split('\n').includes(KIND_CLUSTER))
    throw new SetupError(
      `The cluster of another demo exists. To delete it: kind delete cluster ${name}`,
    );
  try {
    machine.run('kind', 'create', 'cluster', name, '--wait=3m');
    prepareImages(machine, engine, selectTarget(machine));
    machine.run('node', 'hack/demo/main.ts');
  } finally {
    if (env['KEEP']) machine.say(`The cluster is kept. To use it: kind export kubeconfig ${name}`);
    else machine.run('kind', 'delete', 'cluster', name);
  }
}

async function playOnCurrentContext(machine: Machine): Promise<void> {
  const engine = requireTools(machine, ['kubectl', 'helm']);
  const target = selectTarget(machine);
  requireUnusedNames(machine);
  await confirm(
    machine,
    `${describeTarget(target)}\nThe demo installs the chart, and creates the namespaces fleet-reload-system and shop. It deletes them at the end.`,
  );
  prepareImages(machine, engine, target);
  // Check again, because the confirmation and the builds can take minutes.
  requireUnusedNames(machine);
  try {
    machine.run('node', 'hack/demo/main.ts');
  } finally {
    if (machine.env['KEEP']) machine.say('The namespaces shop and fleet-reload-system are kept.');
    else removeDemo(machine);
  }
}

function requireUnusedNames(machine: Machine): void {
  const found = machine.read('kubectl', 'get', '--ignore-not-found', '-oname', ...NAMESPACES, CRD);
  if (found !== '')
    throw new SetupError(`The demo does not start, because it would change:\n${found}`);
}

function prepareImages(machine: Machine, engine: Engine, target: Target): void {
  machine.env['DEMO_IMAGES'] = JSON.stringify({
    operator: deliverImage(machine, engine, 'operator', target),
    sidecar: deliverImage(machine, engine, 'sidecar', target),
    demo: deliverImage(machine, engine, 'demo', target),
  });
}

function removeDemo(machine: Machine): void {
  const release = ['fleet-reload', '--namespace=fleet-reload-system'];
  // Skip the uninstall hook: it needs our image, and a missing image may be why the demo failed.
  // The demo's workloads are deleted anyway.
  machine.run('helm', 'uninstall', ...release, '--ignore-not-found', '--no-hooks', '--wait');
  machine.run('kubectl', 'delete', '--ignore-not-found', ...NAMESPACES);
}

if (import.meta.main) await runOnThisMachine(demo);
