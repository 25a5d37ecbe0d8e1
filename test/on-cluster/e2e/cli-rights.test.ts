/**
 * Runs `kubectl reload` as users with limited permissions. Each title is the key of a section in
 * cli-rights.golden.txt.
 */

import assert from 'node:assert/strict';
import { nginxKind, page } from '../../support/nginx-kind.ts';
import { plugin } from '../../support/plugin.ts';
import { createUser } from '../../support/plugin-user.ts';
import { storiesOf, story } from '../../support/story.ts';
import { makeAnew, type TestApp } from '../../support/test-app.ts';
import { type Transcript, transcript } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';

const GOLDEN = 'test/on-cluster/e2e/cli-rights.golden.txt';
const WAVES = [
  { upTo: 1, bake: '1h', approval: 'Required' },
  { upTo: '100%', bake: '1h' },
];

const withTwoPods = storiesOf(nginxKind({ replicas: 2, waves: WAVES, maxUnavailable: 2 }));

/** Runs `kubectl reload ARGS` as one user, and returns the exit code. */
type User = (args: string) => Promise<number | null>;

/**
 * Creates a ServiceAccount with an optional role. Returns a function that runs a command as that
 * account and records it.
 */
async function user(
  output: Transcript,
  namespace: string,
  name: string,
  role?: string,
): Promise<User> {
  const kubeconfig = await createUser(namespace, name, role);
  return async (args) => {
    const words = [...args.matchAll(/'([^']*)'|(\S+)/g)].map(
      ([, quoted, word = '']) => quoted ?? word,
    );
    const ended = await plugin(words, { kubeconfig });
    output.add(`kubectl reload ${args}`, ended);
    return ended.status;
  };
}

async function editUntilApprovalIsNeeded(testApp: TestApp, content: string): Promise<string> {
  const rollout = (testApp.status().rollout ?? 0) + 1;
  await testApp.edit(content);
  await testApp.until(
    'it waits for approval',
    (it) => it.rollout === rollout && /is waiting for approval/.test(it.message ?? ''),
  );
  await until('its Reload is there', async () => (await testApp.reload(rollout)) !== null);
  return testApp.status().candidateRevision ?? '';
}

withTwoPods(
  'who may only view sees how everything stands, and says no verb',
  async (testApp, t) => {
    const { namespace } = testApp;
    const output = transcript(GOLDEN, namespace);
    await editUntilApprovalIsNeeded(testApp, page('v2'));
    const viewer = await user(output, namespace, 'viewer', 'view');
    assert.deepEqual(
      [await viewer('get'), await viewer('get web'), await viewer('history web')],
      [0, 0, 0],
    );
    assert.equal(await viewer('plan web'), 0);
    assert.equal(await viewer(`doctor ${testApp.pods()[0]?.metadata.name}`), 0);
    const verbs = [
      'approve web',
      'pause web',
      'promote web',
      'abort web',
      "undo web --to 0123456789abcdef --reason 'no'",
      `freeze ${namespace}`,
      `unfreeze ${namespace}`,
    ];
    for (const verb of verbs) assert.equal(await viewer(verb), 1, verb);
    output.matches(t.name);
  },
);

withTwoPods(
  'who approves says every verb to a rollout, and freezes nothing',
  async (testApp, t) => {
    const { namespace } = testApp;
    const output = transcript(GOLDEN, namespace);
    await editUntilApprovalIsNeeded(testApp, page('v2'));
    const approver = await user(output, namespace, 'approver', 'fleet-reload-approver');
    assert.equal(await approver('get web'), 0);
    assert.equal(await approver('plan web'), 1);
    assert.equal(await approver("pause web --reason 'we look'"), 0);
    assert.equal(await approver('resume web'), 0);
    assert.equal(await approver("approve web --reason 'it looks good'"), 0);
    await testApp.until(
      'the canary bakes',
      ({ wave, bakeStartTime }) => wave === 1 && bakeStartTime !== undefined,
    );
    assert.equal(await approver('promote web'), 0);
    assert.equal(await approver("abort web --reason 'wrong day'"), 0);
    const { quarantined } = await testApp.until(
      'it is aborted',
      ({ outcome }) => outcome === 'Aborted',
    );
    assert.equal(
      await approver(`retry ${quarantined?.at(-1)?.revision} --reason 'the right day'`),
      0,
    );
    assert.equal(await approver(`freeze ${namespace}`), 1);
    output.matches(t.name);
  },
);

story('who may do nothing is told so in a sentence', async ({ namespace, t }) => {
  const output = transcript(GOLDEN, namespace);
  await makeAnew(namespace);
  const nobody = await user(output, namespace, 'nobody');
  for (const command of [
    'get',
    'get -A',
    'get web',
    'history web',
    'plan web',
    'wait web --timeout=1s',
    'approve web',
    'freeze shop',
  ])
    assert.equal(await nobody(command), 1, command);
  assert.equal(await nobody('doctor'), 0);
  output.matches(t.name);
});
