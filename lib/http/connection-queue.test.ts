/**
 * Tests how a listener admits connections. Each handshake needs one of a limited number of slots.
 * No handshake in this file ever finishes, so each keeps its slot until it is dropped.
 */

import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { test } from 'node:test';
import { turnedClock } from '../process/testing/turned-clock.ts';
import { createAdmission, LISTENER_LIMITS } from './connection-queue.ts';

/** A fake socket. `cut` records that it was destroyed. */
function aSocket(remoteAddress: string, remotePort: number) {
  const socket = Object.assign(new EventEmitter(), {
    remoteAddress,
    remotePort,
    cut: false,
    destroy: () => void (socket.cut = true),
  });
  return socket as unknown as Socket & { readonly cut: boolean };
}

test('a handshake is dropped to free a slot only after it has had one second', () => {
  const clock = turnedClock();
  const admission = createAdmission(clock, { ...LISTENER_LIMITS, maxHandshakes: 3 });
  const admitted: string[] = [];
  const fromOneAddress = [1, 2, 3].map((port) => aSocket('10.0.0.1', port));
  for (const socket of fromOneAddress) admission.admit(socket, () => admitted.push('one of many'));
  admission.admit(aSocket('10.0.0.2', 1), () => admitted.push('another'));
  clock.turn(980);
  assert.deepEqual(
    [admitted.length, fromOneAddress.map(({ cut }) => cut)],
    [3, [false, false, false]],
  );
  clock.turn(20);
  assert.deepEqual(
    [admitted.at(-1), fromOneAddress.map(({ cut }) => cut)],
    ['another', [true, false, false]],
  );
});

test('an address that already has a slot gets another as soon as a slow handshake can be dropped', () => {
  const clock = turnedClock();
  const admission = createAdmission(clock, { ...LISTENER_LIMITS, maxHandshakes: 4 });
  const enter = (address: string, port: number) => {
    let isAdmitted = false;
    admission.admit(aSocket(address, port), () => (isAdmitted = true));
    return () => isAdmitted;
  };
  enter('10.0.0.2', 1);
  clock.turn(900);
  for (const port of [1, 2, 3]) enter('10.0.0.1', port);
  const isSecondAdmitted = enter('10.0.0.2', 2);
  clock.turn(980);
  assert.equal(isSecondAdmitted(), false);
  clock.turn(40);
  assert.equal(isSecondAdmitted(), true);
});

test('a connection that has waited too long is cut, and does not use up the rate', () => {
  const clock = turnedClock();
  const limits = { ...LISTENER_LIMITS, perSecond: 1, burst: 1, maxWaitMs: 900, maxWaiting: 3 };
  const admission = createAdmission(clock, limits);
  const entered: number[] = [];
  const dial = (port: number) => {
    const socket = aSocket('10.0.0.1', port);
    assert.ok(admission.admit(socket, () => entered.push(port)));
    return socket;
  };
  const early = [1, 2, 3].map(dial);
  clock.turn(500);
  dial(4);
  clock.turn(600);
  assert.deepEqual(entered, [1, 4]);
  assert.deepEqual(
    early.map(({ cut }) => cut),
    [false, true, true],
  );
  // The whole queue is free again.
  for (const port of [5, 6, 7]) dial(port);
});
