/**
 * The sidecar applies an assignment in steps: stage, receive, precheck, swap, fire (tell the app to
 * reload) and verify. These tests interrupt it at each step.
 * `fleet` is one simulated pod: see ../testing/fleet-of-one.ts. `assigned('r2', '2.1')` assigns
 * revision r2 as attempt 2.1, and `fleet.fires` lists the app's reloads. The entry `r1 after bad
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
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    fleet.settle();
    assert.deepEqual(fleet.done, ['stage', 'receive', 'precheck', 'swap', 'fire', 'verify']);
    assert.deepEqual(outcomes(fleet), ['r2 applied Confirmed']);
    assert.deepEqual(fleet.fires, ['r2 2.1']);
    assert.notEqual(fleet.acks[0]?.firedAt, null);
  });

  test('says Delivered, never Confirmed, where there is no verify', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1', noVerify));
    fleet.settle();
    assert.deepEqual(outcomes(fleet), ['r2 applied Delivered']);
  });

  test('fires nothing before the startup probe has passed once', () => {
    const fleet = fakePod();
    fleet.post(assigned('r1', '1.1'));
    fleet.settle();
    fleet.post(assigned('r2', '2.1'));
    fleet.settle();
    assert.deepEqual(outcomes(fleet), ['r1 applied Booted', 'r2 applied Booted']);
    assert.deepEqual([fleet.fires, fleet.inPlace()], [[], 'r2']);
  });

  test('does not let the app start while its files are being swapped', () => {
    const fleet = fakePod();
    fleet.post(assigned('r1', '1.1'));
    fleet.settle();
    fleet.post(assigned('r2', '2.1'));
    finishUntil(fleet, 'swap');
    fleet.start();
    assert.equal(fleet.running(), null);
    fleet.settle();
    fleet.start();
    assert.equal(fleet.running(), 'r2');
  });

  test('asks for no file when it goes back to the revision before', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    fleet.settle();
    fleet.done.length = 0;
    fleet.post(assigned('r1', '2.r1'));
    fleet.settle();
    assert.deepEqual(fleet.done, ['stage', 'precheck', 'swap', 'fire', 'verify']);
  });

  test('acks the running revision with its earlier proof, and does nothing else', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r1', '9.1'));
    assert.deepEqual(
      [outcomes(fleet), fleet.pending(), fleet.done],
      [['r1 applied Booted'], null, []],
    );
  });

  test('adopts the files of the bootstrap volume under their name', () => {
    const fleet = fakePod();
    fleet.bootstrap('r1');
    fleet.start();
    fleet.post(assigned('r1', '1.1'));
    assert.deepEqual([outcomes(fleet), fleet.done], [['r1 applied Adopted'], []]);
    assert.equal(fleet.journal().good?.revision, 'r1');
  });

  test('answers the same attempt again without an effect, refused or applied', () => {
    const fleet = aRunningPod(rejectsBad);
    for (const content of ['bad', 'bad', 'r2', 'r2']) {
      fleet.post(assigned(content, '2.1'));
      fleet.settle();
    }
    assert.deepEqual(outcomes(fleet), [
      'bad refused it kept its workers; back on r1',
      'bad refused it kept its workers; back on r1',
      'r2 applied Confirmed',
      'r2 applied Confirmed',
    ]);
    assert.deepEqual(fleet.fires, ['bad 2.1', 'r1 after bad 2.1', 'r2 2.1']);
  });

  test('refuses an attempt that it made before, rather than make it twice', () => {
    const fleet = aRunningPod();
    for (const content of ['r2', 'r3', 'r2']) {
      fleet.post(assigned(content, '2.1'));
      fleet.settle();
    }
    assert.equal(
      outcomes(fleet).at(-1),
      'r2 refused attempt 2.1 of revision r2 was already made, and is not what is running: send a new attempt',
    );
    assert.deepEqual(fleet.fires, ['r2 2.1', 'r3 2.1']);
  });

  test('refuses a lower epoch, and remembers the highest through a restart', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r1', '1.1', { epoch: [5, 1] }));
    fleet.crash();
    fleet.acks.length = 0;
    fleet.post(assigned('r2', '2.1', { epoch: [4, 99] }));
    assert.deepEqual(outcomes(fleet), [
      'r2 refused epoch 4.99 is lower than 5.1, which this pod has seen: the assignment is from a former leader',
    ]);
    assert.deepEqual(
      fleet.acks[0]?.outcome.kind === 'refused' && fleet.acks[0].outcome.seen,
      [5, 1],
    );
    assert.equal(fleet.pending(), null);
    fleet.post(assigned('r2', '2.1', { epoch: [5, 1] }));
    assert.equal(fleet.pending(), 'stage');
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
      const fleet = aRunningPod(rejectsBad);
      fleet.post(assigned('bad', '2.1'));
      finishUntil(fleet, at);
      fleet.finish(result);
      fleet.settle();
      assert.deepEqual(outcomes(fleet), [`bad refused ${message}`]);
      assert.deepEqual(
        [fleet.inPlace(), fleet.running(), fleet.acks[0]?.running],
        ['r1', 'r1', 'r1'],
      );
      assert.deepEqual(fleet.fires, fires);
      assert.equal(fleet.journal().unsure, false);
    });
  }

  test('reports a failed rollback, and allows another reload of the last good revision', () => {
    const fleet = aRunningPod(exitsOnBad);
    fleet.post(assigned('bad', '2.1'));
    fleet.settle();
    assert.deepEqual(outcomes(fleet), [
      'bad refused it was gone; going back to r1 failed: no process',
    ]);
    // The sidecar reports no running revision, so that the operator assigns r1 again.
    assert.equal(fleet.acks.at(-1)?.running, null);
    assert.equal(buildHello(fleet.journal(), 0, null).running, null);
    fleet.restartApp();
    fleet.post(assigned('r1', '2.r1'));
    fleet.settle();
    assert.equal(outcomes(fleet).at(-1), 'r1 applied Confirmed');
    assert.deepEqual(fleet.fires, ['bad 2.1', 'r1 2.r1']);
  });

  test('of the last good revision does not trigger another reload', () => {
    const fleet = aRunningPod(exitsOnBad);
    fleet.post(assigned('bad', '2.1'));
    fleet.settle();
    fleet.restartApp();
    assignWithVerifyResult(fleet, 'r1', '2.r1', refuse('it kept its workers', true));
    assert.deepEqual(fleet.fires, ['bad 2.1', 'r1 2.r1']);
    assert.equal(fleet.journal().unsure, true);
    assert.equal(fleet.journal().refused?.attempt, '2.r1');
  });

  test('is remembered through a restart, until another try has ended', () => {
    const fleet = aRunningPod(rejectsBad);
    fleet.post(assigned('bad', '2.1'));
    fleet.settle();
    fleet.crash();
    assert.equal(fleet.journal().refused?.message, 'it kept its workers; back on r1');
    fleet.post(assigned('r1', '2.r1'));
    assert.equal(
      fleet.journal().refused?.attempt,
      '2.1',
      'the running revision is not a new attempt',
    );
    fleet.post(assigned('r2', '3.1'));
    fleet.settle();
    assert.equal(fleet.journal().refused, null);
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
      const fleet = aRunningPod();
      fleet.post(assigned('r2', '2.1'));
      finishUntil(fleet, at);
      fleet.post(assigned('r3', '3.1'));
      fleet.settle();
      assert.deepEqual(outcomes(fleet), ['r3 applied Confirmed']);
      assert.deepEqual([fleet.fires, fleet.inPlace()], [fires, 'r3']);
    });
  }

  test('that rolls back before the signal restores the files without a reload', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    finishUntil(fleet, 'swap');
    fleet.post(assigned('r1', '2.r1'));
    fleet.settle();
    assert.deepEqual(outcomes(fleet), ['r1 applied Booted']);
    assert.deepEqual([fleet.fires, fleet.inPlace()], [[], 'r1']);
  });

  test('that rolls back after the signal reloads the last good revision', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    finishUntil(fleet, 'verify');
    fleet.post(assigned('r1', '2.r1'));
    fleet.settle();
    assert.deepEqual(outcomes(fleet), ['r1 applied Confirmed']);
    assert.deepEqual(fleet.fires, ['r2 2.1', 'r1 2.r1']);
  });

  test('of the same attempt only brings a newer epoch for the ack', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    finishUntil(fleet, 'fire');
    fleet.post(assigned('r2', '2.1', { epoch: [9, 9] }));
    fleet.settle();
    assert.deepEqual(
      fleet.acks.map(({ epoch }) => epoch),
      [[9, 9]],
    );
    assert.deepEqual(fleet.fires, ['r2 2.1']);
  });
});

test('a lost link drops what was being received, and the assignment starts anew', () => {
  const fleet = aRunningPod();
  fleet.post(assigned('r2', '2.1'));
  finishUntil(fleet, 'receive');
  fleet.post({ kind: 'linkLost' });
  assert.deepEqual([fleet.pending(), outcomes(fleet)], [null, []]);
  fleet.post(assigned('r2', '2.1'));
  fleet.settle();
  assert.deepEqual(outcomes(fleet), ['r2 applied Confirmed']);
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
      const fleet = aRunningPod();
      fleet.post(assigned('r2', '2.1'));
      finishUntil(fleet, at);
      fleet.crash(when);
      fleet.settle();
      assert.deepEqual(outcomes(fleet), outcome === null ? [] : [outcome]);
      assert.deepEqual([fleet.fires, fleet.journal().try], [fires, null]);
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
      const fleet = aRunningPod(rejectsBad);
      fleet.post(assigned('bad', '2.1', more));
      finishUntil(fleet, 'fire');
      fleet.finish(refuse('it said no', true));
      fleet.crash('before');
      finishUntil(fleet, 'fire');
      fleet.crash('after');
      fleet.settle();
      assert.deepEqual(outcomes(fleet), [`bad refused it said no; ${after}`]);
      assert.deepEqual(
        [fleet.fires, fleet.inPlace(), fleet.journal().unsure],
        [['r1 after bad 2.1'], 'r1', unsure],
      );
    });
  }

  test('after the swap restores the last good files if it cannot find the app', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    finishUntil(fleet, 'swap');
    fleet.crash('after');
    fleet.finish(refuse('no process named app runs'));
    fleet.settle();
    assert.deepEqual(outcomes(fleet), [
      'r2 refused no process named app runs; the files are those of r1 again',
    ]);
    assert.equal(fleet.inPlace(), 'r1');
  });
});

test('an app that restarted on the new files before any signal is reloaded by a rollback', () => {
  const fleet = aRunningPod();
  fleet.post(assigned('r2', '2.1'));
  finishUntil(fleet, 'swap');
  fleet.crash('after');
  fleet.restartApp();
  fleet.post(assigned('r1', '2.r1'));
  fleet.settle();
  assert.deepEqual(
    [outcomes(fleet), fleet.fires, fleet.running()],
    [['r1 applied Confirmed'], ['r1 2.r1'], 'r1'],
  );
});

test('the result of abandoned work is ignored', () => {
  const fleet = aRunningPod();
  fleet.post(assigned('r2', '2.1'));
  const { ticket } = fleet.state();
  fleet.post(assigned('r3', '3.1'));
  fleet.post({ kind: 'done', ticket, result: refuse('too late') });
  fleet.settle();
  assert.deepEqual(outcomes(fleet), ['r3 applied Confirmed']);
});

describe('a journal that cannot be written', () => {
  test('causes a refusal before any work starts', () => {
    const fleet = aRunningPod();
    const lost = assigned('r2', '2.1');
    fleet.post({ kind: 'unwritable', message: 'ENOSPC: no space left on device', lost });
    assert.deepEqual(outcomes(fleet), [
      'r2 refused the sidecar could not write its journal: ENOSPC: no space left on device',
    ]);
    assert.equal(fleet.pending(), null);
  });

  test('just before the signal prevents the reload', () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    finishUntil(fleet, 'swap');
    fleet.finishUnwritten();
    fleet.settle();
    assert.deepEqual(
      [fleet.fires, fleet.inPlace(), fleet.acks[0]?.outcome.kind],
      [[], 'r1', 'refused'],
    );
  });
});

test('a hello reports the current attempt until it ends', () => {
  const fleet = aRunningPod();
  fleet.post(assigned('r2', '2.1'));
  finishUntil(fleet, 'verify');
  assert.deepEqual(buildHello(fleet.journal(), 0, null).trying, {
    content: 'r2',
    revision: 'r2',
    attempt: '2.1',
  });
  fleet.settle();
  assert.equal(buildHello(fleet.journal(), 0, null).trying, null);
});

test('a sidecar that is killed during a rollback, before the reload, reports no running revision', () => {
  const fleet = aRunningPod();
  fleet.post(assigned('r2', '2.1'));
  finishUntil(fleet, 'fire');
  fleet.finish(refuse('it was gone'));
  fleet.crash('before');
  fleet.settle();
  assert.deepEqual([fleet.inPlace(), fleet.acks.at(-1)?.running], ['r1', null]);
});

function assignWithVerifyResult(
  fleet: FakePod,
  content: string,
  attempt: string,
  verifyResult: WorkResult,
): void {
  fleet.post(assigned(content, attempt));
  finishUntil(fleet, 'verify');
  fleet.finish(verifyResult);
  fleet.settle();
}

for (const [revision, isResumed, outcome, running, title] of [
  ['r1', false, /^r1 applied Delivered/, 'r1', 'a rollback stays'],
  ['r3', false, /^r3 refused/, 'r2', 'a new edit is taken back'],
  ['r1', true, /^r1 refused unknown/, 'r2', 'a rollback that may not have fired is refused'],
] as const)
  test(`if verify gets no token, ${title}`, () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    fleet.settle();
    fleet.post(assigned(revision, revision === 'r1' ? '2.r1' : '3.1'));
    finishUntil(fleet, isResumed ? 'fire' : 'verify');
    if (isResumed) fleet.crash();
    fleet.finish({ kind: 'failed', message: 'no token', appReached: true, login: 'unavailable' });
    fleet.settle();
    assert.match(outcomes(fleet).at(-1) ?? '', outcome);
    assert.equal(fleet.running(), running);
  });

test('a failed login is still reported if the sidecar restarts on the way back', () => {
  const fleet = aRunningPod();
  fleet.post(assigned('r2', '2.1'));
  finishUntil(fleet, 'verify');
  fleet.finish({ kind: 'failed', message: 'no token', appReached: true, login: 'unavailable' });
  finishUntil(fleet, 'precheck');
  fleet.crash();
  fleet.settle();
  assert.equal(fleet.journal().refused?.isLoginFailure, true);
});

const REJECTED = { kind: 'failed', message: '401', appReached: true, login: 'rejected' } as const;

test('a rollback stays if the app then rejects a login that came with the edit', () => {
  const fleet = aRunningPod();
  fleet.post(assigned('r2', '2.1'));
  fleet.settle();
  assignWithVerifyResult(fleet, 'r1', '2.r1', REJECTED);
  assert.match(outcomes(fleet).at(-1) ?? '', /^r1 applied Delivered/);
  assert.equal(fleet.running(), 'r1');
});

test('an edit that waits for the login of verify can be reverted without that login', () => {
  const fleet = aRunningPod();
  fleet.post(assigned('r2', '2.1'));
  for (const _ of ['the edit', 'the way back']) {
    finishUntil(fleet, 'verify');
    fleet.finish(REJECTED);
  }
  assert.match(outcomes(fleet).at(-1) ?? '', /^r2 refused 401; told the app to go back to r1/);
  assignWithVerifyResult(fleet, 'r1', '2.r1', REJECTED);
  assert.match(outcomes(fleet).at(-1) ?? '', /^r1 applied Delivered/);
});

for (const [isGoingBack, outcome, running, title] of [
  [undefined, /^r1 refused 401/, 'r2', 'an edit that brings old content back is refused'],
  [true, /^r1 applied Delivered/, 'r1', 'a revert stays, because the operator says so'],
] as const)
  test(`if the app rejects the login of verify, ${title}`, () => {
    const fleet = aRunningPod();
    fleet.post(assigned('r2', '2.1'));
    fleet.settle();
    fleet.post(assigned('r1', '3.1', { isGoingBack }));
    finishUntil(fleet, 'verify');
    fleet.finish(REJECTED);
    fleet.settle();
    assert.match(outcomes(fleet).at(-1) ?? '', outcome);
    assert.equal(fleet.running(), running);
  });
