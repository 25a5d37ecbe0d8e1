/** Tests which pods cannot get the sidecar, and the message that explains each refusal. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import type { PodManifest } from '../workloads/pod-spec.ts';
import { inject } from './testing/inject-all.ts';
import { aPolicy, OPTIONS } from './testing/shapes.ts';

const POLICY = `
sources: [{ configMap: { name: web-config } }, { secret: { name: web-tls, keys: [tls.crt, tls.key] } }]
handle: { signal: { container: nginx, process: nginx } }
`;
const SPEC = `
securityContext: { runAsUser: 101 }
containers: [{ name: nginx, volumeMounts: [{ name: conf, mountPath: /etc/nginx/conf.d }] }]
volumes: [{ name: conf, configMap: { name: web-config } }]
`;

/** The fields of `spec` and `policy` override those above. `user` is the run-as-user annotation. */
const REFUSED: readonly {
  readonly title: string;
  readonly spec?: string;
  readonly policy?: string;
  readonly user?: string;
  readonly message: string;
}[] = [
  ...[
    ['defaultUser', 'configMap: { name: web-config, defaultUser: 7 }'],
    ['user', 'configMap: { name: web-config, items: [{ key: a, path: a, user: 7 }] }'],
    ['outer', 'projected: { outer: 7, sources: [{ configMap: { name: web-config } }] }'],
    ['inner', 'projected: { sources: [{ configMap: { name: web-config, inner: 7 } }] }'],
  ].map(([field, source]) => ({
    title: `a volume with the unknown field ${field}`,
    spec: `volumes: [{ name: conf, ${source} }]`,
    message: `volume conf has the field ${field}, which the sidecar does not know: let the policy restart the pods (handle.restart)`,
  })),
  {
    title: 'a subPath mount with fileWatch',
    policy:
      'handle: { fileWatch: {}, verify: { http: { port: 8080, path: /, equals: { revision: Name } } } }',
    spec: 'containers: [{ name: nginx, volumeMounts: [{ name: conf, mountPath: /etc/nginx/nginx.conf, subPath: nginx.conf }] }]',
    message:
      'container nginx mounts volume conf with subPath nginx.conf, and a file that is mounted alone is not swapped at once, as fileWatch needs it: mount the whole folder',
  },
  {
    title: 'a command for a container that the pod lacks',
    policy: 'handle: { exec: { container: web, command: [reload] } }',
    message:
      "the policy's command is for container web, and the pod has none of that name: set handle.exec.container to one of nginx",
  },
  {
    title: 'a command for a container whose postStart hook is a request',
    policy: 'handle: { exec: { container: nginx, command: [reload] } }',
    spec: 'containers: [{ name: nginx, lifecycle: { postStart: { httpGet: { port: 80 } } } }]',
    message:
      'container nginx has a postStart hook that is not a command, and handle.exec needs that hook: write it as postStart.exec, or choose another handle',
  },
  {
    title: 'a subPathExpr mount in an init container',
    spec: 'initContainers: [{ name: check, volumeMounts: [{ name: conf, mountPath: /c, subPathExpr: $(POD).conf }] }]',
    message:
      'container check mounts volume conf with subPath $(POD).conf, which is never updated in a running container: mount the whole folder',
  },
  {
    title: 'a source that only an init container mounts, which renders it for the app',
    spec: `
initContainers: [{ name: render, volumeMounts: [{ name: conf, mountPath: /template }, { name: rendered, mountPath: /rendered }] }]
containers: [{ name: nginx, volumeMounts: [{ name: rendered, mountPath: /etc/nginx/conf.d }] }]
volumes: [{ name: conf, configMap: { name: web-config } }, { name: rendered, emptyDir: {} }]
`,
    message:
      'only init container render reads the sources of the policy, and it ends before the app starts, so a reload cannot deliver an edit: let the policy restart the pods (handle.restart)',
  },
  {
    title: 'a source that only an init container takes, as a variable',
    spec: `
initContainers: [{ name: render, envFrom: [{ configMapRef: { name: web-config } }] }]
containers: [{ name: nginx }]
volumes: []
`,
    message:
      'only init container render reads the sources of the policy, and it ends before the app starts, so a reload cannot deliver an edit: let the policy restart the pods (handle.restart)',
  },
  {
    title: 'a mount that hides an item of the volume',
    spec: `
containers: [{ name: nginx, volumeMounts: [{ name: conf, mountPath: /c }, { name: tls, mountPath: /c/sites/tls }] }]
volumes: [{ name: conf, configMap: { name: web-config, items: [{ key: a, path: a }, { key: b, path: ./sites/b }] } }, { name: tls, emptyDir: {} }]
`,
    message:
      "the pod mounts something at sites/tls inside volume conf, which hides the volume's item ./sites/b: mount it elsewhere, or give the item another path",
  },
  {
    title: 'a mount at a name that is reserved for the sidecar',
    spec: 'containers: [{ name: nginx, volumeMounts: [{ name: conf, mountPath: /c }, { name: cache, mountPath: /c/..cache/a }] }]',
    message:
      "the pod mounts something at ..cache/a inside volume conf, and names that begin with '..' are the sidecar's there: mount it elsewhere",
  },
  {
    title: 'a variable from a source',
    spec: 'containers: [{ name: nginx, env: [{ name: LEVEL, valueFrom: { configMapKeyRef: { name: web-config, key: level } } }] }]',
    message:
      'container nginx takes its variable LEVEL from ConfigMap web-config, and variables never change in a running container: read a file instead, take it from an object that is not a source, or set handle.restartOn.variables',
  },
  {
    title: "a variable from a key that the policy takes, in an init container's environment",
    spec: 'initContainers: [{ name: init, env: [{ name: KEY, valueFrom: { secretKeyRef: { name: web-tls, key: tls.key } } }] }]',
    message:
      'container init takes its variable KEY from Secret web-tls, and variables never change in a running container: read a file instead, take it from an object that is not a source, or set handle.restartOn.variables',
  },
  {
    title: 'all variables from a source',
    spec: 'containers: [{ name: nginx, envFrom: [{ configMapRef: { name: other } }, { secretRef: { name: web-tls } }] }]',
    message:
      'container nginx takes its variables (envFrom) from Secret web-tls, and variables never change in a running container: read a file instead, take it from an object that is not a source, or set handle.restartOn.variables',
  },
  {
    title: 'hostPID',
    spec: 'hostPID: true',
    message:
      'the pod has hostPID: true, with which the sidecar would see every process of the node: remove it',
  },
  {
    title: 'a signal handle with shareProcessNamespace: false',
    spec: 'shareProcessNamespace: false',
    message:
      'the pod has shareProcessNamespace: false, and the handle of its policy is a signal, which would not reach the app: remove it, or reload by http',
  },
  ...['gvisor', 'runsc-kvm'].map((name) => ({
    title: `a pod of the RuntimeClass ${name}`,
    spec: `runtimeClassName: ${name}`,
    message:
      'the pod runs in gVisor (runtimeClassName), which cannot start the sidecar: let the policy restart the pods (handle.restart)',
  })),
  {
    title: 'a pod for Windows',
    spec: 'os: { name: windows }',
    message:
      'the pod is for Windows nodes, and the sidecar is a Linux program: exclude the pod from the policy',
  },
  {
    title: 'a pod for nodes with Windows',
    spec: 'nodeSelector: { kubernetes.io/os: windows }',
    message:
      'the pod is for Windows nodes, and the sidecar is a Linux program: exclude the pod from the policy',
  },
  {
    title: 'a projected volume with a token in it',
    spec: 'volumes: [{ name: all, projected: { sources: [{ configMap: { name: web-config } }, { serviceAccountToken: { path: token } }] } }]',
    message:
      "the projected volume all shows a serviceAccountToken beside the policy's sources, and the sidecar has these only: split it into two volumes",
  },
  {
    title: 'a projected volume with another ConfigMap in it',
    spec: 'volumes: [{ name: all, projected: { sources: [{ configMap: { name: other } }, { configMap: { name: web-config } }] } }]',
    message:
      "the projected volume all shows ConfigMap other beside the policy's sources, and the sidecar has these only: split it into two volumes",
  },
  {
    title: 'a volume with all keys, when the policy lists only some',
    spec: 'volumes: [{ name: tls, secret: { secretName: web-tls } }]',
    message:
      "volume tls shows every key of Secret web-tls, and the policy takes only tls.crt, tls.key of it: name these in the volume's items, or add the keys to the policy",
  },
  {
    title: 'a volume with a key that the policy does not list',
    spec: 'volumes: [{ name: tls, secret: { secretName: web-tls, items: [{ key: tls.crt, path: c }, { key: ca.crt, path: ca }] } }]',
    message:
      "volume tls shows the key ca.crt of Secret web-tls, and the policy takes only tls.crt, tls.key of it: name these in the volume's items, or add the keys to the policy",
  },
  {
    title: 'no volume of any source',
    spec: 'volumes: [{ name: conf, configMap: { name: web-confg } }, { name: secret, secret: { secretName: web-config } }]',
    message:
      'no volume of the pod contains a source of its policy (ConfigMap web-config, Secret web-tls): mount one, or exclude the pod from the policy',
  },
  {
    title: 'a volume with the name of a sidecar volume',
    spec: 'volumes: [{ name: conf, configMap: { name: web-config } }, { name: fleet-state, emptyDir: {} }]',
    message: 'the pod has a volume fleet-state, and the sidecar needs that name: rename the volume',
  },
  {
    title: 'a volume with the name of the stable copy',
    spec: 'volumes: [{ name: web-config-stable, configMap: { name: web-config } }]',
    message:
      'the pod has a volume web-config-stable, and the sidecar needs that name: rename the volume',
  },
  {
    title: 'a missing volume for model files',
    policy:
      'handle: { model: { port: 8000, server: Triton, fetch: { volume: models, hosts: [models.example.com] } } }',
    spec: '',
    message:
      'the pod has no volume models, which handle.model.fetch names: add one, such as an emptyDir',
  },
  {
    title: 'a read-only volume for model files',
    policy:
      'handle: { model: { port: 8000, server: Triton, fetch: { volume: info, hosts: [models.example.com] } } }',
    spec: 'volumes: [{ name: conf, configMap: { name: web-config } }, { name: info, downwardAPI: {} }]',
    message:
      'volume info cannot be written, and handle.model.fetch names it: name another one, such as an emptyDir',
  },
  {
    title: 'an unrelated container with the name of the sidecar',
    spec: 'containers: [{ name: nginx }, { name: fleet-reload, image: mine }]',
    message:
      'the pod has a container fleet-reload that is not ours, and the sidecar needs that name: rename the container',
  },
  {
    title: 'a sidecar whose volume list is not JSON',
    spec: 'initContainers: [{ name: fleet-reload, env: [{ name: FLEETRELOAD_VOLUMES, value: conf }] }]',
    message:
      'the pod has a container fleet-reload that is not ours, and the sidecar needs that name: rename the container',
  },
  {
    title: 'a sidecar whose volume list has invalid items',
    spec: `
initContainers: [{ name: fleet-reload, env: [{ name: FLEETRELOAD_VOLUMES, value: '[{"name":"conf","sources":[{"items":[{"path":7}]}]}]' }] }]
containers: [{ name: nginx, volumeMounts: [{ name: conf, mountPath: /c }, { name: tls, mountPath: /c/tls }] }]
`,
    message:
      'the pod has a container fleet-reload that is not ours, and the sidecar needs that name: rename the container',
  },
  {
    title: 'a sidecar that is not an init container',
    spec: 'containers: [{ name: fleet-reload, env: [{ name: FLEETRELOAD_VOLUMES, value: "[]" }] }]',
    message:
      'the pod has a container fleet-reload that is not ours, and the sidecar needs that name: rename the container',
  },
  {
    title: "the node's network with the node's DNS",
    spec: 'hostNetwork: true',
    message:
      "the pod asks its node's DNS (hostNetwork: true, dnsPolicy: ClusterFirst), which does not know fleet-reload.fleet-reload-system.svc:8443: set dnsPolicy to ClusterFirstWithHostNet",
  },
  {
    title: "the node's DNS",
    spec: 'dnsPolicy: Default',
    message:
      "the pod asks its node's DNS (dnsPolicy: Default), which does not know fleet-reload.fleet-reload-system.svc:8443: set dnsPolicy to ClusterFirst",
  },
  {
    title: 'a signal for a nonexistent container',
    policy: 'handle: { signal: { container: web, process: nginx } }',
    message:
      'the policy signals container web, and the pod has none of that name: set handle.signal.container to one of nginx',
  },
  {
    title: 'a user that is set only in the image',
    spec: 'securityContext: { runAsNonRoot: true }',
    message:
      'container nginx has no runAsUser, and the sidecar must run as the same user to send it a signal: set securityContext.runAsUser, or the annotation fleetreload.dev/run-as-user',
  },
  {
    title: 'two users, and a signal that names no container',
    policy: 'handle: { signal: { process: nginx } }',
    spec: 'containers: [{ name: nginx }, { name: log, securityContext: { runAsUser: 1000 } }]',
    message:
      "containers nginx and log run as different users, and a signal reaches its own user's processes only: name the container in handle.signal.container",
  },
  {
    title: 'a run-as-user annotation that is not numeric',
    user: 'nginx',
    message:
      'the annotation fleetreload.dev/run-as-user is "nginx": write a user such as "101", or "101:101" with its group',
  },
  {
    title: 'a run-as-user annotation that is out of range',
    user: '4294967296',
    message:
      'the annotation fleetreload.dev/run-as-user is "4294967296": write a user such as "101", or "101:101" with its group',
  },
  {
    title: 'a run-as-user annotation for root in a pod with runAsNonRoot',
    spec: 'securityContext: { runAsNonRoot: true }',
    user: '0',
    message:
      'the pod sets runAsNonRoot: true, and the sidecar would have to run as root: change one of the two',
  },
];

