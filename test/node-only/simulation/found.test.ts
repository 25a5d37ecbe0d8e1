/**
 * Regression tests: stories that once broke a promise. They are written out, because a seed gives a
 * different story whenever the code changes. happenings.ts defines their verbs.
 *
 * The most common lines are:
 * - `rest`: everything runs until the system has settled.
 * - `show leader configmaps`: that watch of the leader delivers events.
 * - `pass leader`: the leader starts a reconcile.
 * - `answer leader ok`: the API server completes the leader's oldest pending write.
 * - `listen pod-1`, `work pod-1`: the sidecar reads from its stream, or does its pending work.
 * - `hear pod-1`: the operator reads from that sidecar's stream.
 * - `elect`: a new leader takes over, and the previous one keeps running as `old`.
 * - `say present pause`: a user pauses the current rollout. `-pause` resumes it.
 * - `rival there`: an older, conflicting policy appears.
 * - `unwish web-1`: a user deletes that Reload.
 *
 * `retell` plays the lines, and returns the broken promise, if any, and a log. With `true`, it adds
 * the usual ending of a story, which lifts all holds.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { retell } from './story.ts';

const NEW_LEADER_WITH_SLOW_CLOCK = `create
policy waves=30%,60%,100% bake=0s timeout=3s retries=0 handle=fileWatch verify=yes maxUnavailable=50% maxFailures=50% onFailure=Pause gates=http
join pod-4
edit good-7
rest
edit good-1
show leader configmaps
pass leader
answer leader ok
answer leader ok
listen pod-4
answer leader ok
work pod-4
answer leader ok
hear pod-4 first
listen pod-4
work pod-4
work pod-4
show leader configmaps
work pod-4
work pod-4
tick 3600000
pass leader
answer leader ok
elect anew
edit good-7
clock -60000
rest`;

test('a new leader whose clock is behind waits for the pod on the failed revision, before it says RolledBack', async () => {
  const { failure, log } = await retell(NEW_LEADER_WITH_SLOW_CLOCK.split('\n'), true);
  assert.equal(failure, null);
  assert.match(log.join('\n'), /pod-4 <- good-7 \(1\.r1\).*RolledBack/s);
});

const NEW_LEADER_BEFORE_APPROVAL = `create
policy waves=1,100% bake=8s approval=2
join pod-1
join pod-2
edit good-0
elect
rest
edit good-1
rest
crash leader
rest`;

test('a new leader measures the default gate again, and the wave still waits for approval', async () => {
  const { failure, log } = await retell(NEW_LEADER_BEFORE_APPROVAL.split('\n'), true);
  assert.equal(failure, null);
  assert.match(log.findLast((line) => line.includes('recorded:')) ?? '', /is waiting for approval/);
});

/** Two pods run good-1. Before that, good-0 was stable. */
const AFTER_ONE_ROLLOUT = `create
policy waves=1,100% bake=0s deadline=10s
join pod-1
join pod-2
edit good-0
elect
rest
edit good-1
rest`;

/** Returns each status that the story recorded. */
async function recordsOf(story: string): Promise<readonly string[]> {
  const { failure, log } = await retell(story.split('\n'), true);
  assert.equal(failure, null);
  return log.filter((line) => line.includes('recorded:'));
}

test('a conflict with an older policy holds the way back to an earlier stable, and says so', async () => {
  const records = await recordsOf(`${AFTER_ONE_ROLLOUT}
edit good-0
show leader configmaps
pass leader
answer leader ok
rival there
rest`);
  assert.match(records.join('\n'), /candidate good-0.*conflict: .*older policy elder/);
  assert.match(records.at(-1) ?? '', /stable good-0, candidate none/);
});

test('a new leader does not accept a refused request that its watch still shows as open', async () => {
  const records = await recordsOf(`${AFTER_ONE_ROLLOUT}
rival there
rest
request web-undo good-0
show leader requests
pass leader
answer leader ok
rival gone
elect stale
crash old
show leader policies all
pass leader
answer leader ok
rest`);
  assert.doesNotMatch(records.join('\n'), /candidate good-0/);
});

test('a new leader does not lose a resume while its watch does not show the pause yet', async () => {
  const reconciles = 'pass leader\nanswer leader ok\n'.repeat(4);
  const story = `${AFTER_ONE_ROLLOUT}
policy approval=1
rest
edit good-2
rest
say present pause
show leader requests all
${reconciles}say present -pause
elect stale
crash old
show leader requests all
listen pod-1
listen pod-2
dial pod-1 leader
dial pod-2 leader
hear pod-1 first
hear pod-2 first
tick 1000
${reconciles}rest`;
  // The usual ending of a story would resume the rollout.
  const { failure, log } = await retell(story.split('\n'), false);
  assert.equal(failure, null);
  const records = log.filter((line) => line.includes('recorded:'));
  assert.match(records.join('\n'), /paused by alice/);
  assert.doesNotMatch(records.at(-1) ?? '', /paused by alice/);
});

test('a workload that the operator cannot see is not at zero replicas while its pods terminate', async () => {
  const records = await recordsOf(`${AFTER_ONE_ROLLOUT}
replace pod-1
replace pod-2
edit bad-2
show leader pods all
show leader configmaps
${'pass leader\nanswer leader ok\n'.repeat(8)}rest`);
  assert.doesNotMatch(records.join('\n'), /stable bad-2/);
});

