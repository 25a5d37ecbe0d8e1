/** Runs whole reconciles with the requests that our actions for Argo CD create. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ReloadRequest } from '../../crds/reload-request.ts';
import { readAnswer } from '../../lib/policy/request-answer.ts';
import { REVERTED } from './testing/a-leader.ts';
import { createApp } from './testing/an-app.ts';

const ACTIONS = new URL('../../charts/argo-cd/fleetreload.dev/Reload/actions/', import.meta.url);

test('a pause in Argo CD outlasts a retry there, until the person resumes', async () => {
  const app = createApp({ policyFields: { onFailure: 'Pause' } });
  const click = serveActions(app);
  await app.edit(1, 20);
  // The canary fails its probe for a while, and the rollout waits for a decision.
  const { list } = app.context.pods;
  const unready = { readySince: undefined, unreadySince: app.context.now() };
  const withFailure = () =>
    list().map((pod) => (pod.name === 'web-4' ? { ...pod, ...unready } : pod));
  Object.assign(app.context.pods, { list: withFailure });
  await app.run(60);
  assert.equal(app.status()?.phase, 'Degraded');
  Object.assign(app.context.pods, { list });

  await click('pause');
  await click('retry');
  await app.run(900);
  assert.deepEqual([app.status()?.rollout, app.status()?.phase], [2, 'Paused']);
  assert.match(app.status()?.message ?? '', /paused by .*: paused in Argo CD/);
  assert.equal(app.seen.created, 4, 'only the canary has the edit');

  await click('resume');
  await app.run(900);
  assert.deepEqual([app.status()?.phase, app.seen.created], ['Healthy', 6]);
});

/** Returns a function that creates an action's request, and checks that the operator accepts it. */
function serveActions({ context, run, status }: ReturnType<typeof createApp>) {
  const requests: ReloadRequest[] = [];
  const { patch } = context.kube;
  Object.assign(context, { requests: { list: () => requests } });
  Object.assign(context.kube, {
    list: async (path: string) => {
      if (path.endsWith('/reloadrequests')) return { items: requests.slice(-1) };
      return { items: path.endsWith('/reloadpolicies') ? [{ ...REVERTED, status: status() }] : [] };
    },
    patch: async (path: string, body: ReloadRequest) =>
      path.includes('/reloadrequests/')
        ? Object.assign(requests.at(-1) ?? {}, { status: body.status })
        : patch(path, body, 'merge'),
  });
  return async (name: string) => {
    // No Lua runs here. test/on-cluster/e2e/gitops.test.ts runs the scripts themselves.
    const script = readFileSync(new URL(`${name}/action.lua`, ACTIONS), 'utf8');
    const [, action, reason] = /request\("(\w+)"(?:, "(.*)")?/.exec(script) ?? [];
    const request = ReloadRequest.parse({
      apiVersion: REVERTED.apiVersion,
      kind: 'ReloadRequest',
      metadata: { name, namespace: 'shop', uid: name, resourceVersion: '1', generation: 1 },
      spec: { policy: 'web', rollout: status()?.rollout, action, reason },
    });
    requests.push(request);
    await run(5);
    assert.equal(readAnswer(request)?.refused, null, name);
  };
}