for (const { title, spec = '{}', policy = '{}', user, message } of REFUSED) {
  test(`refused: ${title}`, () => {
    const annotations = user === undefined ? {} : { 'fleetreload.dev/run-as-user': user };
    const pod = {
      metadata: { labels: { app: 'web' }, annotations },
      spec: { ...parse(SPEC), ...parse(spec) },
    };
    assert.deepEqual(inject(pod, [aPolicy({ ...parse(POLICY), ...parse(policy) })], OPTIONS), {
      kind: 'refused',
      policy: 'web',
      message,
    });
  });
}

const policy = aPolicy(parse(POLICY));

function injected(spec: PodManifest['spec'] = parse(SPEC)): PodManifest {
  const injection = inject({ metadata: { labels: { app: 'web' } }, spec }, [policy], OPTIONS);
  assert.equal(injection.kind, 'injected');
  return injection.pod;
}

test('refused: a LimitRange allows less memory than the sidecar needs', () => {
  const injectWithin = (max: number) => {
    const status = { stableRevision: 'r', memory: { containerBounds: { memory: { max } } } };
    const pod = { metadata: { labels: { app: 'web' } }, spec: parse(SPEC) };
    return inject(pod, [{ ...policy, status }], OPTIONS);
  };
  assert.match(JSON.stringify(injectWithin(48)), /"refused".*LimitRange.* 48Mi.* 56Mi/);
  assert.equal(injectWithin(56).kind, 'injected');
});

