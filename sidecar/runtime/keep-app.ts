import { kindOf, type Context } from '../handles/index.ts';
import type { Log } from '../log/json-log.ts';
import { quoting } from '../log/quote.ts';
import { errorSummary } from '../../lib/text/one-line.ts';
import type { TargetPod } from '../state/work.ts';

const EVERY_MS = 2000;

export type Keeping = {
  readonly pod: () => TargetPod;
  readonly context: Omit<Context, 'quote' | 'placed' | 'isBack'>;
  readonly log: Log;
};

/**
 * Keeps an app at what its files say, where its kind of handle has `keep`: a model server that starts again has no model. It looks while nothing else is under
 * way, and `stop` leaves what it does: whoever looks next does the rest. `start` is for each new last good; other kinds cost no timer.
 */
export function keep({ pod, context, log }: Keeping): { start(): void; stop(): void } {
  let timer: NodeJS.Timeout | undefined;
  let doing: AbortController | null = null;
  let said = '';

  const look = async (): Promise<void> => {
    const { good, booted, try: t } = pod().journal;
    if (good?.handle === undefined || !booted || t !== null || doing !== null) return;
    const { signal } = (doing = new AbortController());
    const around = { ...context, placed: good, isBack: true, quote: quoting(good.files.map(({ source }) => source)) };
    try {
      const did = await kindOf(good.handle).keep?.(good.handle, context.now() - good.at, around, signal);
      if (did) log('info', did, { revision: good.revision });
      said = '';
    } catch (error) {
      // A server that starts is asked again and again: the same sentence is said once.
      const because = errorSummary(error);
      if (because !== said && !signal.aborted) log('warn', because, { revision: good.revision });
      said = because;
    }
    doing = null;
  };
  return {
    start: () => {
      clearInterval(timer);
      if (pod().journal.good?.handle !== undefined) timer = setInterval(() => void look(), EVERY_MS);
    },
    stop: () => doing?.abort(),
  };
}
