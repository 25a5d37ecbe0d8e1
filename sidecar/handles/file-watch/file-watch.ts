import { handleRunner } from '../kind.ts';

export const fileWatch = handleRunner({
  swapTells: true,
  read: () => ({}),
  name: () => 'the swap of its files',
  /** There is nobody to look for. */
  look: () => ({ kind: 'seen', before: null }),
  fire: (_handle, _before, _timeoutMs, _signal, { wallClock }) => ({ kind: 'fired', at: wallClock() }),
});
