/** The cluster of the current context, and the way in which images reach its nodes. */

import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { ARCHITECTURES } from './assemble.ts';
import { type Machine, writeJson } from './machine.ts';
import { SetupError } from './setup-error.ts';
import { provideTool } from './tools.ts';

/** `name` is the name of the local cluster, or the registry with its path. */
export type Destination = {
  readonly kind: 'registry' | 'kind' | 'k3d' | 'minikube';
  readonly name: string;
};

type Context = { readonly context: string; readonly server: string };

export type Target = {
  readonly architectures: readonly string[];
  readonly destination: Destination;
};

/**
 * Selects the named context, or else the current one. Later commands stay on its cluster, even if
 * the user switches the context in another terminal.
 */
export function selectContext(machine: Machine, name?: string): Context {
  if (name === undefined && !machine.succeeds('kubectl', 'config', 'current-context'))
    throw new SetupError(
      'kubectl has no current context. Choose one with `kubectl config use-context`, or run `kind create cluster`.',
    );
  const context = name ?? machine.read('kubectl', 'config', 'current-context');
  pinContext(machine, context);
  const output = '--output=jsonpath={.clusters[0].cluster.server}';
  return { context, server: machine.read('kubectl', 'config', 'view', '--minify', output) };
}

/**
 * Finds out how images reach the nodes of the selected context. A registry gets all architectures,
 * because an autoscaler may add any node later.
 */
export async function selectTarget(machine: Machine): Promise<Target> {
  const chosen = machine.env['ARCH'];
  const registry = registryOf(machine);
  if (registry) return { architectures: chosen ? [chosen] : ARCHITECTURES, destination: registry };
  const context = machine.read('kubectl', 'config', 'current-context');
  const destination = findLocalCluster(machine, context);
  const { kind } = destination;
  if (kind === 'kind') await provideTool(machine, kind);
  else if (!machine.succeeds(kind, '--help'))
    throw new SetupError(
      `The context ${context} needs ${kind} to load images. Put ${kind} on the PATH, or add --registry (for make: REGISTRY=…).`,
    );
  // The nodes of a local cluster share one machine, which may be a virtual one.
  const [architecture = machine.architecture] = readArchitectures(machine);
  return { architectures: [chosen || architecture], destination };
}

export function readArchitectures(machine: Machine): readonly string[] {
  return readNodes(machine, 'status.nodeInfo.architecture');
}

export function describeContext({ context, server }: Context): string {
  return `Context: ${context} (${server})`;
}

export function describeTarget({ architectures, destination: { kind, name } }: Target): string {
  const way = kind === 'registry' ? 'pushed to' : `loaded into the ${kind} cluster`;
  return `Images:  built here for ${architectures.join(' and ')}, and ${way} ${name}`;
}

export function registryOf({ env }: Machine): Destination | null {
  const name = env['REGISTRY']?.replace(/\/+$/, '');
  if (name?.includes('://'))
    throw new SetupError('Write the registry without a scheme, such as registry.example.com/team.');
  return name ? { kind: 'registry', name } : null;
}

/**
 * Prepends a file to KUBECONFIG that sets only `current-context`. kubectl takes that field from the
 * first file that has it, so a later `kubectl config use-context` has no effect.
 */
function pinContext(machine: Machine, context: string): void {
  const { env } = machine;
  const config = { apiVersion: 'v1', kind: 'Config', 'current-context': context };
  const file = writeJson(machine, 'context', config);
  env['KUBECONFIG'] = file + delimiter + (env['KUBECONFIG'] || join(homedir(), '.kube/config'));
  env['HELM_KUBECONTEXT'] = context;
}

function findLocalCluster(machine: Machine, context: string): Destination {
  for (const kind of ['kind', 'k3d'] as const)
    if (context.startsWith(`${kind}-`)) return { kind, name: context.slice(kind.length + 1) };
  const [profile] = readNodes(machine, String.raw`metadata.labels.minikube\.k8s\.io/name`);
  if (profile !== undefined) return { kind: 'minikube', name: profile };
  throw new SetupError(
    `The context ${context} is not kind, k3d or minikube. Name a registry that you can push to and its nodes can pull from:\n    --registry registry.example.com/team (for make: REGISTRY=…)`,
  );
}

/** Returns the distinct values of a field of the nodes. */
function readNodes(machine: Machine, field: string): readonly string[] {
  const text = machine.read('kubectl', 'get', 'nodes', `--output=jsonpath={.items[*].${field}}`);
  return [...new Set(text.match(/\S+/g))];
}
