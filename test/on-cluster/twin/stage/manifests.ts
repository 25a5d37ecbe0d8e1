/**
 * Builds the Kubernetes objects that `make suite NAME=twin` deploys for one simulated Git commit.
 * ../README.md explains the settings, and the "sham" pods that run without a kubelet.
 */

import { API_VERSION } from '../../../../crds/kind.ts';
import { DELIVERY_ANNOTATION } from '../../../../lib/workloads/pod-marks.ts';
import { CONFIG_NAME, type Commit } from '../story/commits.ts';
import { FIRST_WORKLOAD, listWorkloads, type Shape } from '../story/shape.ts';
import { type Manifest, manifest } from './api.ts';
import { imageName } from './images.ts';

/** Its value names one run, so that several runs can share a cluster. */
export const RUN_LABEL = 'twin.test/run';
/** No scheduler has this name, so no kubelet gets the pod. */
export const SHAM_SCHEDULER = 'sham';
export const PORT = 8080;
/** The name of the Secret with the logins, and of its volume. */
export const USERS = 'users';
/** With this variable, the app of a real pod polls its file. */
export const WATCHES = 'WATCHES';

export type Placement = {
  readonly run: string;
  readonly namespace: string;
  readonly isSham: boolean;
};

const selectApp = (app: string) => ({ matchLabels: { app } });
const rolling = (maxSurge: number | string, maxUnavailable: number) => ({
  type: 'RollingUpdate',
  rollingUpdate: { maxSurge, maxUnavailable },
});
const UPDATE_STRATEGIES = {
  default: { type: 'RollingUpdate' },
  typeOnly: { type: 'RollingUpdate' },
  Parallel: { type: 'RollingUpdate' },
  surge0: rolling(0, 1),
  surge1: rolling(1, 0),
  both1: rolling(1, 1),
  surgeAll: rolling('100%', 0),
  Recreate: { type: 'Recreate' },
  OnDelete: { type: 'OnDelete' },
};
const BUDGETS = {
  min1: { minAvailable: 1 },
  max1: { maxUnavailable: 1 },
  max0: { maxUnavailable: 0 },
};

/** The DaemonSet of that namespace runs on the nodes with this label. */
export function nodeLabel(namespace: string): string {
  return `twin.test/${namespace}`;
}

export function sources(git: Commit): readonly Manifest[] {
  const { reads, configName, value, extra, login, users } = git;
  const maps = [];
  if (reads !== 'nothing') maps.push(manifest('v1', 'ConfigMap', configName, { data: { value } }));
  if (extra > 0) maps.push(manifest('v1', 'ConfigMap', 'extra', { data: { EXTRA: `${extra}` } }));
  const list = Buffer.from(users.join('\n')).toString('base64');
  return login > 0 ? [...maps, manifest('v1', 'Secret', USERS, { data: { list } })] : maps;
}

export function workload(git: Commit, placement: Placement, name: string): Manifest {
  const selector = selectApp(name);
  const labels = { ...selector.matchLabels, [RUN_LABEL]: placement.run };
  const annotations = { 'checksum/config': git.checksum };
  return manifest('apps/v1', git.kind, name, {
    metadata: {
      labels,
      ...(git.asks > 0 && { annotations: { [DELIVERY_ANNOTATION]: 'Restart' } }),
      ...(git.auto > 0 && { annotations: { [DELIVERY_ANNOTATION]: 'Auto' } }),
    },
    spec: {
      ...fieldsOfKind(git),
      revisionHistoryLimit: git.history,
      minReadySeconds: git.minReady,
      selector,
      template: { metadata: { labels, annotations }, spec: podSpec(git, placement) },
    },
  });
}

function fieldsOfKind(git: Commit): object {
  const strategy = UPDATE_STRATEGIES[git.strategy];
  // Charts leave the field to the autoscaler. An autoscaler leaves a workload at zero alone.
  const isAutoscaled = git.hpa > 0 && git.replicas > 0;
  const replicas = isAutoscaled ? undefined : git.replicas;
  switch (git.kind) {
    case 'Deployment':
      return { replicas, strategy };
    case 'StatefulSet': {
      const podManagementPolicy = git.strategy === 'Parallel' ? 'Parallel' : 'OrderedReady';
      // Kubernetes fills in `rollingUpdate` only if `type` is missing, too.
      const hasType = git.strategy === 'OnDelete' || git.strategy === 'typeOnly';
      return {
        replicas,
        updateStrategy: hasType ? strategy : undefined,
        podManagementPolicy,
      };
    }
    case 'DaemonSet':
      return { updateStrategy: strategy };
  }
}

