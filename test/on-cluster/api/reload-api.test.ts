/** Validation of Reloads on a real API server: rollout records, actions, requests, and the `by` fields. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { parse } from 'yaml';
import { Reload } from '../../../crds/reload.ts';
import { anApiUser, eventually } from '../../support/api-user.ts';
import { renderAdmissionPolicies } from '../../support/definitions.ts';

const { run, kubectl, create, patch, columns, alike, leave, namespace } = await anApiUser();
/** The operator's account. It may write actions in other users' names. */
const OPERATOR = `system:serviceaccount:${namespace}-system:${namespace}-system-fleet-reload`;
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
    changedBy: 'kubectl-client-side-apply',
    reason: 'the sources changed',
    by: 'alice',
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
      { action: 'approve', wave: 1, by: 'alice', time: '2026-11-24T22:41:07.123Z' },
      {
        action: 'pause',
        by: 'field manager kubectl-patch',
        reason: 'lunch',
        time: '2026-11-24T22:41:08.123Z',
        refused: 'the rollout has ended: RolledBack',
      },
    ],
    answer: {
      refused: 'nothing that failed in rollout 7 is in quarantine',
      reason: 'mended',
      time: '2026-11-24T22:41:10.000Z',
    },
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
    changedBy: 'me',
    reason: 'another',
    by: null,
  };
  for (const [field, value] of Object.entries(others)) {
    const { stderr } = await merge('checkout-7', { [field]: value });
    const sentence = `spec: Invalid value: spec.${field} is a record and does not change: make a new Reload`;
    assert.ok(alike(stderr).includes(sentence), `${field}: ${stderr}`);
  }
});

test("actions on a rollout's Reload can be set and removed with merge patches", async () => {
  await createRecord('web-3', rollout('web', 3));
  const spec = async (change: unknown) => {
    const { stderr, code } = await merge('web-3', change);
    assert.equal(code, 0, stderr);
    const { abort, pause, promote, approve, retry } = parse(
      await kubectl(['get', 'rl', 'web-3', '-o', 'json']),
    ).spec;
    return { abort, pause, promote, approve, retry };
  };
  const none = {
    abort: undefined,
    pause: undefined,
    promote: undefined,
    approve: undefined,
    retry: undefined,
  };
  assert.deepEqual(await spec({ approve: { wave: 2 } }), { ...none, approve: { wave: 2 } });
  assert.deepEqual(await spec({ approve: { wave: 3, reason: 'looks good' } }), {
    ...none,
    approve: { wave: 3, reason: 'looks good' },
  });
  assert.deepEqual(await spec({ approve: null, pause: {} }), { ...none, pause: {} });
  assert.deepEqual(await spec({ pause: null, promote: {} }), { ...none, promote: {} });
  assert.deepEqual(await spec({ promote: { wave: 16 } }), { ...none, promote: { wave: 16 } });
  assert.deepEqual(await spec({ promote: null, abort: { reason: 'too late at night' } }), {
    ...none,
    abort: { reason: 'too late at night' },
  });
  assert.deepEqual(
    Reload.parse(parse(await kubectl(['get', 'rl', 'web-3', '-o', 'json']))).spec.abort,
    { reason: 'too late at night' },
  );
});

test('an invalid action is refused, and the error names the field:', async (t) => {
  await createRecord('web-4', rollout('web', 4));
  for (const [verb, says] of [
    [{ approve: {} }, 'spec.approve.wave: Required value'],
    [
      { approve: { wave: 0 } },
      'spec.approve.wave: Invalid value: 0: spec.approve.wave in body should be greater than or equal to 1',
    ],
    [
      { promote: { wave: 17 } },
      'spec.promote.wave: Invalid value: 17: spec.promote.wave in body should be less than or equal to 16',
    ],
    [{ retry: {} }, 'spec.retry.reason: Required value'],
    [
      { retry: { reason: '' } },
      'spec.retry.reason: Invalid value: "": spec.retry.reason in body should be at least 1 chars long',
    ],
    [
      { abort: { reason: 'x'.repeat(181) } },
      'spec.abort.reason: Too long: may not be more than 180 bytes',
    ],
    [{ pause: { by: 'x'.repeat(254) } }, 'spec.pause.by: Too long: may not be more than 253 bytes'],
  ] as const) {
    await t.test(JSON.stringify(verb).slice(0, 40), async () => {
      const { stderr } = await merge('web-4', verb);
      assert.ok(alike(stderr).includes(alike(says)), stderr);
    });
  }
});

test('retry is the only action allowed after a rollout has ended', async () => {
  await createRecord('web-5', { ...rollout('web', 5), pause: {} });
  await patch('rl', 'web-5', { status: { outcome: 'RolledBack' } }, '--subresource=status');
  for (const verb of [
    { abort: {} },
    { pause: null },
    { promote: {} },
    { approve: { wave: 1 } },
    { abort: {}, retry: { reason: 'mended' } },
  ]) {
    const { stderr } = await merge('web-5', verb);
    assert.equal(
      alike(stderr.trimEnd()),
      alike(
        'The Reload "web-5" is invalid: spec: Invalid value: the rollout has ended: of it only retry can still be said',
      ),
    );
  }
  const retried = await patch('rl', 'web-5', { spec: { retry: { reason: 'mended' } } });
  assert.deepEqual(retried.spec.retry, { reason: 'mended' });
  const answered = await patch(
    'rl',
    'web-5',
    { status: { answer: { rollout: 6, time: '2026-11-24T22:41:10.000Z' } } },
    '--subresource=status',
  );
  assert.equal(answered.status.answer.rollout, 6);
});

