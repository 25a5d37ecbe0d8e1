/**
 * The sidecar applies an assignment in steps: stage, receive, precheck, swap, fire (tell the app to
 * reload) and verify. These tests interrupt it at each step.
 * `pod` is one simulated pod: see ../testing/fake-pod.ts. `assigned('r2', '2.1')` assigns
 * revision r2 as attempt 2.1, and `pod.fires` lists the app's reloads. The entry `r1 after bad
 * 2.1` is the reload that went back to r1 after that attempt failed. `2.r1` is the first attempt of
 * a rollback. For the proofs, such as `Booted`, see `Proof` in lib/protocol/protocol.ts.
 *
 * The journal is the sidecar's saved state. Its flag `unsure` means that the app may not be running
 * the last good files.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { buildHello } from '../link/operator-frames.ts';
import type { WorkResult } from '../state/work.ts';
import { finishUntil, outcomes, refuse } from '../testing/ending.ts';
import { aRunningPod, assigned, type FakePod, fakePod } from '../testing/fake-pod.ts';

/** The app keeps its old config when it is given the revision `bad`. */
const rejectsBad = (content: string) => (content === 'bad' ? 'keeps' : 'takes');
const exitsOnBad = (content: string) => (content === 'bad' ? 'gone' : 'takes');

const noVerify = {
  handle: { kind: 'signal', signal: 'SIGHUP', process: 'app', container: null, verify: null },
} as const;

describe('a pod that is given an assignment', () => {
  test('stages, looks for the app, swaps, fires, verifies, and acks Confirmed', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    pod.settle();
    assert.deepEqual(pod.done, ['stage', 'receive', 'precheck', 'swap', 'fire', 'verify']);
    assert.deepEqual(outcomes(pod), ['r2 applied Confirmed']);
    assert.deepEqual(pod.fires, ['r2 2.1']);
    assert.notEqual(pod.acks[0]?.firedAt, null);
  });

  test('says Delivered, never Confirmed, where there is no verify', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1', noVerify));
    pod.settle();
    assert.deepEqual(outcomes(pod), ['r2 applied Delivered']);
  });

  test('fires nothing before the startup probe has passed once', () => {
    const pod = fakePod();
    pod.post(assigned('r1', '1.1'));
    pod.settle();
    pod.post(assigned('r2', '2.1'));
    pod.settle();
    assert.deepEqual(outcomes(pod), ['r1 applied Booted', 'r2 applied Booted']);
    assert.deepEqual([pod.fires, pod.inPlace()], [[], 'r2']);
  });

  test('does not let the app start while its files are being swapped', () => {
    const pod = fakePod();
    pod.post(assigned('r1', '1.1'));
    pod.settle();
    pod.post(assigned('r2', '2.1'));
    finishUntil(pod, 'swap');
    pod.start();
    assert.equal(pod.running(), null);
    pod.settle();
    pod.start();
    assert.equal(pod.running(), 'r2');
  });

  test('asks for no file when it goes back to the revision before', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    pod.settle();
    pod.done.length = 0;
    pod.post(assigned('r1', '2.r1'));
    pod.settle();
    assert.deepEqual(pod.done, ['stage', 'precheck', 'swap', 'fire', 'verify']);
  });

  test('acks the running revision with its earlier proof, and does nothing else', () => {
    const pod = aRunningPod();
    pod.post(assigned('r1', '9.1'));
    assert.deepEqual([outcomes(pod), pod.pending(), pod.done], [['r1 applied Booted'], null, []]);
  });

  test('adopts the files of the bootstrap volume under their name', () => {
    const pod = fakePod();
    pod.bootstrap('r1');
    pod.start();
    pod.post(assigned('r1', '1.1'));
    assert.deepEqual([outcomes(pod), pod.done], [['r1 applied Adopted'], []]);
    assert.equal(pod.journal().good?.revision, 'r1');
  });

  test('answers the same attempt again without an effect, refused or applied', () => {
    const pod = aRunningPod(rejectsBad);
    for (const content of ['bad', 'bad', 'r2', 'r2']) {
      pod.post(assigned(content, '2.1'));
      pod.settle();
    }
    assert.deepEqual(outcomes(pod), [
      'bad refused it kept its workers; back on r1',
      'bad refused it kept its workers; back on r1',
      'r2 applied Confirmed',
      'r2 applied Confirmed',
    ]);
    assert.deepEqual(pod.fires, ['bad 2.1', 'r1 after bad 2.1', 'r2 2.1']);
  });

  test('refuses an attempt that it made before, rather than make it twice', () => {
    const pod = aRunningPod();
    for (const content of ['r2', 'r3', 'r2']) {
      pod.post(assigned(content, '2.1'));
      pod.settle();
    }
    assert.equal(
      outcomes(pod).at(-1),
      'r2 refused attempt 2.1 of revision r2 was already made, and is not what is running: send a new attempt',
    );
    assert.deepEqual(pod.fires, ['r2 2.1', 'r3 2.1']);
  });

  test('refuses a lower epoch, and remembers the highest through a restart', () => {
    const pod = aRunningPod();
    pod.post(assigned('r1', '1.1', { epoch: [5, 1] }));
    pod.crash();
    pod.acks.length = 0;
    pod.post(assigned('r2', '2.1', { epoch: [4, 99] }));
    assert.deepEqual(outcomes(pod), [
      'r2 refused epoch 4.99 is lower than 5.1, which this pod has seen: the assignment is from a former leader',
    ]);
    assert.deepEqual(pod.acks[0]?.outcome.kind === 'refused' && pod.acks[0].outcome.seen, [5, 1]);
    assert.equal(pod.pending(), null);
    pod.post(assigned('r2', '2.1', { epoch: [5, 1] }));
    assert.equal(pod.pending(), 'stage');
  });
});

