import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aMember } from '../testing/fleet-members.ts';
import { rolling } from '../testing/objects.ts';
import { createChangeActions } from './change-actions.ts';
import { apiWith } from './testing/api.ts';

const address = 'change/id:1a2b3c4d';

function awaitingApproval(namespace: string) {
  const reasons = [{ reason: 'AwaitingApproval', wave: 3, waves: 3 }];
  return aMember(namespace, { state: 'Running' }, { ...rolling, reasons });
}

/** The user confirms the plan for staging. `joining` gets the change before the click. */
async function press(verb: string, joining: readonly string[], why = '') {
  const reloadpolicies = [awaitingApproval('staging')];
  const api = apiWith({ reloadpolicies, reloads: [], pods: [] });
  const { plan, act } = createChangeActions(api.kube);
  const { digest, lines } = await plan(new URLSearchParams({ verb, address }));
  reloadpolicies.push(...joining.map(awaitingApproval));
  const outcome = await act({ verb, address, digest, why });
  return { lines, outcome, asked: api.writes.map(([path]) => path.split('/').at(-2)) };
}

test('an approval reaches the policies that the dialog has listed', async () => {
  const { lines, asked } = await press('approve', []);
  assert.deepEqual([lines, asked], [['approve wave 3: staging/web'], ['staging']]);
});

test('an approval does nothing if it would now reach more than the dialog has listed', async () => {
  const { outcome, asked } = await press('approve', ['shop']);
  assert.deepEqual([outcome.exitCode, asked], [1, []]);
});

test('an abort also reaches a namespace that has begun since the dialog opened', async () => {
  assert.deepEqual((await press('abort', ['shop'])).asked, ['staging', 'shop']);
});

test('an undo needs a reason', async () => {
  assert.deepEqual((await press('undo', [], ' ')).asked, []);
  assert.deepEqual((await press('undo', [], 'wrong day')).asked, ['staging']);
});