test('not refused: a subPath mount of a filled volume that is added after injection', () => {
  const pod = injected();
  const late = {
    name: 'late',
    volumeMounts: [{ name: 'conf', mountPath: '/a.conf', subPath: 'a.conf' }],
  };
  const again = inject(
    { ...pod, spec: { ...pod.spec, containers: [...pod.spec.containers, late] } },
    [policy],
    OPTIONS,
  );
  assert.equal(again.kind, 'injected');
  const [sidecar] = again.pod.spec.initContainers ?? [];
  assert.match(
    sidecar?.env?.find(({ name }) => name === 'FLEETRELOAD_VOLUMES')?.value ?? '',
    /"alone":\["a\.conf"\]/,
  );
  assert.equal(again.pod.spec.containers.at(-1)?.volumeMounts?.[0]?.subPath, 'alone/a.conf');
});

test('refused: a mount that is added after injection and hides an item of a filled volume', () => {
  const items = [{ key: 'a', path: 'a/b' }];
  const spec = {
    ...parse(SPEC),
    volumes: [{ name: 'conf', configMap: { name: 'web-config', items } }],
  };
  const pod = injected(spec);
  const volumeMounts = [
    { name: 'conf', mountPath: '/c' },
    { name: 'certs', mountPath: '/c/a' },
  ];
  const again = inject(
    {
      ...pod,
      spec: { ...pod.spec, containers: [...pod.spec.containers, { name: 'late', volumeMounts }] },
    },
    [policy],
    OPTIONS,
  );
  assert.equal(again.kind, 'refused');
  assert.match(
    again.message,
    /^the pod mounts something at a inside volume conf, which hides the volume's item a\/b/,
  );
});

