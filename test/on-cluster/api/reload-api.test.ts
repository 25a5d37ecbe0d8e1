/**
 * Validation of Reloads and ReloadRequests on a real API server.
 *
 * `alike` normalizes the wording of an error, which differs between Kubernetes versions.
 */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Reload } from '../../../crds/reload.ts';
import { ReloadRequest } from '../../../crds/reload-request.ts';
import { anApiUser, eventually } from '../../support/api-user.ts';
import { renderAdmissionPolicies } from '../../support/definitions.ts';
import { requestManifest } from '../../support/requests.ts';

const { run, kubectl, create, patch, columns, alike, leave, namespace } = await anApiUser();
/** The operator's account. */
const OPERATOR = `system:serviceaccount:${namespace}-system:${namespace}-system-fleet-reload`;
const DRY_RUN = ['create', '--dry-run=server', '-f', '-'];
after(leave);

test('a Reload is a record: its status can be written, what it records cannot be changed', async () => {
  const spec = {
    policy: 'checkout',
    revision: '3f2a9c01d2e4b6a8',
    rollout: 7,
    from: '0000000000000001',
    fromSources: [{ kind: 'ConfigMap', name: 'checkout-config', digest: '0000000000000001' }],
    sources: [
      { kind: 'ConfigMap', name: 'checkout-config', digest: '3f2a9c01d2e4b6a8' },
      { kind: 'Secret', name: 'checkout-tls' },
    ],
    summary: 'ConfigMap checkout-config, app.conf',
    changedBy: 'kubectl-client-side-apply',
    reason: 'the sources changed',
  };
  const created = await createRecord('checkout-7', spec);
  assert.deepEqual(Reload.parse(created).spec, spec);
  const status = {
    outcome: 'RolledBack',
    message: 'wave 0: pod-1 refused',
    startTime: '2026-11-24T22:41:07.123Z',
    completionTime: '2026-11-24T22:41:09.000Z',
    waves: [{ upTo: '1', pods: 1, openTime: '2026-11-24T22:41:07.123Z', approvedBy: 'alice' }],
    podCounts: { assigned: 1, applied: 0, refused: 1 },
    actions: [
      { action: 'Approve', wave: 1, by: 'alice', time: '2026-11-24T22:41:07.123Z' },
      {
        action: 'Pause',
        by: 'field manager kubectl-patch',
        reason: 'lunch',
        time: '2026-11-24T22:41:08.123Z',
        refused: 'the rollout has ended: RolledBack',
      },
    ],
  };
  const written = await patch('rl', 'checkout-7', { status }, '--subresource=status');
  assert.deepEqual(written.status, status);
  assert.deepEqual(Reload.parse(written).status, status);

  const others: Readonly<Record<string, unknown>> = {
    policy: 'other',
    revision: '0000000000000002',
    rollout: 8,
    from: null,
    fromSources: [],
    sources: null,
    summary: 'Secret other',
    changedBy: 'me',
    reason: 'another',
  };
  for (const [field, value] of Object.entries(others)) {
    const { stderr } = await merge('checkout-7', { [field]: value });
    assert.ok(stderr.includes('spec is immutable'), `${field}: ${stderr}`);
  }
});

const UNDO = { action: 'Undo', revision: '3f2a9c01d2e4b6a8', reason: 'it is slow' };
const APPROVE = { action: 'Approve', rollout: 3, wave: 2 };
const PROMOTE = { action: 'Promote', rollout: 3 };
const RETRY = { action: 'Retry', rollout: 3, reason: 'mended' };
const PAUSE = { action: 'Pause', rollout: 3 };
const REQUESTS = [UNDO, APPROVE, PROMOTE, RETRY, PAUSE, { action: 'Abort', rollout: 3 }];

test('a request is stored as it was written, and cannot be changed', async () => {
  for (const fields of REQUESTS) {
    const { metadata, spec } = ReloadRequest.parse(
      await create(JSON.stringify(requestManifest(fields))),
    );
    assert.deepEqual(spec, { policy: 'web', ...fields });
    const { stderr } = await run([
      'patch',
      'rlr',
      metadata.name,
      '--type=merge',
      '-p',
      '{"spec":{"by":"bob"}}',
    ]);
    assert.match(stderr, /spec is immutable/);
  }
});

test('an invalid request is refused, and the error names the field:', async (t) => {
  for (const [fields, error] of [
    [{ ...APPROVE, wave: undefined }, 'wave is required for Approve'],
    [{ ...APPROVE, wave: 0 }, 'spec.wave in body should be greater than or equal to 1'],
    [{ ...PROMOTE, wave: 17 }, 'spec.wave in body should be less than or equal to 16'],
    [{ ...PAUSE, wave: 1 }, 'wave can only be set for Approve and Promote'],
    [{ ...RETRY, reason: undefined }, 'reason is required for Retry and Undo'],
    [{ ...RETRY, reason: '' }, 'spec.reason in body should be at least 1 chars long'],
    [{ ...RETRY, revision: UNDO.revision }, 'revision can only be set for Undo'],
    [{ ...UNDO, revision: undefined }, 'revision is required for Undo'],
    [{ ...UNDO, rollout: 3 }, 'rollout must be omitted for Undo'],
    [{ ...PROMOTE, rollout: undefined }, 'is required for all other actions'],
    [
      { ...PAUSE, reason: 'x'.repeat(181) },
      'spec.reason: Too long: may not be more than 180 bytes',
    ],
    [{ ...PAUSE, by: 'x'.repeat(254) }, 'spec.by: Too long: may not be more than 253 bytes'],
  ] as const)
    await t.test(error, async () => {
      const stderr = await tryRequest(fields);
      assert.ok(alike(stderr).includes(alike(error)), stderr);
    });
});

