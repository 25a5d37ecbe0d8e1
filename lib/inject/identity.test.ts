/**
 * To signal an app, the sidecar must run as the same user and share its process namespace. The
 * webhook cannot see a user that is set only in the image, so `usersOf` learns it from running
 * pods.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { PodManifest } from '../workloads/pod-spec.ts';
import { type RawPod, stripPod } from '../workloads/pods.ts';
import { checkProcessSharing, usersOf } from './identity.ts';
import { inject } from './testing/inject-all.ts';
import { aPolicy, OPTIONS } from './testing/shapes.ts';

const POLICY = aPolicy({
  sources: [{ configMap: { name: 'web' } }],
  handle: { signal: { container: 'nginx', process: 'nginx' } },
});
const SPEC = {
  securityContext: { runAsNonRoot: true },
  containers: [{ name: 'nginx', volumeMounts: [{ name: 'conf', mountPath: '/conf' }] }],
  volumes: [{ name: 'conf', configMap: { name: 'web' } }],
};

/** A pod of this Deployment. */
const podOf = (deployment: string, status?: object) => ({
  metadata: {
    name: `${deployment}-abc-1`,
    namespace: 'shop',
    labels: { app: 'web', 'pod-template-hash': 'abc' },
    ownerReferences: [{ kind: 'ReplicaSet', name: `${deployment}-abc`, controller: true }],
  },
  spec: SPEC,
  ...(status && { status }),
});
const runningAs = (uid: number) => ({
  containerStatuses: [{ name: 'nginx', ready: true, user: { linux: { uid, gid: 102 } } }],
});

for (const [what, running, user] of [
  [
    'a pod of the same owner runs as 101',
    podOf('web', runningAs(101)),
    { runAsUser: 101, runAsGroup: 102 },
  ],
  [
    'the runtime does not report users',
    podOf('web', { containerStatuses: [{ name: 'nginx', ready: true }] }),
    null,
  ],
  ['a pod of another owner runs as 101', podOf('other', runningAs(101)), null],
] as const)
  test(`a user that is set only in the image ${user ? 'is learned from running pods' : 'must be declared'} if ${what}`, () => {
    const users = usersOf(POLICY, [stripPod(running as unknown as RawPod)]);
    const injection = inject(podOf('web'), [{ ...POLICY, status: { memory: { users } } }], OPTIONS);
    if (user === null) return assert.equal(injection.kind, 'refused');
    assert.equal(injection.kind, 'injected');
    const { runAsUser, runAsGroup } = injection.pod.spec.initContainers?.[0]?.securityContext ?? {};
    assert.deepEqual({ runAsUser, runAsGroup }, user);
  });

for (const [what, reported, outcome] of [
  ['user 101', [101], /^user 101$/],
  ['user 1000', [1000], /^containers log and nginx run as different users/],
  ['a user that no pod has reported', [], /^container nginx has no runAsUser/],
] as const)
  test(`one container declares user 101, and the image of another has ${what}`, () => {
    const policy = aPolicy({
      sources: [{ configMap: { name: 'web' } }],
      handle: { signal: { process: 'nginx' } },
    });
    const running = reported.map((uid) =>
      stripPod(podOf('web', runningAs(uid)) as unknown as RawPod),
    );
    const containers = [{ name: 'log', securityContext: { runAsUser: 101 } }, ...SPEC.containers];
    const pod = { ...podOf('web'), spec: { ...SPEC, containers } };
    const injection = inject(
      pod,
      [{ ...policy, status: { memory: { users: usersOf(policy, running) } } }],
      OPTIONS,
    );
    const user =
      injection.kind === 'injected' &&
      injection.pod.spec.initContainers?.[0]?.securityContext?.runAsUser;
    assert.match(injection.kind === 'injected' ? `user ${user}` : injection.message, outcome);
  });

const SIGNAL = 'signal: { process: nginx }';

