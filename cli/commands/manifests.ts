/** The commands that check or print manifests: `lint`, `inject`, `migrate` and `init`. */

import { Option } from 'commander';
import {
  collectValues,
  fileOption,
  parseObjects,
  readFiles,
  parsePolicy,
  DRY_RUN_INJECTION,
} from '../manifests/files.ts';
import { injectInto } from '../manifests/inject.ts';
import { lintFiles } from '../manifests/lint.ts';
import {
  type AnnotatedObject,
  migrateObjects,
  readNamespace,
  toSourceSpec,
} from '../migrate/migrate.ts';
import { filesOrClusterCommand, offlineCommand, clusterCommand } from './command.ts';
import { stringify } from 'yaml';
import { API_VERSION } from '../../crds/kind.ts';
import type { WorkloadRef } from '../../crds/reload-policy.ts';
import { injectEach, type InjectOptions } from '../../lib/inject/inject.ts';
import {
  type PodManifest,
  configIn,
  type Referring,
  variablesIn,
} from '../../lib/kube/pod-spec.ts';
import { pathOf } from '../../lib/kube/client.ts';
import { WORKLOADS } from '../../lib/kube/workloads.ts';
import { done, Misuse, type Outcome, refused } from '../terminal/outcome.ts';
import { workloadId } from '../../lib/kube/workload-id.ts';

export const lint = offlineCommand<{ readonly filename: readonly string[] }>(
  {
    usage: 'lint',
    description: 'find mistakes in policies in files. It needs no cluster',
    example: 'kubectl reload lint -f policy.yaml -f web.yaml',
    options: [fileOption().makeOptionMandatory()],
    exitCodes:
      '0 no mistake; 1 a mistake; 2 the files or the command line are wrong; 3 you can apply the policy, but it checks the apps too little after an edit. The output says what to change.',
  },
  ({ options: { filename } }) => lintFiles(readFiles(filename)),
);

type InjectFlags = InjectOptions & {
  readonly filename: readonly string[];
  readonly policy?: readonly string[];
};

export const inject = offlineCommand<InjectFlags>(
  {
    usage: 'inject',
    description:
      'print your manifests with the sidecar added, as our admission webhook would add it to pods. Comments and the order of fields are kept',
    example: 'kubectl reload inject -f policy.yaml -f web.yaml > injected.yaml',
    options: [
      fileOption().makeOptionMandatory(),
      new Option(
        '--policy <file>',
        'a file with a ReloadPolicy, if the other files do not have it; repeatable',
      ).argParser(collectValues),
      new Option('--image <ref>', "the sidecar's image").default(
        'localhost/fleet-reload-sidecar:dev',
      ),
      new Option('--operator <host:port>', 'the address of the operator').default(
        'fleet-reload.fleet-reload-system.svc:8443',
      ),
    ],
    exitCodes:
      '0 done; 1 a pod cannot get the sidecar: stderr says why, and no manifest is printed; 2 the files or the command line are wrong.',
  },
  ({ options: { filename, policy = [], image, operator } }) =>
    injectInto(readFiles(filename), readFiles(policy), { image, operator }),
);

export const migrate = filesOrClusterCommand<{ readonly filename?: readonly string[] }>(
  {
    usage: 'migrate',
    description:
      'print policies that replace the annotations of these tools: Stakater Reloader, wave-k8s and the Spring Cloud configuration watcher. stderr lists annotations that have no equivalent',
    example: 'kubectl reload migrate -n shop > policies.yaml',
    options: [
      fileOption('a file of manifests, or - for stdin, in place of the cluster; repeatable'),
    ],
    exitCodes:
      '0 done; 1 there is nothing to migrate, or the API server refused; 2 the files or the command line are wrong.',
  },
  ({ options: { filename } }) =>
    filename === undefined
      ? null
      : migrateObjects(
          parseObjects(readFiles(filename)).map(({ value }) => value as AnnotatedObject),
        ),
  async ({ cluster }) => migrateObjects(await readNamespace(cluster)),
);

const bySighup = (process: string) => ({ signal: { signal: 'SIGHUP', process } });
const NGINX = { ...bySighup('nginx'), verify: { workers: 'Renewed' } };

/** The handle (the way to reload) of each well-known app, by the last part of its image's name. examples/programs has the same ones. */
export const HANDLES_BY_IMAGE: ReadonlyMap<string, object> = new Map(
  Object.entries({
    alertmanager: { http: { port: 9093, path: '/-/reload' } },
    coredns: { signal: { signal: 'SIGUSR1', process: 'coredns' } },
    'eclipse-mosquitto': bySighup('mosquitto'),
    envoy: { fileWatch: {} },
    haproxy: { signal: { signal: 'SIGUSR2', process: 'haproxy' }, verify: { workers: 'Renewed' } },
    nginx: NGINX,
    'nginx-unprivileged': NGINX,
    postgres: bySighup('postgres'),
    prometheus: bySighup('prometheus'),
    traefik: { fileWatch: {} },
    unbound: bySighup('unbound'),
  }),
);

const SHORT_KINDS: Readonly<Record<string, string>> = {
  deploy: 'deployment',
  sts: 'statefulset',
  ds: 'daemonset',
};

export const init = clusterCommand(
  {
    usage: 'init <workload>',
    description:
      'print a policy for a workload. For a well-known image such as nginx, the policy reloads the app and restarts no pod',
    example: 'kubectl reload init deployment/web -n shop > policy.yaml',
  },
  async ({ cluster: { kube, namespace }, args: [workload = ''] }) => {
    const [typed = '', name] = workload.split('/');
    const word = typed.toLowerCase().replace(/\.apps$/, '');
    const found = WORKLOADS.find(({ plural }) =>
      [plural, plural.slice(0, -1)].includes(SHORT_KINDS[word] ?? word),
    );
    if (found === undefined || !name)
      throw new Misuse('name the workload as deployment/NAME, statefulset/NAME or daemonset/NAME');
    const path = pathOf({ apiVersion: 'apps/v1', plural: found.plural }, { namespace, name });
    const object = await kube.get<{ readonly spec: { readonly template: PodManifest } }>(path);
    if (object === null)
      return refused(`there is no ${found.kind} ${name} in the namespace ${namespace}`);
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
  const programs = pod.spec.containers.map(({ image = '' }) =>
    image.replace(/^[^@]*\//, '').replace(/[:@].*/, ''),
  );
  const program = programs.find((it) => HANDLES_BY_IMAGE.has(it));
  if (program === undefined || sources.length === 0) return restarting;
  // A reload of one container would not bring an edit to the others.
  if (pod.spec.containers.length > 1)
    return {
      ...restarting,
      stderr: [`${program} can reload, but the pod has other containers: the policy restarts it`],
    };

  const restartOn = variablesIn(pod.spec as Referring).length > 0 && {
    restartOn: { variables: true },
  };
  const reloading = policyWith({
    sources: sources.map(toSourceSpec),
    handle: { ...HANDLES_BY_IMAGE.get(program), ...restartOn },
  });
  const { policy = null, problems = [] } = parsePolicy(reloading) ?? {};
  const [injection] = injectEach(
    pod,
    policy ? [policy] : [],
    DRY_RUN_INJECTION,
    workloadId(workload.kind, workload.name),
  );
  if (injection.kind === 'injected')
    return done(
      stringify(reloading),
      `${program} reloads without a restart. examples/programs says what its config needs for that`,
    );
  return {
    ...restarting,
    stderr: [
      `${program} can reload, but the policy restarts it: ${problems[0] ?? injection.message}`,
    ],
  };
}