describe('a refusal', () => {
  for (const [at, result, message, fires] of [
    ['stage', refuse('ENOSPC: no space left on device'), 'ENOSPC: no space left on device', []],
    ['receive', refuse('other bytes came'), 'other bytes came', []],
    ['precheck', refuse('no process named app runs'), 'no process named app runs', []],
    [
      'swap',
      refuse('EROFS: read-only file system'),
      'EROFS: read-only file system; the files are those of r1 again',
      [],
    ],
    [
      'fire',
      refuse('may not send SIGHUP'),
      'may not send SIGHUP; the files are those of r1 again',
      [],
    ],
    [
      'fire',
      refuse('POST answered 500', true),
      'POST answered 500; back on r1',
      ['r1 after bad 2.1'],
    ],
    [
      'verify',
      refuse('kept its workers', true),
      'kept its workers; back on r1',
      ['bad 2.1', 'r1 after bad 2.1'],
    ],
  ] as const) {
    test(`at ${at} (${result.kind === 'failed' && result.appReached ? 'told' : 'untold'}) leaves the last good in place${fires.length > 0 ? ', and tells the app once' : ''}`, () => {
      const pod = aRunningPod(rejectsBad);
      pod.post(assigned('bad', '2.1'));
      finishUntil(pod, at);
      pod.finish(result);
      pod.settle();
      assert.deepEqual(outcomes(pod), [`bad refused ${message}`]);
      assert.deepEqual([pod.inPlace(), pod.running(), pod.acks[0]?.running], ['r1', 'r1', 'r1']);
      assert.deepEqual(pod.fires, fires);
      assert.equal(pod.journal().unsure, false);
    });
  }

  test('reports a failed rollback, and allows another reload of the last good revision', () => {
    const pod = aRunningPod(exitsOnBad);
    pod.post(assigned('bad', '2.1'));
    pod.settle();
    assert.deepEqual(outcomes(pod), [
      'bad refused it was gone; going back to r1 failed: no process',
    ]);
    // The sidecar reports no running revision, so that the operator assigns r1 again.
    assert.equal(pod.acks.at(-1)?.running, null);
    assert.equal(buildHello(pod.journal(), 0, null).running, null);
    pod.restartApp();
    pod.post(assigned('r1', '2.r1'));
    pod.settle();
    assert.equal(outcomes(pod).at(-1), 'r1 applied Confirmed');
    assert.deepEqual(pod.fires, ['bad 2.1', 'r1 2.r1']);
  });

  test('of the last good revision does not trigger another reload', () => {
    const pod = aRunningPod(exitsOnBad);
    pod.post(assigned('bad', '2.1'));
    pod.settle();
    pod.restartApp();
    assignWithVerifyResult(pod, 'r1', '2.r1', refuse('it kept its workers', true));
    assert.deepEqual(pod.fires, ['bad 2.1', 'r1 2.r1']);
    assert.equal(pod.journal().unsure, true);
    assert.equal(pod.journal().refused?.attempt, '2.r1');
  });

  test('is remembered through a restart, until another try has ended', () => {
    const pod = aRunningPod(rejectsBad);
    pod.post(assigned('bad', '2.1'));
    pod.settle();
    pod.crash();
    assert.equal(pod.journal().refused?.message, 'it kept its workers; back on r1');
    pod.post(assigned('r1', '2.r1'));
    assert.equal(
      pod.journal().refused?.attempt,
      '2.1',
      'the running revision is not a new attempt',
    );
    pod.post(assigned('r2', '3.1'));
    pod.settle();
    assert.equal(pod.journal().refused, null);
  });
});

