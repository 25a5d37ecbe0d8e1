/** Tests `kubectl reload undo`, which must do the right thing in every state of a policy. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { ReloadRequest } from '../../crds/reload-request.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { createProgram } from '../program.ts';
import type { Outcome } from '../terminal/outcome.ts';
import {
  anAnswer,
  aPolicy,
  aReload,
  CANDIDATE,
  healthy,
  remembering,
  rolling,
  STABLE,
} from '../testing/objects.ts';

const FAILURE_TIME = '2026-11-02T10:44:00Z';
/** Rollout 7 is an undo that is still in progress. */
const goingBack = {
  ...rolling,
  ...remembering({ startedBy: { kind: 'Undo', by: 'alice', reason: null } }),
};
/** Rollout 6 went from CANDIDATE to STABLE, so CANDIDATE is the revision that undo returns to. */
const succeeded = aReload(6, { revision: STABLE, from: CANDIDATE }, { outcome: 'Succeeded' });

/**
 * Runs `undo web`, and returns its output and the ReloadRequests that it created. The policy has
 * the status `before` until the first request, and `after` from then on.
 */
async function undo(
  flags: string,
  before: ReloadPolicyStatus,
  after = before,
  reloads = [succeeded],
) {
  const writes: string[] = [];
  const kube: Partial<Kube> = {
    get: async <T>(path: string) => {
      if (path.includes('/reloadrequests')) return anAnswer({ refused: null, rollout: 8 }) as T;
      return aPolicy(writes.length > 0 ? after : before) as T;
    },
    list: async <T>(path: string) => ({
      metadata: { resourceVersion: '1' },
      items: (path.endsWith('/reloads') ? reloads : [aPolicy(before)]) as T[],
    }),
    create: async <T>(path: string, body: object) => {
      const { spec } = body as ReloadRequest;
      if (path.endsWith('/reloadrequests'))
        writes.push(spec.action === 'Undo' ? `a request for ${spec.revision}` : spec.action);
      return { metadata: { name: 'web-undo-1' }, status: { userInfo: { username: 'alice' } } } as T;
    },
    close: async () => {},
  };
  const outcomes: Outcome[] = [];
  const open = async () => ({ namespace: 'shop', kube: kube as Kube });
  const args = `undo web ${flags}`.trim().split(' ');
  await createProgram({ open, end: (outcome) => outcomes.push(outcome) }).parseAsync(args, {
    from: 'user',
  });
  return {
    writes,
    output: outcomes.map(({ stdout, stderr }) => stdout + stderr.join('\n')).join(''),
  };
}

test('between rollouts, undo shows how long the waves take and suggests the faster option', async () => {
  const { writes, output } = await undo(`--to ${CANDIDATE}`, healthy, goingBack);
  assert.deepEqual(writes, [`a request for ${CANDIDATE}`]);
  assert.match(
    output,
    /^web-undo-1 was accepted: rollout 8\nIt takes .*If that is too slow: kubectl reload undo web --now$/,
  );
});

test('undo --now skips the waves', async () => {
  const { writes, output } = await undo(`--to ${CANDIDATE} --now`, healthy, goingBack);
  assert.deepEqual(writes, [`a request for ${CANDIDATE}`, 'Promote']);
  assert.match(
    output,
    new RegExp(`^web-7 goes back to ${CANDIDATE.slice(0, 8)} without waiting for waves`),
  );
});

test('during a rollout, undo returns the pods to stable', async () => {
  const { writes, output } = await undo('', rolling);
  assert.deepEqual(writes, ['Abort']);
  assert.match(output, /^web-7 is aborted: its pods are returning to stable/);
});

test('a second undo does not return the pods to the bad revision', async () => {
  assert.deepEqual(await undo('', goingBack), {
    writes: [],
    output: `web-7 is already returning to ${CANDIDATE.slice(0, 8)}. If that is too slow: kubectl reload undo web --now\n`,
  });
  assert.deepEqual((await undo('--now', goingBack)).writes, ['Promote']);
});

