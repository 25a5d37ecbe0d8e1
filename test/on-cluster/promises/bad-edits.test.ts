/**
 * Bad edits of one ConfigMap with four nginx pods. Reloads are counted in nginx's own log.
 *
 * `counts(await testApp.waitForReloads(…))` lists the new reloads in ascending order, so
 * `[0, 0, 0, 2]` means that one of four apps reloaded twice.
 */

import assert from 'node:assert/strict';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { badPage, nginxKind, page, releasePoison, slowPoison } from '../../support/nginx-kind.ts';
import { assertLastedAtLeast } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import { counts, each } from '../../support/test-app.ts';
import { HANG_MS } from '../../support/until.ts';

const WAVES = [
  { upTo: 1, bake: '1s' },
  { upTo: '50%', bake: '1s' },
  { upTo: '100%', bake: '1s' },
];
const story = storiesOf(nginxKind({ replicas: 4, waves: WAVES, maxUnavailable: '50%' }));

story(
  'a bad edit reaches one pod, is refused with the observed nginx behavior, and is rolled back',
  async (testApp) => {
    const before = testApp.reloadCounts();
    const served = new Set<string>();
    const rollout = (testApp.status().rollout ?? 0) + 1;
    await testApp.edit(badPage('v3'));
    await testApp.until('the bad edit is rolled back', async () => {
      for (const version of Object.values(await testApp.serving(HANG_MS))) served.add(version);
      return testApp.status().rollout === rollout && testApp.status().outcome !== undefined;
    });
    const reload = await testApp.ended(rollout);
    // The canary: once for the candidate, and once for the way back.
    assert.deepEqual(counts(await testApp.waitForReloads(before, 2)), [0, 0, 0, 2]);
    assert.deepEqual([...served], ['v1']);
    assert.equal(reload.status?.outcome, 'RolledBack');
    assert.match(
      reload.status?.message ?? '',
      /^web-\S+ refused \S+: nginx master \d+ kept its workers [\d, ]+ for (3|[0-2](\.\d+)?)s after SIGHUP; back on \S+; kubectl logs -n \S+ web-\S+ -c nginx may say why/,
    );
    assertLastedAtLeast(reload, 3_000);
    assert.deepEqual(
      testApp.status().conditions?.map(({ type, status }) => `${type}=${status}`),
      ['Ready=False', 'Reconciling=False', 'Stalled=True', 'Protected=True'],
    );
  },
);

story(
  'bad content stays refused through a sync, gets one new canary after a revert, and then has to wait',
  async (testApp) => {
    const sync = async (content: ReturnType<typeof page>, phase: string) => {
      const version = await testApp.edit(content, { 'example.com/commit': `${Math.random()}` });
      await testApp.until(
        `the edit is seen, and the policy is ${phase}`,
        (status) =>
          status.observedSources?.[0]?.resourceVersion === version && status.phase === phase,
      );
    };
    assert.equal((await testApp.rollOut(badPage('v3'))).status?.outcome, 'RolledBack');
    const afterFirst = await testApp.waitForReloads({}, 2);
    const { rollout = 0 } = testApp.status();
    await sync(badPage('v3'), 'Degraded');
    await sync(page('v1'), 'Healthy');
    await testApp.assertNoReloadsSince(afterFirst);
    assert.equal(testApp.status().rollout, rollout);

    assert.equal((await testApp.rollOut(badPage('v3'))).status?.outcome, 'RolledBack');
    const afterRepeat = await testApp.waitForReloads({}, 4);
    await sync(page('v1'), 'Healthy');
    await sync(badPage('v3'), 'Degraded');
    await testApp.assertNoReloadsSince(afterRepeat);
    assert.equal(testApp.status().rollout, rollout + 1);
    assert.ok(testApp.status().reasons?.some(({ reason }) => reason === 'RepeatWaits'));
  },
);

story(
  'a config that nginx accepts but that fails during the bake reaches only the canary',
  async (testApp) => {
    const before = testApp.reloadCounts();
    const rollout = (testApp.status().rollout ?? 0) + 1;
    await testApp.patchAndWait({
      handle: { timeout: HANG_TIMEOUT },
      waves: [{ upTo: 1, bake: '1h' }, { upTo: '100%' }],
    });
    await testApp.edit(slowPoison('v4'));
    await testApp.until(
      'the canary bakes',
      (status) => status.rollout === rollout && status.bakeStartTime !== undefined,
    );
    // A freeze must not block the rollback.
    await kubectl([
      'annotate',
      'namespace',
      testApp.namespace,
      'fleetreload.dev/freeze=we look into it',
    ]);
    testApp.pods().forEach(releasePoison);
    const reload = await testApp.ended(rollout);
    assert.equal(reload.status?.outcome, 'RolledBack');
    assert.match(
      reload.status?.message ?? '',
      /^web-\S+ failed its readiness probe after the reload \(GET \/healthz answered 503\)$/,
    );
    const subject = `rollout ${rollout} (ConfigMap web-config, default.conf): `;
    const isExplained = ({ message = '' }: { readonly message?: string | undefined }) =>
      message.startsWith(subject) && message.includes(`${reload.status?.message}`);
    const cause = `Why: ${reload.status?.message}. Changed: ConfigMap web-config, default.conf.`;
    await testApp.until('the status names the change and the probe', ({ message = '' }) =>
      message.includes(cause),
    );
    await testApp.until('so does an Event', async () => (await testApp.events()).some(isExplained));
    for (const { message } of await testApp.events()) assert.doesNotMatch(message, / [0-9a-f]{16}/);
    assert.deepEqual(counts(await testApp.waitForReloads(before, 2)), [0, 0, 0, 2]);
    await testApp.serves('v1');
  },
);

story(
  'a freeze holds the fix and the policy says why, until the freeze is lifted',
  async (testApp) => {
    assert.equal((await testApp.rollOut(badPage('v4'))).status?.outcome, 'RolledBack');
    const before = await testApp.waitForReloads({}, 2);
    // The operator may see the edit before the freeze. A closed window holds the edit until then.
    const inHalfAYear = ((new Date().getUTCMonth() + 6) % 12) + 1;
    const windows = [{ cron: `0 0 1 ${inHalfAYear} *`, duration: '1h' }];
    await testApp.patchAndWait({ handle: { timeout: HANG_TIMEOUT }, windows });
    await kubectl([
      'annotate',
      'namespace',
      testApp.namespace,
      'fleetreload.dev/freeze=we look into it',
    ]);
    const rollout = (testApp.status().rollout ?? 0) + 1;
    await testApp.edit(page('v5'));
    const isFrozen = () => {
      const { phase, message } = testApp.status();
      return phase === 'Paused' && /is frozen: we look into it/.test(message ?? '');
    };
    await testApp.until('it waits', isFrozen);
    await testApp.patchAndWait({ windows: null });
    assert.ok(isFrozen(), 'the freeze alone holds the edit');
    await testApp.assertNoReloadsSince(before);
    await kubectl(['annotate', 'namespace', testApp.namespace, 'fleetreload.dev/freeze-']);
    const reload = await testApp.ended(rollout);
    assert.equal(reload.status?.outcome, 'Succeeded');
    assert.deepEqual(await testApp.waitForReloads(before, 4), each(before, 1));
    await testApp.serves('v5');
  },
);