export function podSpec(git: Commit, { namespace, isSham }: Placement): object {
  const { reads, configName: name } = git;
  const env: object[] = [
    { name: 'BAD', value: git.bad },
    { name: 'SLOW_SECONDS', value: `${git.slow}` },
  ];
  if (git.watches > 0) env.push({ name: WATCHES, value: 'true' });
  const volumes = [];
  if (reads === 'nothing') env.push({ name: 'VALUE', value: git.value });
  if (reads === 'env')
    env.push({ name: 'VALUE', valueFrom: { configMapKeyRef: { name, key: 'value' } } });
  if (reads === 'volume') volumes.push({ name: 'config', configMap: { name } });
  if (git.login > 0) volumes.push({ name: USERS, secret: { secretName: USERS } });
  if (git.claim > 0) volumes.push({ name: 'data', persistentVolumeClaim: { claimName: 'data' } });
  const container = {
    name: 'web',
    image: imageName(git.image),
    env,
    envFrom: git.extra > 0 ? [{ configMapRef: { name: 'extra' } }] : [],
    // Without a request, a pod gets too little CPU on a busy machine to answer its probe.
    resources: { requests: { cpu: '10m' } },
    readinessProbe: { httpGet: { path: '/', port: PORT }, periodSeconds: 2, timeoutSeconds: 5 },
    volumeMounts: volumes.map((it) => ({ name: it.name, mountPath: `/${it.name}` })),
  };
  return {
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    containers: [container],
    volumes,
    // A sham pod cannot run a sidecar. With `dnsPolicy: Default`, a generated policy adds none.
    ...(isSham && { schedulerName: SHAM_SCHEDULER, dnsPolicy: 'Default' }),
    ...(git.kind === 'DaemonSet' && {
      nodeSelector: { [nodeLabel(namespace)]: 'true' },
      tolerations: [{ operator: 'Exists' }],
    }),
  };
}

/** The objects beside the workload that both twins have from the start. */
export function surroundings(shape: Shape): readonly Manifest[] {
  const { pdb, quota, memory, claim, hpa } = shape;
  const objects = [];
  for (const name of listWorkloads(shape)) {
    if (hpa > 0) objects.push(autoscaler(shape, name));
    if (pdb === 'none') continue;
    const spec = { selector: selectApp(name), ...BUDGETS[pdb] };
    objects.push(manifest('policy/v1', 'PodDisruptionBudget', name, { spec }));
  }
  if (claim > 0) {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
    objects.push(manifest('v1', 'PersistentVolumeClaim', 'data', { spec }));
  }
  if (memory > 0) {
    const limits = [{ type: 'Container', max: { memory: `${memory}Mi` } }];
    objects.push(manifest('v1', 'LimitRange', 'web', { spec: { limits } }));
  }
  if (quota > 0)
    objects.push(manifest('v1', 'ResourceQuota', 'web', { spec: { hard: { pods: quota } } }));
  return objects;
}

/** The cluster has no metrics, so the autoscaler only keeps the workload within its limits. */
export function autoscaler(
  { kind, replicas }: Shape,
  name: string,
  maxReplicas = replicas + 4,
): Manifest {
  const scaleTargetRef = { apiVersion: 'apps/v1', kind, name };
  const spec = { scaleTargetRef, minReplicas: Math.max(1, replicas), maxReplicas };
  return manifest('autoscaling/v2', 'HorizontalPodAutoscaler', name, { spec });
}

export function reloadClass(name: string, { bad, bake, lastBake }: Shape): Manifest {
  const waves = [
    { upTo: 1, bake: `${bake}s` },
    { upTo: '100%', bake: `${lastBake}s` },
  ];
  const http = [{ name: 'orders', port: PORT, path: '/orders', interval: '1s' }];
  const spec = { waves, ...(bad === 'gate' && { gates: { http } }) };
  return manifest(API_VERSION, 'ReloadClass', name, { spec });
}

export function writtenPolicy(className: string, shape: Shape): Manifest {
  const { kind, policy, workloads } = shape;
  const matchExpressions = [{ key: 'app', operator: 'In', values: listWorkloads(shape) }];
  const targets =
    workloads > 1
      ? { selector: { matchExpressions } }
      : { workload: { kind, name: FIRST_WORKLOAD } };
  const reload = {
    sources: [{ configMap: { name: CONFIG_NAME } }],
    handle: { http: { port: PORT, path: '/cgi-bin/reload' } },
  };
  const delivery = policy === 'sidecar' ? reload : { handle: { restart: {} } };
  const spec = { targets, className, ...delivery };
  return manifest(API_VERSION, 'ReloadPolicy', 'web', { spec });
}