test('during and after a rollback, undo reverts the previous good edit only with --to', async () => {
  const { candidateRevision: _, ...rollingBack } = rolling;
  for (const status of [rollingBack, { ...rollingBack, outcome: 'RolledBack' } as const]) {
    const { writes, output } = await undo('--now', status);
    assert.deepEqual(writes, []);
    assert.match(
      output,
      /^web-7 did not succeed, so its revision never became stable: undo changes nothing without --to/,
    );
    assert.deepEqual((await undo(`--to ${CANDIDATE}`, status, goingBack)).writes, [
      `a request for ${CANDIDATE}`,
    ]);
  }
  assert.deepEqual((await undo('', { ...rollingBack, outcome: 'Succeeded' }, goingBack)).writes, [
    `a request for ${CANDIDATE}`,
  ]);
});

test('a second undo does not suggest restoring the undone edit', async () => {
  const undone = {
    revision: CANDIDATE,
    rollout: 5,
    reason: 'Undone',
    message: 'undone by alice',
    failureTime: FAILURE_TIME,
  } as const;
  const { writes, output } = await undo('', {
    ...healthy,
    outcome: 'Succeeded',
    quarantined: [undone],
  });
  assert.deepEqual(writes, []);
  assert.match(output, /^web is already undone: /);
  assert.doesNotMatch(output, /retry/);
});

test('--to takes the short revision that the dashboard shows', async () => {
  const { writes } = await undo(
    `--to ${CANDIDATE.slice(0, 8)}`,
    { ...healthy, revisions: [{ name: CANDIDATE, sources: [] }] },
    goingBack,
  );
  assert.deepEqual(writes, [`a request for ${CANDIDATE}`]);
});

test('a return to the previous revision has no waves to promote, and a second undo does not abort it', async () => {
  for (const kind of ['Undo', 'Rollback'] as const) {
    const withoutWaves = {
      ...rolling,
      ...remembering({ startedBy: { kind, by: 'alice', reason: null }, noWaves: 'GoingBack' }),
    };
    assert.deepEqual(await undo('--now', healthy, withoutWaves), {
      writes: [`a request for ${CANDIDATE}`],
      output: 'web-undo-1 was accepted: rollout 8\n',
    });
    assert.deepEqual(await undo('--now', withoutWaves), {
      writes: [],
      output: `web-7 is already returning to ${CANDIDATE.slice(0, 8)}, without waves\n`,
    });
  }
});

test('undo skips a pin, even one in progress, and uses the previous edit', async () => {
  const pinning = {
    ...rolling,
    candidateRevision: STABLE,
    ...remembering({ startedBy: { kind: 'Pin' } }),
  };
  const pinned = { ...healthy, rollout: 7, outcome: 'Succeeded' } as const;
  const pin = aReload(7, { revision: STABLE }, { outcome: 'Succeeded' });
  const afterFailure = [
    aReload(5, { revision: STABLE, from: CANDIDATE }, { outcome: 'Succeeded' }),
    aReload(6, {}, { outcome: 'RolledBack' }),
  ];
  for (const status of [pinning, pinned]) {
    assert.deepEqual((await undo('', status, goingBack, [succeeded, pin])).writes, [
      `a request for ${CANDIDATE}`,
    ]);
    assert.match(
      (await undo('', status, goingBack, [...afterFailure, pin])).output,
      /^web-6 did not succeed/,
    );
  }
});

test('undo reverts no edit after a release that changed no content', async () => {
  const release = aReload(
    7,
    { revision: STABLE },
    { outcome: 'Succeeded', templates: [{ name: 'web-1' }] },
  );
  const { writes, output } = await undo(
    '',
    { ...healthy, rollout: 7, outcome: 'Succeeded' },
    goingBack,
    [succeeded, release],
  );
  assert.deepEqual(writes, []);
  assert.match(output, /^web-7 changed only a pod template/);
});