describe('a newer assignment', () => {
  for (const [at, fires] of [
    ['stage', ['r3 3.1']],
    ['receive', ['r3 3.1']],
    ['precheck', ['r3 3.1']],
    ['swap', ['r3 3.1']],
    ['fire', ['r2 2.1', 'r3 3.1']],
    ['verify', ['r2 2.1', 'r3 3.1']],
  ] as const) {
    test(`at ${at} ends that step, and is applied without repeating the old reload`, () => {
      const pod = aRunningPod();
      pod.post(assigned('r2', '2.1'));
      finishUntil(pod, at);
      pod.post(assigned('r3', '3.1'));
      pod.settle();
      assert.deepEqual(outcomes(pod), ['r3 applied Confirmed']);
      assert.deepEqual([pod.fires, pod.inPlace()], [fires, 'r3']);
    });
  }

  test('that rolls back before the signal restores the files without a reload', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    finishUntil(pod, 'swap');
    pod.post(assigned('r1', '2.r1'));
    pod.settle();
    assert.deepEqual(outcomes(pod), ['r1 applied Booted']);
    assert.deepEqual([pod.fires, pod.inPlace()], [[], 'r1']);
  });

  test('that rolls back after the signal reloads the last good revision', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    finishUntil(pod, 'verify');
    pod.post(assigned('r1', '2.r1'));
    pod.settle();
    assert.deepEqual(outcomes(pod), ['r1 applied Confirmed']);
    assert.deepEqual(pod.fires, ['r2 2.1', 'r1 2.r1']);
  });

  test('of the same attempt only brings a newer epoch for the ack', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    finishUntil(pod, 'fire');
    pod.post(assigned('r2', '2.1', { epoch: [9, 9] }));
    pod.settle();
    assert.deepEqual(
      pod.acks.map(({ epoch }) => epoch),
      [[9, 9]],
    );
    assert.deepEqual(pod.fires, ['r2 2.1']);
  });
});

test('a lost link drops what was being received, and the assignment starts anew', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1'));
  finishUntil(pod, 'receive');
  pod.post({ kind: 'linkLost' });
  assert.deepEqual([pod.pending(), outcomes(pod)], [null, []]);
  pod.post(assigned('r2', '2.1'));
  pod.settle();
  assert.deepEqual(outcomes(pod), ['r2 applied Confirmed']);
});

