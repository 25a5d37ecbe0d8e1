import { oneOf, string } from '../frame-fields.ts';
import { handleRunner } from '../kind.ts';
import { SIGNALS } from '../../../crds/handles/enums.ts';
import { findTarget, sendSignal } from './target.ts';

export const signal = handleRunner({
  read: (told) => ({
    signal: oneOf(told['signal'], 'signal', SIGNALS),
    process: string(told['process'], 'process', 256),
    container: told['container'] === null ? null : string(told['container'], 'container', 253),
  }),
  name: (handle) => handle.signal,
  look: (handle, containerId, { proc, self }) => findTarget(handle, containerId, proc, self),
  fire: (handle, before, _timeoutMs, _signal, context) => {
    if (before === null) return { kind: 'failed', because: `no process was found for ${handle.signal}`, told: false };
    return sendSignal(handle, before, context.proc, context.kill, context.wallClock);
  },
});