// In a shared process namespace, containers with the same user can read each other's Secrets. A pod
// in which that could happen must opt in.
for (const [title, pod, handle, mayShare] of [
  ['one container', 'spec: { containers: [{ name: nginx }] }', SIGNAL, true],
  [
    'two containers with a Secret and unknown users',
    'spec: { containers: [{ name: nginx, envFrom: [{ secretRef: { name: login } }] }, { name: log }] }',
    SIGNAL,
    false,
  ],
  [
    'two containers without a Secret',
    'spec: { containers: [{ name: nginx }, { name: log }] }',
    SIGNAL,
    true,
  ],
  [
    'two containers and a mounted Secret',
    'spec: { volumes: [{ name: tls, secret: { secretName: tls } }], containers: [{ name: nginx, volumeMounts: [{ name: tls, mountPath: /tls }] }, { name: log }] }',
    SIGNAL,
    false,
  ],
  [
    'two containers with a Secret and the same user',
    'spec: { securityContext: { runAsUser: 101 }, containers: [{ name: nginx, envFrom: [{ secretRef: { name: login } }] }, { name: log }] }',
    SIGNAL,
    false,
  ],
  [
    'two containers with different users',
    'spec: { securityContext: { runAsUser: 101 }, containers: [{ name: nginx }, { name: log, securityContext: { runAsUser: 102 } }] }',
    SIGNAL,
    true,
  ],
  [
    'an app and a mesh proxy that declares its user',
    'spec: { containers: [{ name: app }, { name: mesh, securityContext: { runAsUser: 1337 } }] }',
    SIGNAL,
    true,
  ],
  [
    'a Secret and a native sidecar',
    'spec: { containers: [{ name: nginx, envFrom: [{ secretRef: { name: login } }] }], initContainers: [{ name: mesh, restartPolicy: Always }] }',
    SIGNAL,
    false,
  ],
  [
    'one container and an init container',
    'spec: { containers: [{ name: nginx }], initContainers: [{ name: init }] }',
    SIGNAL,
    true,
  ],
  [
    'two containers that already share processes',
    'spec: { shareProcessNamespace: true, containers: [{ name: nginx, envFrom: [{ secretRef: { name: login } }] }, { name: log }] }',
    SIGNAL,
    true,
  ],
  [
    'two containers and the share-processes annotation',
    'metadata: { annotations: { fleetreload.dev/share-processes: "true" } }\nspec: { containers: [{ name: nginx, envFrom: [{ secretRef: { name: login } }] }, { name: log }] }',
    SIGNAL,
    true,
  ],
  [
    'two containers and an HTTP handle',
    'spec: { containers: [{ name: nginx, envFrom: [{ secretRef: { name: login } }] }, { name: log }] }',
    'http: { port: 80, path: / }',
    true,
  ],
] as const)
  test(`a pod with ${title} ${mayShare ? 'gets' : 'must opt in to get'} the sidecar`, () => {
    const message = checkProcessSharing(
      parse(pod) as PodManifest,
      parse(handle) as ReloadPolicy['spec']['handle'],
    );
    assert.equal(message === null, mayShare, message ?? '');
  });

for (const [volume, securityContext, user, why] of [
  [{}, {}, undefined, 'everybody may read the files'],
  [{}, { runAsUser: 0 }, 65532, 'it would inherit root'],
  [{ defaultMode: 0o640 }, {}, 0, 'others may not read the files'],
  [{ defaultMode: 0o744 }, {}, 0, 'only the owner may run the files'],
  [{ items: [{ key: 'a', path: 'a', mode: 0o400 }] }, {}, 0, 'one item is private'],
] as const)
  test(`beside root and without a signal, the sidecar's user is ${user ?? 'unset'}: ${why}`, () => {
    const policy = aPolicy({ sources: POLICY.spec.sources, handle: { fileWatch: {} } });
    const volumes = [{ name: 'conf', configMap: { name: 'web', ...volume } }];
    const pod = { ...podOf('web'), spec: { ...SPEC, securityContext, volumes } };
    const injection = inject(pod, [policy], OPTIONS);
    assert.equal(injection.kind, 'injected');
    assert.equal(injection.pod.spec.initContainers?.[0]?.securityContext?.runAsUser, user);
  });

test("an app that may run as root gets the sidecar beside a reloader that may not, as in Fluent Bit's chart", () => {
  const policy = aPolicy({ sources: POLICY.spec.sources, handle: { fileWatch: {} } });
  const [app] = SPEC.containers;
  const securityContext = { runAsNonRoot: true, runAsUser: 65532 };
  const containers = [app, { ...app, name: 'reloader', securityContext }];
  const pod = { ...podOf('web'), spec: { volumes: SPEC.volumes, containers } };
  const injection = inject(pod as PodManifest, [policy], OPTIONS);
  assert.equal(injection.kind, 'injected');
  assert.equal(injection.pod.spec.initContainers?.[0]?.securityContext?.runAsNonRoot, true);
});
