// `kubectl reload migrate` writes a ReloadPolicy for each workload that another reload tool acts on.

import { stringify } from 'yaml';
import { API_VERSION } from '../../crds/kind.ts';
import { SOURCES_MAX } from '../../crds/source.ts';
import { referencesIn } from '../../lib/kube/pod-spec.ts';
import { type Outcome, refused } from '../terminal/outcome.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { pathOf } from '../../lib/kube/client.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { type ToolSetup, type AnnotatedObject, readReloader, readSpring, readWave } from './tools.ts';
import { WORKLOADS } from '../../lib/kube/workloads.ts';

/** The setup of each tool that acts on this workload. To support another tool, add its reader to tools.ts, and to this list. */
export function findToolSetups(workload: AnnotatedObject, objects: readonly AnnotatedObject[]): readonly ToolSetup[] {
  return [readReloader, readWave, readSpring].flatMap((read) => read(workload, objects) ?? []);
}

/** Prints policies that replace the other tools, as YAML. stderr lists settings without an equivalent. The exit code is 1 if no tool is found. */
export function migrateObjects(objects: readonly AnnotatedObject[]): Outcome {
  const workloads = objects.filter(({ spec }) => spec?.template !== undefined);
  // If several tools act on one workload, the first tool gives the policy. The others only cause a warning.
  const found = workloads.flatMap((workload) => {
    const [setup, ...others] = findToolSetups(workload, objects);
    return setup === undefined ? [] : [{ setup, others }];
  });
  if (found.length === 0)
    return refused('no workload has annotations of Stakater Reloader or wave, and no source those of the Spring watcher');
  const policies: object[] = [];
  const stderr: string[] = [];
  for (const { setup, others } of found) {
    const { workload, tool, gaps } = setup;
    const label = `${nameOf(workload)} (${tool})`;
    stderr.push(
      ...gaps.map((it) => `${label}: ${it}`),
      ...others.map((it) => `${label}: ${it.tool} tells it, too: remove its annotations`),
    );
    const message = explainNoPolicy(setup);
    if (message === null) policies.push(buildPolicy(setup, choosePolicyName(workload, workloads)));
    else stderr.push(`${label}: no policy: ${message}`);
  }
  return { exitCode: 0, stdout: policies.map((policy) => stringify(policy)).join('---\n'), stderr };
}

function explainNoPolicy({ workload, sources }: ToolSetup): string | null {
  // A policy replaces pods in waves, so their workload must recreate them.
  if (!WORKLOADS.some(({ kind }) => kind === workload.kind)) return `each pod of a ${workload.kind} reads its config as it starts`;
  if (workload.spec?.selector === undefined) return 'it has no spec.selector';
  if (sources.length === 0) return 'its pods refer to none of the ConfigMaps and Secrets that it is restarted for';
  return sources.length > SOURCES_MAX ? `it has ${sources.length} sources, and a policy takes ${SOURCES_MAX}: write two` : null;
}

function buildPolicy(setup: ToolSetup, name: string): object {
  const { workload, minInterval } = setup;
  const { namespace } = workload.metadata;
  return {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name, ...(namespace !== undefined && { namespace }) },
    spec: {
      ...(restartsForAllReferences(setup) ? {} : { sources: setup.sources.map(toSourceSpec), handle: setup.handle }),
      targets: { selector: workload.spec?.selector },
      ...(minInterval !== undefined && { trigger: { minInterval } }),
    },
  };
}

/** A policy without `sources` restarts pods for everything that they refer to. So such a setup needs no list of sources. */
function restartsForAllReferences({ workload, sources, handle }: ToolSetup): boolean {
  return 'restart' in handle && referencesIn(workload.spec?.template?.spec ?? {}).every((source) => sources.includes(source));
}

export function toSourceSpec(source: string): object {
  const [kind, name] = source.split('/');
  return kind === 'Secret' ? { secret: { name } } : { configMap: { name } };
}

/** The policy gets the workload's name. The kind is added if two workloads have the same name. */
function choosePolicyName({ kind, metadata: { name, namespace } }: AnnotatedObject, workloads: readonly AnnotatedObject[]): string {
  const sameName = workloads.filter(({ metadata }) => metadata.name === name && metadata.namespace === namespace);
  return sameName.length > 1 ? `${name}-${kind.toLowerCase()}` : name;
}

export function nameOf({ kind, metadata }: AnnotatedObject): string {
  return `${kind} ${metadata.name}`;
}

const KINDS = [
  ...WORKLOADS.map((workload) => ({ ...workload, apiVersion: 'apps/v1' })),
  { kind: 'Service', apiVersion: 'v1', plural: 'services' },
  { kind: 'ConfigMap', apiVersion: 'v1', plural: 'configmaps' },
  { kind: 'Secret', apiVersion: 'v1', plural: 'secrets' },
] as const;

/** Lists the objects that other tools read. Only the metadata of ConfigMaps and Secrets is fetched. Secrets are skipped if they are forbidden. */
export async function readNamespace(cluster: Cluster): Promise<readonly AnnotatedObject[]> {
  return (await Promise.all(KINDS.map((each) => readKind(cluster, each)))).flat();
}

async function readKind({ kube, namespace }: Cluster, { kind, ...where }: (typeof KINDS)[number]): Promise<readonly AnnotatedObject[]> {
  const options = { metadataOnly: kind === 'ConfigMap' || kind === 'Secret' };
  const { items } = await kube.list<AnnotatedObject>(pathOf(where, { namespace }), options).catch((error: unknown) => {
    if (kind === 'Secret' && isKube(error, 'Forbidden')) return { items: [] };
    throw error;
  });
  // Items of a list have no `kind`.
  return items.map((item) => ({ ...item, kind }));
}
