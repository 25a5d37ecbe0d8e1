import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { listCommands, ReloadClassSpec } from '../../crds/reload-policy.ts';
import { digestCommand } from '../workloads/pod-marks.ts';
import type { PodManifest } from '../workloads/pod-spec.ts';
import { inject } from './testing/inject-all.ts';
import { aPolicy, OPTIONS } from './testing/shapes.ts';

const POLICY = parse(`
sources: [{ configMap: { name: web-config } }]
handle: { fileWatch: {}, check: { container: app, command: [try] } }
gates: { exec: [{ name: a, container: app, command: [try] }, { name: b, container: client, command: [try] }] }
`);
const POD = parse(`
metadata: { name: web, labels: { app: web } }
spec:
  containers:
    - name: app
      lifecycle: { postStart: { exec: { command: [own-hook] } } }
      volumeMounts: [{ name: conf, mountPath: /etc/app }]
    - { name: client }
    - { name: other }
  volumes: [{ name: conf, configMap: { name: web-config } }]
`) as PodManifest;

test('each command has a volume that only its container and the sidecar mount', () => {
  const policy = aPolicy(POLICY);
  const injection = inject(POD, [policy], OPTIONS);
  assert.ok(injection.kind === 'injected');
  const { containers, initContainers = [] } = injection.pod.spec;
  const mounted = [...initContainers, ...containers].map(({ volumeMounts = [] }) =>
    volumeMounts.flatMap(({ name }) => /^fleet-command-(.*)/.exec(name)?.[1] ?? []),
  );
  const [check, a, b] = listCommands(policy.spec).map(digestCommand);
  assert.equal(new Set([check, a, b]).size, 3);
  assert.deepEqual(mounted, [[check, a, b], [check, a], [b], []]);
  assert.equal(containers[0]?.lifecycle?.postStart?.exec?.command?.at(-1), 'own-hook');
});

test('a wrong container is named with its field', () => {
  const pod = { ...POD, spec: { ...POD.spec, containers: POD.spec.containers.slice(0, 1) } };
  const injection = inject(pod, [aPolicy(POLICY)], OPTIONS);
  assert.ok(injection.kind === 'refused');
  assert.match(injection.message, /set gates\.exec\[b\]\.container to one of app$/);
});

test('a class cannot bring a command into the pods of a labelled namespace', () => {
  const { error } = ReloadClassSpec.safeParse({ gates: POLICY.gates });
  assert.match(error?.issues[0]?.message ?? '', /set it in a ReloadPolicy$/);
});
