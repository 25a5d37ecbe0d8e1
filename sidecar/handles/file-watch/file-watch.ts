import { handleRunner } from '../kind.ts';

/** The reload method for an app that watches its files. `swapTells` means that the swap of the files starts the reload. */
export const fileWatch = handleRunner({
  swapTells: true,
  read: () => ({}),
  name: () => 'the swap of its files',
  /** The app watches its own files, so there is nothing to check or to send. */
  precheck: () => ({ kind: 'seen', before: null }),
  fire: (_handle, _before, _timeoutMs, _signal, { wallClock }) => ({ kind: 'fired', at: wallClock() }),
});