describe('a sidecar that is killed and restarted', () => {
  for (const [at, when, outcome, fires] of [
    ['stage', 'after', null, []],
    ['receive', 'after', null, []],
    ['precheck', 'after', null, []],
    ['swap', 'before', 'r2 applied Confirmed', ['r2 2.1']],
    ['swap', 'after', 'r2 applied Confirmed', ['r2 2.1']],
    [
      'fire',
      'before',
      'r2 refused unknown: the sidecar was restarted while it told the app, and it kept its workers; back on r1',
      ['r1 after r2 2.1'],
    ],
    ['fire', 'after', 'r2 applied Confirmed', ['r2 2.1']],
    ['verify', 'before', 'r2 applied Confirmed', ['r2 2.1']],
  ] as const) {
    test(`${when} ${at}: ${outcome ?? 'as if it had not been asked'}`, () => {
      const pod = aRunningPod();
      pod.post(assigned('r2', '2.1'));
      finishUntil(pod, at);
      pod.crash(when);
      pod.settle();
      assert.deepEqual(outcomes(pod), outcome === null ? [] : [outcome]);
      assert.deepEqual([pod.fires, pod.journal().try], [fires, null]);
    });
  }

  for (const [title, more, after, unsure] of [
    ['looks whether the app is back', {}, 'back on r1', false],
    [
      'says that the app may not be back where there is no verify',
      noVerify,
      'the sidecar was restarted on the way back to r1, so whether the app is back is unknown',
      true,
    ],
  ] as const) {
    test(`during a rollback restores the files again, and ${title}`, () => {
      const pod = aRunningPod(rejectsBad);
      pod.post(assigned('bad', '2.1', more));
      finishUntil(pod, 'fire');
      pod.finish(refuse('it said no', true));
      pod.crash('before');
      finishUntil(pod, 'fire');
      pod.crash('after');
      pod.settle();
      assert.deepEqual(outcomes(pod), [`bad refused it said no; ${after}`]);
      assert.deepEqual(
        [pod.fires, pod.inPlace(), pod.journal().unsure],
        [['r1 after bad 2.1'], 'r1', unsure],
      );
    });
  }

  test('after the swap restores the last good files if it cannot find the app', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    finishUntil(pod, 'swap');
    pod.crash('after');
    pod.finish(refuse('no process named app runs'));
    pod.settle();
    assert.deepEqual(outcomes(pod), [
      'r2 refused no process named app runs; the files are those of r1 again',
    ]);
    assert.equal(pod.inPlace(), 'r1');
  });
});

test('an app that restarted on the new files before any signal is reloaded by a rollback', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1'));
  finishUntil(pod, 'swap');
  pod.crash('after');
  pod.restartApp();
  pod.post(assigned('r1', '2.r1'));
  pod.settle();
  assert.deepEqual(
    [outcomes(pod), pod.fires, pod.running()],
    [['r1 applied Confirmed'], ['r1 2.r1'], 'r1'],
  );
});

test('the result of abandoned work is ignored', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1'));
  const { ticket } = pod.state();
  pod.post(assigned('r3', '3.1'));
  pod.post({ kind: 'done', ticket, result: refuse('too late') });
  pod.settle();
  assert.deepEqual(outcomes(pod), ['r3 applied Confirmed']);
});

describe('a journal that cannot be written', () => {
  test('causes a refusal before any work starts', () => {
    const pod = aRunningPod();
    const lost = assigned('r2', '2.1');
    pod.post({ kind: 'unwritable', message: 'ENOSPC: no space left on device', lost });
    assert.deepEqual(outcomes(pod), [
      'r2 refused the sidecar could not write its journal: ENOSPC: no space left on device',
    ]);
    assert.equal(pod.pending(), null);
  });

  test('just before the signal prevents the reload', () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    finishUntil(pod, 'swap');
    pod.finishUnwritten();
    pod.settle();
    assert.deepEqual([pod.fires, pod.inPlace(), pod.acks[0]?.outcome.kind], [[], 'r1', 'refused']);
  });
});