test("a rollout's Reload is named after it, and a request is not:", async (t) => {
  const request = { policy: 'web', revision: '3f2a9c01d2e4b6a8', reason: 'the new one is slow' };
  const operators =
    "metadata.name: Invalid value: a Reload with spec.rollout is the operator's, and its name is <policy>-<rollout>";
  const users =
    "metadata.name: Invalid value: <policy>-<n> are the operator's names: use generateName, such as web-undo-";
  const said =
    'spec: Invalid value: abort, pause, promote, approve and retry are said to the Reload of a rollout, <policy>-<n>, and not to a request';
  for (const [title, name, spec, says] of [
    ['another number', 'web-8', rollout('web', 9), operators],
    ['a number with a zero in front', 'web-09', rollout('web', 9), operators],
    ['another policy', 'other-9', rollout('web', 9), operators],
    ['the name of the policy alone', 'web', rollout('web', 9), operators],
    ["a request with a rollout's name", 'web-9', request, users],
    ['a request with a number', 'web-007', request, users],
    ['a request that pauses', 'web-undo', { ...request, pause: {} }, said],
    ['a request that retries', 'web-undo', { ...request, retry: { reason: 'mended' } }, said],
  ] as const) {
    await t.test(title, async () => {
      const { stderr } = await run(['create', '--dry-run=server', '-f', '-'], reload(name, spec));
      assert.equal(alike(stderr.trimEnd()), alike(`The Reload "${name}" is invalid: ${says}`));
    });
  }
  for (const name of ['web-undo', 'web-9x', 'web-1-2', 'web']) {
    await t.test(`a request may be named ${name}`, async () => {
      await kubectl(['create', '--dry-run=server', '-f', '-'], reload(name, request));
    });
  }
  const { metadata, spec } = await create(
    JSON.stringify({ ...JSON.parse(reload('', request)), metadata: { generateName: 'web-undo-' } }),
  );
  assert.match(metadata.name, /^web-undo-[a-z0-9]{5}$/);
  assert.deepEqual(spec, request);
});

test('users can act only in their own name:', async (t) => {
  const rules = await renderAdmissionPolicies(`${namespace}-system`, namespace);
  await kubectl(['apply', '-f', '-'], rules);
  t.after(() => kubectl(['delete', '-f', '-'], rules));
  const refused = (field: string, user: string) =>
    new RegExp(
      `denied request: ${field} must be your own user name, ${user}, or be left out [(]a merge patch keeps the one that is there: use --type json[)]\\n$`,
    );
  const lie = reload('web-undo', {
    policy: 'web',
    revision: '3f2a9c01d2e4b6a8',
    reason: 'for bob',
    by: 'bob',
  });
  // New admission policies take a moment to become active.
  await eventually(async () =>
    assert.match(
      (await run(['create', '--dry-run=server', '-f', '-', ...as('alice')], lie)).stderr,
      refused('spec.by', 'alice'),
    ),
  );
  await createRecord('web-6', rollout('web', 6));
  const say = (user: string, change: unknown) =>
    run([
      'patch',
      'rl',
      'web-6',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: change }),
      ...as(user),
    ]);
  const accepted = async (user: string, change: unknown) =>
    assert.deepEqual(await say(user, change).then(({ stderr }) => stderr), '');

  for (const [verb, value] of Object.entries({
    abort: {},
    pause: {},
    promote: { wave: 2 },
    approve: { wave: 2 },
    retry: { reason: 'mended' },
  })) {
    await t.test(`${verb} in another's name is refused`, async () =>
      assert.match(
        (await say('alice', { [verb]: { ...value, by: 'bob' } })).stderr,
        refused(`spec.${verb}.by`, 'alice'),
      ),
    );
  }
  await t.test('a user may give their own name or omit it', async () => {
    await accepted('alice', { approve: { wave: 2, by: 'alice' } });
    await accepted('bob', { promote: { wave: 1 } });
  });
  await t.test("a user may add an action next to another user's action", () =>
    accepted('bob', { pause: { by: 'bob' } }),
  );
  await t.test("a user may not change an action and keep another user's name on it", async () =>
    assert.match(
      (await say('bob', { approve: { wave: 3 } })).stderr,
      refused('spec.approve.by', 'bob'),
    ),
  );
  await t.test(
    "a user may remove another user's action, or replace it in their own name",
    async () => {
      await accepted('alice', { pause: null });
      await accepted('bob', { approve: { wave: 3, by: 'bob' } });
    },
  );
  await t.test(
    "only the operator may create a rollout's record, and even a cluster admin may not",
    async () => {
      const forged = reload('web-500', rollout('web', 500));
      const { stderr } = await run(
        ['create', '--dry-run=server', '-f', '-', ...as('alice')],
        forged,
      );
      assert.match(
        stderr,
        /denied request: spec\.rollout is the operator's: a Reload that you make is a request and has none\. Restore a backup/,
      );
      await kubectl(['create', '--dry-run=server', '-f', '-', ...as(OPERATOR)], forged);
    },
  );
  await t.test("the operator may recreate a Reload with other users' actions", async () => {
    await kubectl(
      ['create', '--dry-run=server', '-f', '-', ...as(OPERATOR)],
      reload('web-7', { ...rollout('web', 7), pause: { by: 'alice' } }),
    );
  });
});

test('a Reload with an invalid revision name is refused', async () => {
  const { stderr } = await run(
    ['create', '-f', '-'],
    reload('bad', { policy: 'checkout', revision: 'latest', sources: [], reason: '' }),
  );
  assert.equal(
    alike(stderr.trimEnd()),
    alike(
      'The Reload "bad" is invalid: spec.revision: Invalid value: "latest": revision must be a revision\'s name: 16 hex digits',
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
