// How the page shows the state of a policy, or of a namespace in a shared change. Each state has a
// word and a symbol, so colour is never the only signal.

import { h, mark } from './dom.mjs';

/** @import { GroupView } from '../../show/change-groups.ts' */
/** @import { ProgressState } from '../../show/change-progress.ts' */
/** @import { PolicyView } from '../view.ts' */

/** @typedef {PolicyView['state'] | GroupView['state'] | ProgressState} State */

/** @type {Record<State, [label: string, symbol: string, tone: string]>} */
const LOOKS = {
  Failing: ['Pods are failing', '✗', 'bad'],
  RolledBack: ['Rolled back', '↶', 'bad'],
  Degraded: ['Degraded', '✗', 'bad'],
  Retrying: ['Second try', '↻', 'bad'],
  NeedsApproval: ['Needs approval', '!', 'warn'],
  Progressing: ['Progressing', '●', 'busy'],
  Paused: ['Paused', '‖', 'warn'],
  Stopped: ['Stopped', '■', 'warn'],
  Queued: ['Queued', '○', 'muted'],
  Unseen: ['Not seen yet', '?', 'muted'],
  Healthy: ['Healthy', '✓', 'good'],
  Failed: ['Failed', '✗', 'bad'],
  Aborted: ['Aborted', '✗', 'bad'],
  Undone: ['Undone', '↶', 'bad'],
  Reverting: ['Going back', '↶', 'busy'],
  Running: ['Running', '●', 'busy'],
  Waiting: ['Waiting', '○', 'muted'],
  Withdrawn: ['Withdrawn', '↶', 'muted'],
  Reverted: ['Reverted', '↶', 'muted'],
  Replaced: ['Replaced', '»', 'muted'],
  NotReceived: ['Not received', '–', 'muted'],
  Done: ['Done', '✓', 'good'],
};

/** @param {State} state */
export function lookOf(state) {
  const [label, symbol, tone] = LOOKS[state];
  return { label, symbol, tone };
}

/** @param {State} state */
export function pill(state) {
  const { label, symbol, tone } = lookOf(state);
  return h(`span.pill.${tone}`, {}, mark(symbol), label);
}
