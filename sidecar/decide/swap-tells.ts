import { kindOf } from '../handles/index.ts';
import type { Journal } from '../state/journal.ts';
import type { Assign, Handle } from '../../lib/protocol/protocol.ts';

/**
 * An app that watches its files is told by the swap itself, once it may run: to swap is to it what to fire is to another.
 * So the intent is written before the swap, and whoever swaps back tells it again.
 */
export function swapTells({ booted }: Journal, { handle }: Assign): boolean {
  return booted && kindOf(handle).swapTells === true;
}

/** For the journal: how an app is told that forgets it when it starts again. */
export function toKeep({ handle }: Assign): { readonly handle?: Handle } {
  return kindOf(handle).keep === undefined ? {} : { handle };
}