test('a Reload must be named after its rollout', async () => {
  for (const name of ['web-8', 'web-09', 'other-9', 'web']) {
    const { stderr } = await run(DRY_RUN, reload(name, rollout('web', 9)));
    assert.match(stderr, /metadata\.name: .*the name must be <policy>-<rollout>/);
  }
});

test('users can act only in their own name:', async (t) => {
  const rules = await renderAdmissionPolicies(`${namespace}-system`, namespace);
  await kubectl(['apply', '-f', '-'], rules);
  t.after(() => kubectl(['delete', '-f', '-'], rules));
  const refused = /denied request: spec\.by must be your own username \(alice\) or be omitted/;
  // New admission policies take a moment to become active.
  await eventually(async () =>
    assert.match(await tryRequest({ ...UNDO, by: 'bob' }, as('alice')), refused),
  );
  for (const fields of REQUESTS)
    await t.test(`${fields.action} takes the user's own name or none`, async () => {
      assert.match(await tryRequest({ ...fields, by: 'bob' }, as('alice')), refused);
      assert.equal(await tryRequest({ ...fields, by: 'alice' }, as('alice')), '');
      assert.equal(await tryRequest(fields, as('alice')), '');
    });
  await t.test(
    "only the operator may create a rollout's record, and even a cluster admin may not",
    async () => {
      const forged = reload('web-500', rollout('web', 500));
      const { stderr } = await run([...DRY_RUN, ...as('alice')], forged);
      assert.match(stderr, /denied request: only the operator can create a Reload/);
      await kubectl([...DRY_RUN, ...as(OPERATOR)], forged);
    },
  );
  await t.test('a role can grant approve without promote', async () => {
    const role = {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'Role',
      metadata: { name: 'approve-only' },
      rules: [
        { apiGroups: ['fleetreload.dev'], resources: ['reloadrequests'], verbs: ['create'] },
        { apiGroups: ['fleetreload.dev'], resources: ['reloads'], verbs: ['approve'] },
      ],
    };
    await create(JSON.stringify(role));
    await kubectl(['create', 'rolebinding', 'carol', '--role=approve-only', '--user=carol']);
    await eventually(async () => assert.equal(await tryRequest(APPROVE, ['--as=carol']), ''));
    assert.match(await tryRequest(PROMOTE, ['--as=carol']), /you need the verb promote/);
  });
});

test('a Reload with an invalid revision name is refused', async () => {
  const { stderr } = await run(
    ['create', '-f', '-'],
    reload('bad-1', { ...rollout('bad', 1), revision: 'latest' }),
  );
  assert.equal(
    alike(stderr.trimEnd()),
    alike(
      'The Reload "bad-1" is invalid: spec.revision: Invalid value: "latest": revision must be a revision name of 16 hex digits',
    ),
  );
});

test('kubectl get shows how a rollout ended, and why it was begun', async () => {
  await createRecord('shown-1', { ...rollout('shown', 1), revision: '000000000000000b' });
  await patch('rl', 'shown-1', { status: { outcome: 'Succeeded' } }, '--subresource=status');
  const [reloadHead, reloadRow] = await columns('rl', 'shown-1');
  assert.deepEqual(reloadHead, ['NAME', 'POLICY', 'REVISION', 'OUTCOME', 'AGE']);
  assert.deepEqual(reloadRow?.slice(0, -1), ['shown-1', 'shown', '000000000000000b', 'Succeeded']);
  assert.deepEqual(
    (await columns('rl', 'shown-1', '-o', 'wide')).map((row) => row.slice(0, -1)),
    [
      ['NAME', 'POLICY', 'REVISION', 'OUTCOME', 'REASON'],
      ['shown-1', 'shown', '000000000000000b', 'Succeeded', 'the sources changed'],
    ],
  );
});

function reload(name: string, spec: unknown): string {
  return JSON.stringify({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'Reload',
    metadata: { name },
    spec,
  });
}

/** Creates a rollout's Reload as the operator, the only account that may do so. */
function createRecord(name: string, spec: unknown) {
  return create(reload(name, spec), ...as(OPERATOR));
}

/** The spec of the operator's own Reload. */
function rollout(policyName: string, n: number) {
  return {
    policy: policyName,
    revision: '3f2a9c01d2e4b6a8',
    rollout: n,
    sources: [],
    reason: 'the sources changed',
  };
}

/** Impersonates a user who bypasses RBAC, so that only admission can refuse. */
function as(user: string): readonly string[] {
  return ['--as', user, '--as-group', 'system:masters'];
}

/** Applies a merge patch to the Reload's spec. */
function merge(name: string, change: unknown) {
  return run(['patch', 'reload', name, '--type', 'merge', '-p', JSON.stringify({ spec: change })]);
}

/** Returns the API server's error for this request, or '' if it would be created. */
async function tryRequest(fields: object, flags: readonly string[] = []): Promise<string> {
  return (await run([...DRY_RUN, ...flags], JSON.stringify(requestManifest(fields)))).stderr;
}
