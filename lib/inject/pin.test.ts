/**
 * Tests pinning, which points a pod's references to a source at the immutable copy
 * `<source>-<digest>`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { pinPod } from './pin.ts';

const web = { kind: 'ConfigMap', name: 'web', digest: 'aaaaaaaaaaaaaaaa' } as const;
const login = { kind: 'Secret', name: 'login', digest: 'bbbbbbbbbbbbbbbb' } as const;
/** A source that does not exist. An optional reference to it is pinned to a digest of zeros. */
const absent = { kind: 'ConfigMap', name: 'extra' } as const;
const revision = { revision: 'cccccccccccccccc', sources: [web, login, absent], slot: 'p-1' };

const POD = `
metadata: { labels: { app: web } }
spec:
  initContainers:
    - { name: render, envFrom: [{ secretRef: { name: login, optional: true }, prefix: A_ }] }
  containers:
    - name: app
      env:
        - { name: LEVEL, valueFrom: { configMapKeyRef: { name: web, key: level } } }
        - { name: TOKEN, valueFrom: { secretKeyRef: { name: login, key: token } } }
        - { name: OTHER, valueFrom: { configMapKeyRef: { name: other, key: level } } }
        - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
      envFrom: [{ configMapRef: { name: web } }]
      volumeMounts: [{ name: web, mountPath: /etc/app.conf, subPath: app.conf }]
  volumes:
    - { name: web, configMap: { name: web, defaultMode: 256, items: [{ key: a, path: app.conf }] } }
    - { name: login, secret: { secretName: login } }
    - name: all
      projected: { sources: [{ configMap: { name: web } }, { secret: { name: login } }, { serviceAccountToken: { path: token } }] }
    - { name: extra, configMap: { name: extra, optional: true } }
    - { name: other, configMap: { name: other } }
`;

const PINNED = POD.replaceAll('name: web, key', 'name: web-aaaaaaaaaaaaaaaa, key')
  .replaceAll('{ name: web }', '{ name: web-aaaaaaaaaaaaaaaa }')
  .replaceAll('{ name: web, defaultMode', '{ name: web-aaaaaaaaaaaaaaaa, defaultMode')
  .replaceAll('{ name: login, optional', '{ name: login-bbbbbbbbbbbbbbbb, optional')
  .replaceAll('{ name: login, key', '{ name: login-bbbbbbbbbbbbbbbb, key')
  .replaceAll('{ name: login }', '{ name: login-bbbbbbbbbbbbbbbb }')
  .replaceAll('secretName: login', 'secretName: login-bbbbbbbbbbbbbbbb')
  .replaceAll('{ name: extra, optional', '{ name: extra-0000000000000000, optional');

test('every kind of reference to a source is rewritten to its copy, and nothing else changes', () => {
  const { spec, metadata } = pinPod(parse(POD), revision) ?? {};
  assert.deepEqual(spec, parse(PINNED).spec);
  assert.deepEqual(metadata, {
    labels: { app: 'web' },
    annotations: {
      'fleetreload.dev/pinned-secrets': 'login',
      'fleetreload.dev/revision': 'cccccccccccccccc',
      'fleetreload.dev/slot': 'p-1',
    },
  });
});

test('a copy of a pinned pod is pinned anew', () => {
  const next = { ...revision, sources: [{ ...web, digest: 'dddddddddddddddd' }, login, absent] };
  const copy = pinPod(parse(POD), revision);
  assert.ok(copy);
  assert.deepEqual(pinPod(copy, next), pinPod(parse(POD), next));
});

test('a required source that does not exist yet is not pinned', () => {
  const pod = parse(POD.replace('{ name: extra, optional: true }', '{ name: extra }'));
  assert.match(JSON.stringify(pinPod(pod, revision)), /"configMap":{"name":"extra"}/);
});

test('a pod that refers to no source is left alone', () =>
  assert.equal(pinPod(parse(POD), { ...revision, sources: [{ ...web, name: 'nobody' }] }), null));
