/** Test fixture: a fake context in which whole reconciles run. */

import assert from 'node:assert/strict';
import jsonPatch from 'fast-json-patch';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { KubeError } from '../../../lib/kube/errors.ts';
import type { RevisionContent } from '../../../lib/sources/content.ts';
import { contentOf } from '../../../lib/sources/testing/a-store.ts';
import { Problem } from '../../../lib/text/problem.ts';
import { ALL_RIGHTS, SEES_ALL } from '../../observe/testing/all-rights.ts';
import { WITHOUT_FLEETS } from '../../observe/testing/no-fleets.ts';
import { type Context, createLeaderCache } from '../context.ts';
import { reconcile } from '../reconcile.ts';

export const NOW = Date.parse('2026-02-01T00:00:00Z');
export const [r1, r2] = [contentOf('one'), contentOf('two')];
export const statusEntryOf = (content: RevisionContent) => ({
  name: content.name,
  sources: content.sources.map(({ kind, name, digest }) => ({ kind, name, digest: digest ?? '' })),
});

/**
 * A policy without pods whose sources were reverted. One reconcile starts the rollback, and a
 * second ends it.
 */
export const REVERTED = ReloadPolicy.parse({
  apiVersion: 'fleetreload.dev/v1alpha1',
  kind: 'ReloadPolicy',
  metadata: { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1', generation: 1 },
  spec: {
    sources: [{ configMap: { name: 'web' } }],
    targets: { selector: { matchLabels: { app: 'web' } } },
    handle: { http: { port: 8080, path: '/reload' } },
  },
  status: {
    phase: 'Progressing',
    stableRevision: r1.name,
    candidateRevision: r2.name,
    rollout: 3,
    startTime: '2026-01-31T23:59:00.000Z',
    revisions: [statusEntryOf(r1), statusEntryOf(r2)],
  },
});

const RECORD = {
  metadata: {
    name: 'web-3',
    namespace: 'shop',
    uid: 'u3',
    resourceVersion: '1',
    creationTimestamp: '2026-01-31T23:59:00Z',
  },
  spec: { policy: 'web', rollout: 3, revision: r2.name, reason: 'the sources changed' },
};

type Operation = { readonly op: string; readonly path: string; readonly value: unknown };

/**
 * A leader with one policy, whose sources are at r1. `overrides` replaces fields of the context,
 * and `storeOverrides` replaces methods of its revision store.
 */
export function setUp(
  given: ReloadPolicy = REVERTED,
  overrides: object = {},
  storeOverrides: object = {},
) {
  let policy: ReloadPolicy | undefined = given;
  const raisedEpochs: number[] = [];
  let afterStatusWrite = () => {};
  let areReloadWritesFailing = false;
  const countedOutcomes: string[] = [];
  const events: string[] = [];
  const patch = async (path: string, body: unknown) => {
    if (path.includes('/reloadpolicies/')) return recordStatus(body as readonly Operation[]);
    if (areReloadWritesFailing)
      throw new KubeError('no answer', { status: 503, reason: 'ServiceUnavailable' });
    return undefined;
  };
  const recordStatus = (operations: readonly Operation[]) => {
    const tests = operations.filter(({ op, path }) => op === 'test' && path.startsWith('/status'));
    assert.ok(tests.length > 0, 'the write tests the status');
    for (const { path, value } of tests)
      assert.equal(
        value,
        jsonPatch.getValueByPointer(policy, path) ?? null,
        `${path} is what the API server has`,
      );
    const status = operations.find(({ op }) => op === 'add')?.value as ReloadPolicy['status'];
    const written = { ...given, metadata: { ...given.metadata, resourceVersion: '2' }, status };
    policy = written;
    afterStatusWrite();
    return written;
  };
  const kube = {
    list: async () => ({ items: [] }),
    create: async (_: string, { reason }: { readonly reason: string }) => void events.push(reason),
    patch,
  };
  const context = {
    kube,
    namespace: 'fleet-reload-system',
    rights: ALL_RIGHTS,
    sees: SEES_ALL,
    policies: { get: () => policy && { kind: 'policy', policy }, list: () => [] },
    reloads: { get: () => RECORD, list: () => [RECORD] },
    requests: { list: () => [] },
    pods: { list: () => [] },
    isOff: () => false,
    freezes: { get: () => null },
    nodes: { get: () => undefined, lostAt: () => null, list: () => [] },
    budgets: { list: () => [] },
    limitRanges: { list: () => [] },
    autoscalers: { list: () => [] },
    copyLabels: [],
    webhookToken: 'token',
    backupLabelsOf: () => null,
    templatesOf: () => [],
    slots: { offer() {}, limit() {}, fence() {} },
    gates: {
      keep() {},
      async keepBaseline() {},
      measured: () => null,
      warnOfServers: () => [],
      findLogLine: () => 'Missing',
    },
    webhook: { port: 9443, state: () => 'reached', isAnswering: async () => true },
    checks: { verdictOn: () => ({ kind: 'passed' }), hasFailed: () => false },
    link: { report: () => undefined, assign() {}, withdraw() {}, tellSeen: () => false },
    sources: {
      read: async () => ({
        kind: 'present',
        revision: r1,
        observed: [],
        changedBy: null,
        editedAt: new Map(),
      }),
    },
    revisions: {
      load: async (_: string, [ref]: readonly { readonly digest: string }[]) =>
        [r1, r2].find((it) => it.sources[0]?.digest === ref?.digest) ?? new Problem('it is gone'),
      keyFingerprint: () => '01234567',
      loadStable: async () => null,
      store: async () => null,
      isStableWritten: () => true,
      writeStable: async () => null,
      ...storeOverrides,
    },
    cache: createLeaderCache(() => NOW),
    receiversFor: () => [],
    traces: { add() {} },
    publishCa: async () => null,
    metrics: {
      setPolicy() {},
      acknowledged() {},
      rolledOut: (_: string, name: string, outcome: string) =>
        void countedOutcomes.push(`${name} ${outcome}`),
    },
    log: { debug() {}, info() {}, warn() {}, error() {} },
    now: () => NOW,
    scales: { workloadFor: async () => null },
    isLabelled: () => true,
    isAnalysisPending: () => false,
    ...WITHOUT_FLEETS,
    bindingClassIn: () => null,
    deliveryIn: () => undefined,
    refusals: { completed: async (workload: unknown) => workload },
    lead: {
      transitions: () => 1,
      since: NOW - 600_000,
      isLeading: () => true,
      hasCaughtUp: () => false,
      raiseAbove: async (seen: number) => void raisedEpochs.push(seen),
    },
    ...overrides,
  };
  return {
    context: context as unknown as Context,
    countedOutcomes,
    events,
    raisedEpochs,
    status: () => policy?.status,
    reconcileOnce: (hooks: { readonly afterStatusWrite?: () => void } = {}) => {
      afterStatusWrite = hooks.afterStatusWrite ?? (() => {});
      return reconcile('shop/web', context as unknown as Context);
    },
    failReloadWrites: (yes: boolean) => (areReloadWritesFailing = yes),
    deletePolicy: () => (policy = undefined),
  };
}