for (const [state, lines] of [
  ['is deleting', []],
  ['has just deleted', ['answer leader ok']],
] as const)
  test(`an edit back to a revision that the collector ${state} stores it again`, async () => {
    const records = await recordsOf(`${AFTER_ONE_ROLLOUT}
edit good-2
rest
unwish web-1
collect leader
tick 3600000
rest
edit good-0
${['collect leader', ...lines].join('\n')}
show leader configmaps
pass leader
answer leader ok
answer leader ok
rest`);
    assert.match(records.at(-1) ?? '', /stable good-0, candidate none/);
  });

test('of two leaders with the same epoch, one does not overwrite an action that the other has recorded', async () => {
  const { failure, log } = await retell(
    `${AFTER_ONE_ROLLOUT}
policy approval=2
edit good-2
rest
elect anew
say present approve=4
show leader reloads
show old reloads
pass leader
pass old
answer leader ok
answer old ok`.split('\n'),
    false,
  );
  assert.equal(failure, null);
  const records = log.slice(log.indexOf('> elect anew')).filter((it) => it.includes('recorded:'));
  assert.equal(records.length, 1);
});

const LOST_STATUS_RESPONSE = `create
policy waves=100% bake=2s timeout=1s retries=2 handle=signal verify=yes maxUnavailable=50% maxFailures=0 spread=yes quiet=2s deadline=1h onNewRevision=Supersede windows=no
edit good-0
rest
edit good-11
show leader configmaps
pass leader
answer leader ok
answer leader ok
tick 3600000
show leader configmaps
edit flaky-0
pass leader
show leader configmaps
answer leader ok
answer leader lost
tick 3600000
pass leader
answer leader ok
answer leader ok
collect leader
tick 40000
collect leader
answer leader ok`;

test('a copy is not collected if only a status that the leader has not seen names it', async () => {
  const { failure } = await retell(LOST_STATUS_RESPONSE.split('\n'), false);
  assert.equal(failure, null);
});

const UNREADY_SOON_AFTER_START = `lag http 1 1 19000 down
create
policy waves=100% bake=0s handle=signal verify=yes timeout=60s
join pod-1
edit good-0
rest
edit good-1
rest
edit deaf-2
show leader configmaps
pass leader
answer leader ok
answer leader ok
listen pod-1
work pod-1
hear pod-1 first
listen pod-1
work pod-1
work pod-1
work pod-1
tick 1000
edit good-0
rest`;

test('a new pod that was Ready is not starting any more when a reload makes it unready', async () => {
  const { failure, log } = await retell(UNREADY_SOON_AFTER_START.split('\n'), false);
  assert.equal(failure, null);
  assert.match(log.join('\n'), /pod-1 <- deaf-2.*pod-1 <- good-0/s);
});

const FIX_WITHIN_MIN_INTERVAL = `create
policy onFailure=Pause minInterval=60s onNewRevision=Finish
join pod-1
edit good-0
rest
edit deaf-1
rest
edit good-2
rest`;

test('the fix for a failed rollout begins when minInterval ends, also with onNewRevision: Finish', async () => {
  const { failure, log } = await retell(FIX_WITHIN_MIN_INTERVAL.split('\n'), false);
  assert.equal(failure, null);
  assert.match(log.join('\n'), /pod-1 <- good-2/);
});

const CLOCK_GOES_BACK_AFTER_START = `lag exec 5 3 2000 down
create
join pod-1
edit good-0
rest
edit good-12
clock -60000
rest`;

test('the first start of an app is no restart, even if its time is later than the reload', async () => {
  const { failure, log } = await retell(CLOCK_GOES_BACK_AFTER_START.split('\n'), false);
  assert.equal(failure, null);
  assert.match(log.join('\n'), /stable good-12/);
});

const UNVERIFIED_WAY_BACK = `create
policy waves=1,100% bake=0s timeout=1s retries=1 handle=signal verify=no maxUnavailable=100% maxFailures=0 spread=no restarts=1 windows=no
join pod-6
edit good-0
rest
edit good-1
show leader configmaps
pass leader
edit hang-5
rest
edit flaky-1
rest
edit hang-4
rest`;

test('a pod that was only told to go back, after a return that failed, is not confirmed', async () => {
  const { failure, log } = await retell(UNVERIFIED_WAY_BACK.split('\n'), true);
  assert.equal(failure, null);
  assert.match(log.join('\n'), /going back to \w+ failed.*told the app to go back/s);
});

const DELETED_DURING_RECONCILE = `create
join pod-1
edit poison-8
rest
deny configmaps
edit good-6
show leader configmaps
pass leader
answer leader ok
answer leader ok
answer leader ok
show leader policies
forget
pass leader
show leader policies
answer leader ok
rest`;

test('a policy that is deleted during its reconcile leaves no assignment for a sidecar that reconnects', async () => {
  const { failure, log } = await retell(DELETED_DURING_RECONCILE.split('\n'), false);
  assert.equal(failure, null);
  assert.doesNotMatch(log.slice(log.indexOf('> forget')).join('\n'), /pod-1 <- /);
});

const NEW_HANDLE_IN_A_CONFLICT = `create
policy waves=100% bake=8s handle=signal verify=no
join pod-1
edit good-0
rest
edit bad-3
rest
edit good-10
rest
rival there
policy handle=fileWatch
edit crash-1
rest`;

test('a step that pardons an old failure does not hide a conflict', async () => {
  const { failure } = await retell(NEW_HANDLE_IN_A_CONFLICT.split('\n'), false);
  assert.equal(failure, null);
});
