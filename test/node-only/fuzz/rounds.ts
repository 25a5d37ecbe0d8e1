import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import fc from 'fast-check';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

/**
 * The number of frames for each direction. `make test` uses 20,000 in total, and FRAMES=… overrides
 * that.
 */
export const FRAMES = Math.round(Number(process.env['FRAMES'] ?? 20_000) / 2);

/**
 * Plays random conversations until `enough` frames have been sent. `play` returns how many it sent.
 * A failure is shrunk and reported with a replay command. Returns the frame count and the memory
 * growth after the first tenth.
 */
export async function fuzzConversations<T>(
  conversation: fc.Arbitrary<T>,
  play: (input: T) => number | Promise<number>,
  enough = FRAMES,
): Promise<{ readonly frames: number; readonly grownMb: number }> {
  const seed = Number(process.env['SEED'] ?? 1);
  let frames = 0;
  let before = 0;
  const liveBytes = () => {
    collect();
    return process.memoryUsage().heapUsed + process.memoryUsage().arrayBuffers;
  };
  // Short rounds keep fast-check's own memory out of the measurement.
  for (let round = 0; frames < enough; round++) {
    const details = await fc.check(
      fc.asyncProperty(conversation, async (input) => {
        frames += await play(input);
      }),
      { seed: seed + round, numRuns: 200 },
    );
    if (details.failed)
      throw new Error(
        `SEED=${seed + round} FRAMES=2 make suite NAME=simulate ONLY=fuzz\n${fc.defaultReportMessage(details)}`,
      );
    // Let pending work, such as file transfers, finish.
    await yieldToEventLoop();
    if (before === 0 && frames >= enough / 10) before = liveBytes();
  }
  return { frames, grownMb: (liveBytes() - before) / 1e6 };
}
