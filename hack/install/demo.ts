/**
 * `make demo` without the embedded cluster: on the current context if REGISTRY is set, and
 * otherwise on a new kind cluster.
 */

import { join } from 'node:path';
import {
  buildImages,
  formatImageRef,
  nameImage,
  sendImage,
  sendImages,
} from '../../cli/install/images.ts';
import { confirm, type Machine, pathOf, withAdvice } from '../../cli/install/machine.ts';
import { SetupError } from '../../cli/install/setup-error.ts';
import {
  type Destination,
  describeContext,
  describeTarget,
  readArchitectures,
  registryOf,
  selectContext,
  selectTarget,
} from '../../cli/install/target.ts';
import { OLDEST_HELM, provideTool } from '../../cli/install/tools.ts';
import { buildWithEngine, type Engine, findEngine, saveImage } from './engine.ts';
import { runScript } from './run-script.ts';

const KIND_CLUSTER = 'fleet-reload-demo';
const NAMES = ['shop', 'shop-staging', 'shop-eu', 'shop-us', 'fleet-reload-system'];
const NAMESPACES = NAMES.map((name) => `namespace/${name}`);
const CRD = 'customresourcedefinition/reloadpolicies.fleetreload.dev';
const LOGS = 'dist/demo-logs';
const KIND_ADVICE = `Without root, Podman and Docker need cgroup v2 with delegation. See https://kind.sigs.k8s.io/docs/user/rootless/, or try:
    systemd-run --scope --user --property=Delegate=yes make demo
If the node image cannot be pulled, name another one with KIND_IMAGE.`;
/** The first version with `kubectl wait --for=create`. */
const OLDEST_KUBECTL = '1.31';
/** kind 0.31 would start 1.35.0, which has a fault with sidecars: see cli/doctor/kubelets.ts. */
const NODE_IMAGE =
  'kindest/node:v1.34.3@sha256:08497ee19eace7b4b5348db5c6a1591d7752b164530a36f855cb0f2bdcbadd48';
/** Older versions cannot load images into that node. */
const OLDEST_KIND = '0.27';
/** The engine may run in a virtual machine, whose architecture is not ours. */
const ARCHITECTURE_ARGS = {
  docker: ['version', '--format={{.Server.Arch}}'],
  podman: ['info', '--format={{.Host.Arch}}'],
};

export async function demo(machine: Machine): Promise<void> {
  await provideTool(machine, 'kubectl', OLDEST_KUBECTL);
  await provideTool(machine, 'helm', OLDEST_HELM);
  if (registryOf(machine)) await playOnCurrentContext(machine);
  else await playOnKind(machine);
}

async function playOnKind(machine: Machine): Promise<void> {
  const { env } = machine;
  const engine = findEngine(machine, 'kind') as 'docker' | 'podman';
  await provideTool(machine, 'kind', OLDEST_KIND);
  // The user's own kubeconfig and current context stay as they are.
  env['KUBECONFIG'] = join(machine.folder, 'kubeconfig');
  env['KIND_EXPERIMENTAL_PROVIDER'] = engine;
  const name = `--name=${KIND_CLUSTER}`;
  requireNoDemoCluster(machine);
  const send = await buildAll(machine, engine, machine.read(engine, ...ARCHITECTURE_ARGS[engine]));
  // Check again, because the builds can take minutes.
  requireNoDemoCluster(machine);
  // Without --retain, kind deletes a node that fails to start, and its logs.
  const flags = [name, '--wait=3m', '--retain', `--image=${env['KIND_IMAGE'] || NODE_IMAGE}`];
  try {
    machine.say('Starting a kind cluster. The first start downloads its node image.');
    withAdvice(KIND_ADVICE, () => machine.runQuietly('kind', 'create', 'cluster', ...flags));
    await send({ kind: 'kind', name: KIND_CLUSTER });
    machine.run('node', 'hack/demo/main.ts');
  } catch (error) {
    machine.say(`Saving the cluster's logs in ${LOGS}. KEEP=1 keeps the cluster, too.`);
    if (!machine.succeeds('kind', 'export', 'logs', LOGS, name))
      machine.say('Some logs could not be saved.');
    throw error;
  } finally {
    if (env['KEEP'])
      machine.say(
        `The cluster is kept. To use it: ${pathOf('kind', env)} export kubeconfig ${name}`,
      );
    else machine.run('kind', 'delete', 'cluster', name);
  }
}

function requireNoDemoCluster(machine: Machine): void {
  if (machine.read('kind', 'get', 'clusters').split('\n').includes(KIND_CLUSTER))
    throw new SetupError(
      `The cluster of another demo exists. To delete it: ${pathOf('kind', machine.env)} delete cluster --name=${KIND_CLUSTER}`,
    );
}

async function playOnCurrentContext(machine: Machine): Promise<void> {
  const engine = findEngine(machine);
  const context = describeContext(selectContext(machine));
  const [architecture = machine.architecture, ...others] = readArchitectures(machine);
  if (others.length > 0)
    throw new SetupError(
      "The demo's apps are built for one architecture, and the nodes have more.",
    );
  const target = { ...(await selectTarget(machine)), architectures: [architecture] };
  requireUnusedNames(machine);
  await confirm(
    machine,
    `${context}\n${describeTarget(target)}\nThe demo installs the chart, and creates the namespaces ${NAMES.join(', ')}. It deletes them at the end.`,
  );
  const send = await buildAll(machine, engine, architecture);
  await send(target.destination);
  // Check again, because the confirmation and the builds can take minutes.
  requireUnusedNames(machine);
  try {
    machine.run('node', 'hack/demo/main.ts');
  } finally {
    if (machine.env['KEEP']) machine.say(`The namespaces ${NAMES.join(', ')} are kept.`);
    else removeDemo(machine);
  }
}

function requireUnusedNames(machine: Machine): void {
  const found = machine.read('kubectl', 'get', '--ignore-not-found', '-oname', ...NAMESPACES, CRD);
  if (found !== '')
    throw new SetupError(`The demo does not start, because it would change:\n${found}`);
}

/** Only the demo's apps need the engine. Returns a function that sends all three images. */
async function buildAll(machine: Machine, engine: Engine, architecture: string) {
  const ours = await buildImages(machine, [architecture]);
  const id = buildWithEngine(machine, engine, 'demo', architecture);
  return async (destination: Destination) => {
    const [operator, sidecar] = await sendImages(machine, ours, destination);
    const apps = nameImage('demo', id, destination);
    const file = join(machine.folder, 'demo.tar');
    saveImage(machine, engine, 'demo', formatImageRef(apps), file);
    sendImage(machine, file, apps, destination);
    machine.env['DEMO_IMAGES'] = JSON.stringify({ operator, sidecar, demo: apps });
  };
}

function removeDemo(machine: Machine): void {
  const release = ['fleet-reload', '--namespace=fleet-reload-system'];
  // Skip the uninstall hook: it needs our image, and a missing image may be why the demo failed.
  // The demo's workloads are deleted anyway.
  machine.run('helm', 'uninstall', ...release, '--ignore-not-found', '--no-hooks', '--wait');
  machine.run('kubectl', 'delete', '--ignore-not-found', ...NAMESPACES);
}

if (import.meta.main) await runScript(demo);
