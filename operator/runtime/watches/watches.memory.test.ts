/**
 * Measures the memory that a cached object takes if a tenant fills every field. Several lengths of
 * text are tried, because many short strings can cost more than a few long ones.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stripReload } from '../../../lib/policy/policy-reloads.ts';
import { stripBudget } from '../../../lib/workloads/namespace-limits.ts';
import { type Pod, stripPod } from '../../../lib/workloads/pods.ts';
import { stripTemplate } from '../../../lib/workloads/templates.ts';
import { stripWorkload } from '../../../lib/workloads/workloads.ts';
import { heldBytes } from '../../../test/support/held-bytes.ts';
import { stripRequest } from '../../observe/policies/actions-and-requests.ts';

const OBJECTS = 20;
/** A character that takes two bytes. */
const WIDE = '€';

const many = <T>(count: number, make: (n: number) => T): T[] =>
  Array.from({ length: count }, (_, n) => make(n));

/** Returns the `n`th text of a list. Texts differ between objects, so that V8 cannot share them. */
type Text = (n: number) => string;

const TEXTS: readonly (readonly [string, (object: number) => Text])[] = [
  ['very short texts', (object) => (n) => (object * 7 + n + 370).toString(36)],
  ['numbers', (object) => (n) => `${object + n * 40}`],
  ['texts of 20 characters', (object) => (n) => `${object}-${n}`.padEnd(20, 'x')],
  ['texts of 20 wide characters', (object) => (n) => `${object}-${n}`.padEnd(20, WIDE)],
  ['texts of 250 wide characters', (object) => (n) => `${object}-${n}`.padEnd(250, WIDE)],
];

const KINDS: readonly (readonly [kind: string, maxKb: number, keep: (text: Text) => object])[] = [
  ['pending pod', 90, (text) => stripPod(parsed(aPod(text)))],
  [
    'pod whose containers have restarted a hundred times',
    300,
    (text) => stripPod(parsed({ ...aPod(text), status: aStatus(text) }), afterRestarts(text)),
  ],
  ['Deployment', 10, (text) => stripWorkload('Deployment', parsed(aWorkload(text)))],
  ['ReplicaSet', 30, (text) => stripTemplate(parsed(aWorkload(text)))],
  ['PodDisruptionBudget', 60, (text) => stripBudget(parsed(aBudget(text)))],
  ['Reload', 100, (text) => stripReload(parsed(aReload(text)))],
  ['ReloadRequest', 100, (text) => stripRequest(parsed(aRequest(text)))],
];

for (const [kind, maxKb, keep] of KINDS)
  test(`a ${kind} takes at most ${maxKb} KB of memory, whatever a tenant writes into it`, (t) => {
    for (const [what, textOf] of TEXTS) {
      const kb = kbOfEach((object) => keep(textOf(object)));
      t.diagnostic(`${what}: ${kb} KB`);
      assert.ok(kb <= maxKb, `with ${what} it takes ${kb} KB`);
    }
  });

function kbOfEach(keep: (object: number) => object): number {
  // The first objects also pay for compiled code.
  many(3, (n) => keep(OBJECTS + n));
  const before = heldBytes();
  const kept = many(OBJECTS, keep);
  return Math.round((heldBytes() - before) / kept.length / 1_000);
}

/** Returns the object as a watch would deliver it, parsed from JSON. */
function parsed(object: object): never {
  return JSON.parse(JSON.stringify(object)) as never;
}

/** The API server accepts only ASCII in labels and container names. */
function asName(text: string, length: number): string {
  return text.replaceAll(WIDE, 'x').slice(0, length);
}

function labelsOf(text: Text, count = 2_000): object {
  return Object.fromEntries(
    many(count, (n) => [
      asName(text(n), 317),
      asName(text(n + count), text(n).length < 20 ? 0 : 63),
    ]),
  );
}

function metadataOf(text: Text): object {
  const long = (n: number, length: number) => text(n).padEnd(length, text(n).at(-1));
  const marks = ['left-out', 'unpinnable'].map((mark, n) => [
    `fleetreload.dev/${mark}`,
    long(n, 8_192),
  ]);
  return {
    name: asName(long(0, 253), 253),
    namespace: 'shop',
    uid: text(0),
    resourceVersion: '1',
    labels: labelsOf(text),
    annotations: Object.fromEntries(marks),
    ownerReferences: [
      {
        controller: true,
        apiVersion: long(1, 253),
        kind: long(2, 253),
        name: long(3, 253),
        uid: long(4, 253),
      },
    ],
  };
}

function aPod(text: Text): object {
  const nameOf = (prefix: string, n: number) => asName(`${prefix}${text(n)}`.padEnd(63, 'x'), 63);
  const env = many(1_000, (n) => ({
    valueFrom: { secretKeyRef: { name: text(n), key: 'a', optional: true } },
  }));
  return {
    metadata: metadataOf(text),
    spec: {
      initContainers: [
        ...many(100, (n) => ({
          name: nameOf('fleet-reload-for-', n),
          volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
        })),
        ...many(100, (n) => ({ name: nameOf('', n), restartPolicy: 'Always' })),
      ],
      containers: [{ name: 'app', env }],
    },
  };
}

/** Only the kubelet writes a status, so a tenant would have to run all these containers. */
function aStatus(text: Text): object {
  const state = { running: { startedAt: '2026-01-01T00:00:00Z' } };
  const statusOf = (n: number) => ({
    name: asName(`${n}-${text(n)}`.padEnd(63, 'x'), 63),
    ready: true,
    containerID: `containerd://${asName(text(n).padEnd(64, '0'), 64)}`,
    user: { linux: { uid: n + 1, gid: n + 1 } },
    state,
  });
  return { containerStatuses: many(100, statusOf) };
}

/**
 * The previously cached version of the pod, in which each container has restarted a hundred times.
 */
function afterRestarts(text: Text): Pod {
  const pod = stripPod(parsed({ metadata: {}, status: aStatus(text) }));
  return {
    ...pod,
    containers: pod.containers.map((it) => ({ ...it, starts: many(101, (n) => 1e12 + n) })),
  };
}

function aWorkload(text: Text): object {
  return {
    metadata: metadataOf(text),
    spec: { template: { metadata: { labels: labelsOf(text) }, spec: {} } },
  };
}

function aBudget(text: Text): object {
  return { metadata: metadataOf(text), spec: { selector: { matchLabels: labelsOf(text, 100) } } };
}

function aReload(text: Text): object {
  const sourcesFrom = (first: number) =>
    many(64, (n) => ({ kind: 'Secret', name: text(first + n) }));
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'Reload',
    metadata: metadataOf(text),
    spec: {
      policy: 'web',
      rollout: 1,
      revision: '0123456789abcdef',
      reason: text(0),
      sources: sourcesFrom(0),
      fromSources: sourcesFrom(64),
    },
  };
}

function aRequest(text: Text): object {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadRequest',
    metadata: metadataOf(text),
    spec: { policy: 'web', action: 'Pause', rollout: 1, by: text(0) },
  };
}