test('a hello reports the current attempt until it ends', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1'));
  finishUntil(pod, 'verify');
  assert.deepEqual(buildHello(pod.journal(), 0, null).trying, {
    content: 'r2',
    revision: 'r2',
    attempt: '2.1',
  });
  pod.settle();
  assert.equal(buildHello(pod.journal(), 0, null).trying, null);
});

test('a sidecar that is killed during a rollback, before the reload, reports no running revision', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1'));
  finishUntil(pod, 'fire');
  pod.finish(refuse('it was gone'));
  pod.crash('before');
  pod.settle();
  assert.deepEqual([pod.inPlace(), pod.acks.at(-1)?.running], ['r1', null]);
});

function assignWithVerifyResult(
  pod: FakePod,
  content: string,
  attempt: string,
  verifyResult: WorkResult,
): void {
  pod.post(assigned(content, attempt));
  finishUntil(pod, 'verify');
  pod.finish(verifyResult);
  pod.settle();
}

for (const [revision, isResumed, outcome, running, title] of [
  ['r1', false, /^r1 applied Delivered/, 'r1', 'a rollback stays'],
  ['r3', false, /^r3 refused/, 'r2', 'a new edit is taken back'],
  ['r1', true, /^r1 refused unknown/, 'r2', 'a rollback that may not have fired is refused'],
] as const)
  test(`if verify gets no token, ${title}`, () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    pod.settle();
    pod.post(assigned(revision, revision === 'r1' ? '2.r1' : '3.1'));
    finishUntil(pod, isResumed ? 'fire' : 'verify');
    if (isResumed) pod.crash();
    pod.finish({ kind: 'failed', message: 'no token', appReached: true, login: 'unavailable' });
    pod.settle();
    assert.match(outcomes(pod).at(-1) ?? '', outcome);
    assert.equal(pod.running(), running);
  });

test('a failed login is still reported if the sidecar restarts on the way back', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1'));
  finishUntil(pod, 'verify');
  pod.finish({ kind: 'failed', message: 'no token', appReached: true, login: 'unavailable' });
  finishUntil(pod, 'precheck');
  pod.crash();
  pod.settle();
  assert.equal(pod.journal().refused?.isLoginFailure, true);
});

const REJECTED = { kind: 'failed', message: '401', appReached: true, login: 'rejected' } as const;

test('a rollback stays if the app then rejects a login that came with the edit', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1'));
  pod.settle();
  assignWithVerifyResult(pod, 'r1', '2.r1', REJECTED);
  assert.match(outcomes(pod).at(-1) ?? '', /^r1 applied Delivered/);
  assert.equal(pod.running(), 'r1');
});

test('an edit that waits for the login of verify can be reverted without that login', () => {
  const pod = aRunningPod();
  pod.post(assigned('r2', '2.1'));
  for (const _ of ['the edit', 'the way back']) {
    finishUntil(pod, 'verify');
    pod.finish(REJECTED);
  }
  assert.match(outcomes(pod).at(-1) ?? '', /^r2 refused 401; told the app to go back to r1/);
  assignWithVerifyResult(pod, 'r1', '2.r1', REJECTED);
  assert.match(outcomes(pod).at(-1) ?? '', /^r1 applied Delivered/);
});

for (const [isGoingBack, outcome, running, title] of [
  [undefined, /^r1 refused 401/, 'r2', 'an edit that brings old content back is refused'],
  [true, /^r1 applied Delivered/, 'r1', 'a revert stays, because the operator says so'],
] as const)
  test(`if the app rejects the login of verify, ${title}`, () => {
    const pod = aRunningPod();
    pod.post(assigned('r2', '2.1'));
    pod.settle();
    pod.post(assigned('r1', '3.1', { isGoingBack }));
    finishUntil(pod, 'verify');
    pod.finish(REJECTED);
    pod.settle();
    assert.match(outcomes(pod).at(-1) ?? '', outcome);
    assert.equal(pod.running(), running);
  });
