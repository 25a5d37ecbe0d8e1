/**
 * Bad edits of one ConfigMap with four nginx pods. Reloads are counted in nginx's own log.
 *
 * `counts(await fleet.waitForReloads(…))` lists the new reloads in ascending order, so
 * `[0, 0, 0, 2]` means that one of four apps reloaded twice.
 */

import assert from 'node:assert/strict';
import { counts, each } from '../../support/fleet.ts';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { badPage, nginxFleet, page, releasePoison, slowPoison } from '../../support/nginx-fleet.ts';
import { assertLastedAtLeast } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import { HANG_MS } from '../../support/until.ts';

const WAVES = [
  { upTo: 1, bake: '1s' },
  { upTo: '50%', bake: '1s' },
  { upTo: '100%', bake: '1s' },
];
const story = storiesOf(nginxFleet({ replicas: 4, waves: WAVES, maxUnavailable: '50%' }));

story(
  'a bad edit reaches one pod, is refused with the observed nginx behavior, and is rolled back',
  async (fleet) => {
    const before = fleet.reloadCounts();
    const served = new Set<string>();
    const rollout = (fleet.status().rollout ?? 0) + 1;
    await fleet.edit(badPage('v3'));
    await fleet.until('the bad edit is rolled back', async () => {
      for (const version of Object.values(await fleet.serving(HANG_MS))) served.add(version);
      return fleet.status().rollout === rollout && fleet.status().outcome !== undefined;
    });
    const reload = await fleet.ended(rollout);
    // The canary: once for the candidate, and once for the way back.
    assert.deepEqual(counts(await fleet.waitForReloads(before, 2)), [0, 0, 0, 2]);
    assert.deepEqual([...served], ['v1']);
    assert.equal(reload.status?.outcome, 'RolledBack');
    assert.match(
      reload.status?.message ?? '',
      /^web-\S+ refused \S+: nginx master \d+ kept its workers [\d, ]+ for (3|[0-2](\.\d+)?)s after SIGHUP; back on \S+; kubectl logs -n \S+ web-\S+ -c nginx may say why/,
    );
    assertLastedAtLeast(reload, 3_000);
    assert.deepEqual(
      fleet.status().conditions?.map(({ type, status }) => `${type}=${status}`),
      ['Ready=False', 'Reconciling=False', 'Stalled=True', 'Protected=True'],
    );
  },
);

story(
  'bad content stays refused through a sync, gets one new canary after a revert, and then has to wait',
  async (fleet) => {
    const sync = async (content: ReturnType<typeof page>, phase: string) => {
      const version = await fleet.edit(content, { 'example.com/commit': `${Math.random()}` });
      await fleet.until(
        `the edit is seen, and the policy is ${phase}`,
        (status) =>
          status.observedSources?.[0]?.resourceVersion === version && status.phase === phase,
      );
    };
    assert.equal((await fleet.rollOut(badPage('v3'))).status?.outcome, 'RolledBack');
    const afterFirst = await fleet.waitForReloads({}, 2);
    const { rollout = 0 } = fleet.status();
    await sync(badPage('v3'), 'Degraded');
    await sync(page('v1'), 'Healthy');
    await fleet.assertNoReloadsSince(afterFirst);
    assert.equal(fleet.status().rollout, rollout);

    assert.equal((await fleet.rollOut(badPage('v3'))).status?.outcome, 'RolledBack');
    const afterRepeat = await fleet.waitForReloads({}, 4);
    await sync(page('v1'), 'Healthy');
    await sync(badPage('v3'), 'Degraded');
    await fleet.assertNoReloadsSince(afterRepeat);
    assert.equal(fleet.status().rollout, rollout + 1);
    assert.ok(fleet.status().reasons?.some(({ reason }) => reason === 'RepeatWaits'));
  },
);

story(
  'a config that nginx accepts but that fails during the bake reaches only the canary',
  async (fleet) => {
    const before = fleet.reloadCounts();
    const rollout = (fleet.status().rollout ?? 0) + 1;
    await fleet.patchAndWait({
      handle: { timeout: HANG_TIMEOUT },
      waves: [{ upTo: 1, bake: '1h' }, { upTo: '100%' }],
    });
    await fleet.edit(slowPoison('v4'));
    await fleet.until(
      'the canary bakes',
      (status) => status.rollout === rollout && status.bakeStartTime !== undefined,
    );
    // A freeze must not block the rollback.
    await kubectl([
      'annotate',
      'namespace',
      fleet.namespace,
      'fleetreload.dev/freeze=we look into it',
    ]);
    fleet.pods().forEach(releasePoison);
    const reload = await fleet.ended(rollout);
    assert.equal(reload.status?.outcome, 'RolledBack');
    assert.match(
      reload.status?.message ?? '',
      /^web-\S+ failed its readiness probe after the reload \(GET \/healthz answered 503\)$/,
    );
    const subject = `rollout ${rollout} (ConfigMap web-config, default.conf): `;
    const isExplained = ({ message = '' }: { readonly message?: string | undefined }) =>
      message.startsWith(subject) && message.includes(`${reload.status?.message}`);
    await fleet.until('the status names the change and the probe', isExplained);
    await fleet.until('so does an Event', async () => (await fleet.events()).some(isExplained));
    for (const { message } of await fleet.events()) assert.doesNotMatch(message, / [0-9a-f]{16}/);
    assert.deepEqual(counts(await fleet.waitForReloads(before, 2)), [0, 0, 0, 2]);
    await fleet.serves('v1');
  },
);

story(
  'a freeze holds the fix and the policy says why, until the freeze is lifted',
  async (fleet) => {
    assert.equal((await fleet.rollOut(badPage('v4'))).status?.outcome, 'RolledBack');
    const before = await fleet.waitForReloads({}, 2);
    // The operator may see the edit before the freeze. A closed window holds the edit until then.
    const inHalfAYear = ((new Date().getUTCMonth() + 6) % 12) + 1;
    const windows = [{ cron: `0 0 1 ${inHalfAYear} *`, duration: '1h' }];
    await fleet.patchAndWait({ handle: { timeout: HANG_TIMEOUT }, windows });
    await kubectl([
      'annotate',
      'namespace',
      fleet.namespace,
      'fleetreload.dev/freeze=we look into it',
    ]);
    const rollout = (fleet.status().rollout ?? 0) + 1;
    await fleet.edit(page('v5'));
    const isFrozen = () => {
      const { phase, message } = fleet.status();
      return phase === 'Paused' && /is frozen: we look into it/.test(message ?? '');
    };
    await fleet.until('it waits', isFrozen);
    await fleet.patchAndWait({ windows: null });
    assert.ok(isFrozen(), 'the freeze alone holds the edit');
    await fleet.assertNoReloadsSince(before);
    await kubectl(['annotate', 'namespace', fleet.namespace, 'fleetreload.dev/freeze-']);
    const reload = await fleet.ended(rollout);
    assert.equal(reload.status?.outcome, 'Succeeded');
    assert.deepEqual(await fleet.waitForReloads(before, 4), each(before, 1));
    await fleet.serves('v5');
  },
);
