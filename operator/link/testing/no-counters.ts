/** Test fixture: metrics of the link that count nothing. */

import type { Counters } from '../counters.ts';

export const NO_COUNTERS: Counters = {
  streams: () => {},
  accepted: () => {},
  refused: () => {},
  ended: () => {},
  ignored: () => {},
  outranked: () => {},
  acked: () => {},
  reviewed: () => {},
  sentBytes: () => {},
};