test('not refused: a mount inside a volume without items, even if another volume has an item of that name', () => {
  const volumeMounts = [
    { name: 'conf', mountPath: '/c' },
    { name: 'tls', mountPath: '/c/tls.crt' },
  ];
  const volumes = [
    { name: 'conf', configMap: { name: 'web-config' } },
    {
      name: 'tls',
      secret: { secretName: 'web-tls', items: [{ key: 'tls.crt', path: 'tls.crt' }] },
    },
  ];
  injected({ ...parse(SPEC), containers: [{ name: 'nginx', volumeMounts }], volumes });
});

test("not refused: the node's DNS, if the operator is addressed by IP", () => {
  const pod = {
    metadata: { labels: { app: 'web' } },
    spec: { ...parse(SPEC), dnsPolicy: 'Default' },
  };
  assert.equal(inject(pod, [policy], { ...OPTIONS, operator: '10.0.0.1:8443' }).kind, 'injected');
});

test('not refused: an init container of another user, which has ended by the time of a signal', () => {
  const signalsAnyContainer = aPolicy({
    ...parse(POLICY),
    handle: { signal: { process: 'nginx' } },
  });
  const initContainers = [{ name: 'init', securityContext: { runAsUser: 0 } }];
  const pod = { metadata: { labels: { app: 'web' } }, spec: { ...parse(SPEC), initContainers } };
  assert.equal(inject(pod, [signalsAnyContainer], OPTIONS).kind, 'injected');
});
