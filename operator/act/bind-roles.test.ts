import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ALL_RIGHTS, SEES_ALL } from '../observe/testing/all-rights.ts';
import { aPolicy } from '../report/history/testing/a-shop.ts';
import { createRoleBinder } from './bind-roles.ts';

const COPY = { metadata: { name: 'db-1111111111111111', uid: 'u' } };

/**
 * Runs the binder until its first log line. The namespace has just got the label, or just lost it.
 */
async function bind(t: TestContext, isLabelled: boolean, pods: readonly object[] = []) {
  const labels: object[] = [];
  const removed: string[] = [];
  const line = Promise.withResolvers<object>();
  const context = {
    kube: {
      get: async () => COPY,
      list: async (path: string) => ({
        metadata: {},
        items: path.endsWith('/secrets') ? [COPY] : [],
      }),
      create: async (_: string, body: { metadata: { labels: object } }) =>
        labels.push(body.metadata.labels),
      remove: async (path: string) => removed.push(path.split('/').at(-1) ?? ''),
    },
    rights: { ...ALL_RIGHTS, role: { name: 'protected', account: 'operator' } },
    sees: SEES_ALL,
    policies: { list: () => [{ kind: 'policy', policy: aPolicy({}) }] },
    pods: { list: () => pods },
    revisions: { isKept: () => true },
    lead: { isLeading: () => true },
    log: { info: line.resolve, warn: line.reject },
  };
  const bindings = {
    get: () => (isLabelled ? undefined : { namespace: 'shop', uid: 'u', grantsRole: true }),
    shouldBeBound: () => isLabelled,
    namespaces: () => ['shop'],
  };
  const copyLabels = ['team=shop', 'tier', 'owner-'];
  const withLabels = { ...context, copyLabels } as unknown as Parameters<
    typeof createRoleBinder
  >[1];
  const queue = createRoleBinder(bindings, withLabels);
  t.after(() => queue.stop());
  return { logged: await line.promise, labels, removed };
}

test('a RoleBinding gets the labels that copyLabels adds', async (t) => {
  const { labels } = await bind(t, true);
  assert.deepEqual(labels, [{ 'app.kubernetes.io/managed-by': 'fleet-reload', team: 'shop' }]);
});

test('unused Secret copies are deleted before the RoleBinding, even if a policy remains', async (t) => {
  const { removed } = await bind(t, false);
  assert.deepEqual(removed, [COPY.metadata.name, 'protected']);
});

test('the log names the pod for which a RoleBinding stays', async (t) => {
  const { logged, removed } = await bind(t, false, [{ name: 'web-1', managed: true }]);
  assert.deepEqual([logged, removed], [{ namespace: 'shop', waitsFor: 'pod/web-1' }, []]);
});
