/** The rules are those of containerd's CRI plugin, and of its default AppArmor profile. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inject } from './testing/inject-all.ts';
import { aPolicy, OPTIONS } from './testing/shapes.ts';

const SIGNAL = { signal: { container: 'web', process: 'web' } };
const HTTP = { http: { port: 80, path: '/reload' } };
const UNCONFINED = { appArmorProfile: { type: 'Unconfined' } };
const DEFAULT = { appArmorProfile: { type: 'RuntimeDefault' } };
const CUSTOM = { appArmorProfile: { type: 'Localhost', localhostProfile: 'web' } };
const LEVEL = { seLinuxOptions: { level: 's0:c1,c2' } };
const PRIVILEGED = { privileged: true };

/** `web` mounts the config, and `helper` does not. `annotation` is web's AppArmor annotation. */
type Setup = {
  readonly pod?: object;
  readonly web?: object;
  readonly helper?: object;
  readonly annotation?: string;
  readonly handle?: object;
};

function confine({ pod, web = {}, helper = {}, annotation, handle = SIGNAL }: Setup) {
  const metadata = {
    labels: { app: 'web' },
    ...(annotation && {
      annotations: { 'container.apparmor.security.beta.kubernetes.io/web': annotation },
    }),
  };
  const spec = {
    securityContext: { runAsUser: 101, ...pod },
    containers: [
      { name: 'helper', securityContext: helper },
      { name: 'web', securityContext: web, volumeMounts: [{ name: 'conf', mountPath: '/conf' }] },
    ],
    volumes: [{ name: 'conf', configMap: { name: 'web-config' } }],
  };
  const policy = aPolicy({ sources: [{ configMap: { name: 'web-config' } }], handle });
  const injection = inject({ metadata, spec }, [policy], OPTIONS);
  if (injection.kind !== 'injected') return injection.message;
  const context = injection.pod.spec.initContainers?.[0]?.securityContext ?? {};
  assert.equal(context.privileged, undefined);
  const { appArmorProfile, seLinuxOptions } = context;
  return { ...(appArmorProfile && { appArmorProfile }), ...(seLinuxOptions && { seLinuxOptions }) };
}

for (const [title, setup, expected] of [
  ['is unconfined to signal a privileged app', { web: PRIVILEGED }, UNCONFINED],
  ['is unconfined to signal an unconfined app', { web: UNCONFINED }, UNCONFINED],
  ['reads the annotation, too', { annotation: 'unconfined' }, UNCONFINED],
  [
    "overrides the pod's default for a privileged app",
    { pod: DEFAULT, web: PRIVILEGED },
    UNCONFINED,
  ],
  ['stays confined without a signal', { web: PRIVILEGED, handle: HTTP }, {}],
  ['stays confined beside a privileged helper', { helper: PRIVILEGED }, {}],
  ['inherits the custom profile of the pod', { pod: CUSTOM, web: PRIVILEGED }, {}],
  ['needs no profile to call a custom one by http', { web: CUSTOM, handle: HTTP }, {}],
  ['inherits no profile, and reaches a custom one', { pod: UNCONFINED, web: CUSTOM }, {}],
  ["takes the SELinux level of the files' reader", { web: LEVEL, handle: HTTP }, LEVEL],
  ['ignores the level of another container', { helper: LEVEL }, {}],
  ['ignores empty SELinux options, as charts write them', { web: { seLinuxOptions: {} } }, {}],
] as const)
  test(`the sidecar ${title}`, () => assert.deepEqual(confine(setup), expected));

for (const [title, setup] of [
  ['a custom profile', { web: CUSTOM }],
  ['a custom profile by annotation', { annotation: 'localhost/web' }],
  ['the default profile in a pod with a custom one', { pod: CUSTOM, web: DEFAULT }],
] as const)
  test(`refused: a signal to a container with ${title}`, () =>
    assert.match(JSON.stringify(confine(setup)), /another AppArmor profile than the pod/));
