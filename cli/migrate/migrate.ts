import { stringify } from 'yaml';
import { API_VERSION } from '../../crds/kind.ts';
import { SOURCES_MAX } from '../../crds/source.ts';
import { referencesIn } from '../../lib/kube/references.ts';
import type { Outcome } from '../terminal/outcome.ts';
import { type ToolSetup, nameOf, type AnnotatedObject } from './objects.ts';
import { readReloader } from './reloader.ts';
import { readSpring } from './spring.ts';
import { readWave } from './wave.ts';

/** A tool that we know is one line here, and one file. */
const TOOLS: readonly ((workload: AnnotatedObject, objects: readonly AnnotatedObject[]) => ToolSetup | null)[] = [
  readReloader,
  readWave,
  readSpring,
];

/** Their pods are made again, so they can be replaced in waves. */
const REPLACED = ['Deployment', 'StatefulSet', 'DaemonSet'];

/** What other tools do for that workload, the first one first. */
export function findToolSetups(workload: AnnotatedObject, objects: readonly AnnotatedObject[]): readonly ToolSetup[] {
  return TOOLS.flatMap((read) => read(workload, objects) ?? []);
}

/** Policies that do the same in waves, as YAML; and on stderr what has no equivalent. Exit code 1: no other tool's annotation was found. */
export function migrateObjects(objects: readonly AnnotatedObject[]): Outcome {
  const workloads = objects.filter(({ spec }) => spec?.template !== undefined);
  const found = workloads.flatMap((workload) =>
    findToolSetups(workload, objects)
      .slice(0, 1)
      .map((setup) => ({ setup, others: findToolSetups(workload, objects).slice(1) })),
  );
  if (found.length === 0)
    return {
      exitCode: 1,
      stdout: '',
      stderr: ['no workload has annotations of Stakater Reloader or wave, and no source those of the Spring watcher'],
    };
  const policies: object[] = [];
  const stderr: string[] = [];
  for (const { setup, others } of found) {
    const { workload, tool, sources, gaps } = setup;
    const what = `${nameOf(workload)} (${tool})`;
    stderr.push(...gaps.map((it) => `${what}: ${it}`), ...others.map((it) => `${what}: ${it.tool} tells it, too: remove its annotations`));
    const message = explainNoPolicy(setup);
    if (message === null) policies.push(buildPolicy(setup, choosePolicyName(workload, workloads)));
    else stderr.push(`${what}: no policy: ${message}`);
    if (message === null && sources.some((source) => source.startsWith('Secret/')))
      stderr.push(`${what}: it has Secrets among its sources, which the chart's value secrets.enabled allows`);
  }
  return { exitCode: 0, stdout: policies.map((policy) => stringify(policy)).join('---\n'), stderr };
}

function explainNoPolicy({ workload, sources }: ToolSetup): string | null {
  if (!REPLACED.includes(workload.kind)) return `each pod of a ${workload.kind} reads its config as it starts`;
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

/** Restarted for all that its pods refer to: that is what a policy does which names its targets alone, also for what they refer to later. */
function restartsForAllReferences({ workload, sources, handle }: ToolSetup): boolean {
  return 'restart' in handle && referencesIn(workload.spec?.template?.spec ?? {}).every((source) => sources.includes(source));
}

function toSourceSpec(source: string): object {
  const [kind, name] = source.split('/');
  return kind === 'Secret' ? { secret: { name } } : { configMap: { name } };
}

/** That of the workload, and its kind too where two have one name. */
function choosePolicyName({ kind, metadata: { name, namespace } }: AnnotatedObject, workloads: readonly AnnotatedObject[]): string {
  const alike = workloads.filter(({ metadata }) => metadata.name === name && metadata.namespace === namespace);
  return alike.length > 1 ? `${name}-${kind.toLowerCase()}` : name;
}
