/** `web` was edited at 10, and a leader first saw that at 20. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listLostSources, type SourceReader } from './lost-versions.ts';

const OLD: SourceReader = {
  isServing: true,
  isFailing: false,
  gotAt: 5,
  readsLive: () => true,
  isUnknown: false,
};
const UNKNOWN = { ...OLD, isUnknown: true };
const EDITED = { ...OLD, gotAt: 15 };
const CRASHING = { ...EDITED, isServing: false, isFailing: true };

for (const [pods, isLost, why] of [
  [[UNKNOWN, EDITED], true, 'each pod has an unseen template or the edit'],
  [[UNKNOWN, CRASHING], true, 'the edit crashes, and an unseen template serves'],
  [[EDITED, OLD], false, 'a pod is older than the edit, as one from before the label'],
  [[EDITED, { ...EDITED, readsLive: () => false }], false, 'a pod is pinned to it'],
  [[{ ...EDITED, gotAt: 25 }], false, 'the pods have missed the webhook under a leader'],
  [[EDITED, CRASHING], false, 'all pods have the edit, and one crashes on it'],
  [[{ ...UNKNOWN, gotAt: null }], true, 'a sidecar has copied an edit'],
  [[{ ...UNKNOWN, gotAt: null }, CRASHING], false, 'a copied edit may be what a pod crashes on'],
  [[CRASHING], false, 'no pod serves'],
] as const)
  test(`the stable version is ${isLost ? 'lost' : 'kept'} if ${why}`, () => {
    assert.deepEqual(listLostSources(pods, new Map([['web', 10]]), 20), isLost ? ['web'] : []);
  });
