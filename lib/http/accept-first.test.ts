import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAcceptFirst } from './accept-first.ts';

test('a few connections in a row begin their handshakes at once', () => {
  assert.equal(anEventLoop().countHandshakes(16), 16);
});

test('an endless backlog slows handshakes, and does not stop them', () => {
  const { countHandshakes } = anEventLoop();
  countHandshakes(16);
  assert.equal(countHandshakes(1_600), 100);
});

test('handshakes are free again after a turn without a connection', () => {
  const { countHandshakes, endTurn, takeTurn } = anEventLoop();
  countHandshakes(100);
  assert.equal(takeTurn(), false);
  endTurn();
  assert.deepEqual([takeTurn(), takeTurn()], [true, true]);
});

function anEventLoop() {
  const due: (() => void)[] = [];
  const { accepted, takeTurn } = createAcceptFirst((run) => due.push(run));
  const endTurn = () => due.splice(0).forEach((run) => run());
  /** Accepts one connection in each turn. */
  const countHandshakes = (turns: number) => {
    let handshakes = 0;
    for (let turn = 0; turn < turns; turn++) {
      accepted();
      if (takeTurn()) handshakes += 1;
      endTurn();
    }
    return handshakes;
  };
  return { countHandshakes, endTurn, takeTurn };
}
