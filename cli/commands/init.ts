// The commands `init` and `version`.

import { stringify } from 'yaml';
import { API_VERSION } from '../../crds/kind.ts';
import type { WorkloadRef } from '../../crds/reload-policy.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { type PodManifest, configIn, type Referring, variablesIn } from '../../lib/kube/pod-spec.ts';
import { pathOf } from '../../lib/kube/client.ts';
import { WORKLOADS } from '../../lib/kube/workloads.ts';
import { VERSION } from '../../lib/process/process.ts';
import { findOperators } from '../cluster/operators.ts';
import { parsePolicy } from '../manifests/files.ts';
import { toSourceSpec } from '../migrate/migrate.ts';
import { describeError, done, Misuse, type Outcome, refused } from '../terminal/outcome.ts';
import { onCluster } from './command.ts';

const hangUp = (process: string) => ({ signal: { signal: 'SIGHUP', process } });
const NGINX = { ...hangUp('nginx'), verify: { workers: 'Renewed' } };

/** The handles of examples/programs, by the last part of the image's name. */
export const HANDLES_BY_IMAGE: ReadonlyMap<string, object> = new Map(
  Object.entries({
    alertmanager: { http: { port: 9093, path: '/-/reload' } },
    coredns: { signal: { signal: 'SIGUSR1', process: 'coredns' } },
    'eclipse-mosquitto': hangUp('mosquitto'),
    envoy: { fileWatch: {} },
    haproxy: { signal: { signal: 'SIGUSR2', process: 'haproxy' }, verify: { workers: 'Renewed' } },
    nginx: NGINX,
    'nginx-unprivileged': NGINX,
    postgres: hangUp('postgres'),
    prometheus: hangUp('prometheus'),
    traefik: { fileWatch: {} },
    unbound: hangUp('unbound'),
  }),
);

const SHORT_KINDS: Readonly<Record<string, string>> = { deploy: 'deployment', sts: 'statefulset', ds: 'daemonset' };

export const init = onCluster(
  {
    usage: 'init <workload>',
    description: 'print a policy for a workload. For a well-known image such as nginx, the policy reloads the app and restarts no pod',
    example: 'kubectl reload init deployment/web -n shop > policy.yaml',
  },
  async ({ cluster: { kube, namespace }, args: [workload = ''] }) => {
    const [typed = '', name] = workload.split('/');
    const word = typed.toLowerCase().replace(/\.apps$/, '');
    const found = WORKLOADS.find(({ plural }) => [plural, plural.slice(0, -1)].includes(SHORT_KINDS[word] ?? word));
    if (found === undefined || !name) throw new Misuse('name the workload as deployment/NAME, statefulset/NAME or daemonset/NAME');
    const path = pathOf({ apiVersion: 'apps/v1', plural: found.plural }, { namespace, name });
    const object = await kube.get<{ readonly spec: { readonly template: PodManifest } }>(path);
    if (object === null) return refused(`there is no ${found.kind} ${name} in the namespace ${namespace}`);
    return proposePolicy({ kind: found.kind, name }, namespace, object.spec.template);
  },
);

/** The policy as YAML. stderr says why a well-known app is restarted after all, or what its handle needs. */
export function proposePolicy(workload: WorkloadRef, namespace: string, pod: PodManifest): Outcome {
  const policyWith = (fields: object) => ({
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name: workload.name.slice(0, 63).replace(/[-.]+$/, ''), namespace },
    spec: { targets: { workload }, className: 'default', ...fields },
  });
  const restarting = done(stringify(policyWith({})));
  const sources = configIn(pod.spec as Referring);
  const programs = pod.spec.containers.map(({ image = '' }) => image.replace(/^[^@]*\//, '').replace(/[:@].*/, ''));
  const program = programs.find((it) => HANDLES_BY_IMAGE.has(it));
  if (program === undefined || sources.length === 0) return restarting;
  // A reload of one container would not bring an edit to the others.
  if (pod.spec.containers.length > 1)
    return { ...restarting, stderr: [`${program} can reload, but the pod has other containers: the policy restarts it`] };

  const restartOn = variablesIn(pod.spec as Referring).length > 0 && { restartOn: { variables: true } };
  const reloading = policyWith({ sources: sources.map(toSourceSpec), handle: { ...HANDLES_BY_IMAGE.get(program), ...restartOn } });
  const { policy = null, problems = [] } = parsePolicy(reloading) ?? {};
  const [injection] = injectEach(
    pod,
    policy ? [policy] : [],
    { image: 'sidecar', operator: 'operator:1' },
    `${workload.kind} ${workload.name}`,
  );
  if (injection.kind === 'injected')
    return {
      ...done(stringify(reloading)),
      stderr: [`${program} reloads without a restart. examples/programs says what its config needs for that`],
    };
  return { ...restarting, stderr: [`${program} can reload, but the policy restarts it: ${problems[0] ?? injection.message}`] };
}

export const version = onCluster(
  { usage: 'version', description: 'print the versions of this plugin and of the operator', example: 'kubectl reload version' },
  async ({ cluster }) => {
    const operators = await findOperators(cluster).then(
      (found) => found.map(({ namespace, version: its }) => `${its ?? 'unknown'} in ${namespace}`).join(', ') || 'not installed',
      (error: unknown) => `unknown: ${describeError(error)}`,
    );
    return done(`plugin: ${VERSION}\noperator: ${operators}`);
  },
);
