import { stringify } from 'yaml';
import { API_VERSION } from '../../crds/kind.ts';
import { SOURCES_MAX } from '../../crds/source.ts';
import { referencesIn } from '../../lib/kube/references.ts';
import type { Outcome } from '../terminal/outcome.ts';
import { type Duty, nameOf, type Seen } from './objects.ts';
import { readReloader } from './reloader.ts';
import { readSpring } from './spring.ts';
import { readWave } from './wave.ts';

/** A tool that we know is one line here, and one file. */
const TOOLS: readonly ((workload: Seen, objects: readonly Seen[]) => Duty | null)[] = [readReloader, readWave, readSpring];

/** Their pods are made again, so they can be replaced in waves. */
const REPLACED = ['Deployment', 'StatefulSet', 'DaemonSet'];

/** What other tools do for that workload, the first one first. */
export function dutiesOf(workload: Seen, objects: readonly Seen[]): readonly Duty[] {
  return TOOLS.flatMap((read) => read(workload, objects) ?? []);
}

/** Policies that do the same in waves, as YAML; and on stderr what has no equivalent. Exit code 1: no other tool's annotation was found. */
export function migrate(objects: readonly Seen[]): Outcome {
  const workloads = objects.filter(({ spec }) => spec?.template !== undefined);
  const found = workloads.flatMap((workload) =>
    dutiesOf(workload, objects)
      .slice(0, 1)
      .map((duty) => ({ duty, others: dutiesOf(workload, objects).slice(1) })),
  );
  if (found.length === 0)
    return {
      exitCode: 1,
      stdout: '',
      said: ['no workload has annotations of Stakater Reloader or wave, and no source those of the Spring watcher'],
    };
  const policies: object[] = [];
  const said: string[] = [];
  for (const { duty, others } of found) {
    const { workload, tool, sources, lacks } = duty;
    const what = `${nameOf(workload)} (${tool})`;
    said.push(...lacks.map((it) => `${what}: ${it}`), ...others.map((it) => `${what}: ${it.tool} tells it, too: remove its annotations`));
    const message = noPolicy(duty);
    if (message === null) policies.push(policyOf(duty, named(workload, workloads)));
    else said.push(`${what}: no policy: ${message}`);
    if (message === null && sources.some((source) => source.startsWith('Secret/')))
      said.push(`${what}: it has Secrets among its sources, which the chart's value secrets.enabled allows`);
  }
  return { exitCode: 0, stdout: policies.map((policy) => stringify(policy)).join('---\n'), said };
}

function noPolicy({ workload, sources }: Duty): string | null {
  if (!REPLACED.includes(workload.kind)) return `each pod of a ${workload.kind} reads its config as it starts`;
  if (workload.spec?.selector === undefined) return 'it has no spec.selector';
  if (sources.length === 0) return 'its pods refer to none of the ConfigMaps and Secrets that it is restarted for';
  return sources.length > SOURCES_MAX ? `it has ${sources.length} sources, and a policy takes ${SOURCES_MAX}: write two` : null;
}

function policyOf(duty: Duty, name: string): object {
  const { workload, minInterval } = duty;
  const { namespace } = workload.metadata;
  return {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name, ...(namespace !== undefined && { namespace }) },
    spec: {
      ...(isOfAll(duty) ? {} : { sources: duty.sources.map(sourceOf), handle: duty.handle }),
      targets: { selector: workload.spec?.selector },
      ...(minInterval !== undefined && { trigger: { minInterval } }),
    },
  };
}

/** Restarted for all that its pods refer to: that is what a policy does which names its targets alone, also for what they refer to later. */
function isOfAll({ workload, sources, handle }: Duty): boolean {
  return 'restart' in handle && referencesIn(workload.spec?.template?.spec ?? {}).every((source) => sources.includes(source));
}

function sourceOf(source: string): object {
  const [kind, name] = source.split('/');
  return kind === 'Secret' ? { secret: { name } } : { configMap: { name } };
}

/** That of the workload, and its kind too where two have one name. */
function named({ kind, metadata: { name, namespace } }: Seen, workloads: readonly Seen[]): string {
  const alike = workloads.filter(({ metadata }) => metadata.name === name && metadata.namespace === namespace);
  return alike.length > 1 ? `${name}-${kind.toLowerCase()}` : name;
}
