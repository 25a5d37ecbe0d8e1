/** Promises I1, I25 and I28, for each way to reload, each kind of probe, and quick and slow reloads. */

import { suite } from 'node:test';
import { abortStory, probeStory, readinessGateStory } from '../../support/probe-stories.ts';

const SETTINGS = [
  { probe: 'exec', reload: 'quick', onFailure: 'Rollback' },
  { probe: 'exec', reload: 'slow', onFailure: 'Pause' },
  { probe: 'default', reload: 'quick', onFailure: 'Pause' },
  { probe: 'default', reload: 'slow', onFailure: 'Rollback' },
  { probe: 'no', reload: 'quick', onFailure: 'Rollback' },
  { probe: 'no', reload: 'slow', onFailure: 'Rollback' },
] as const;

// These stories mostly wait for the kubelet.
suite('probes that are slower than the bakes', { concurrency: 12 }, () => {
  for (const setting of SETTINGS)
    for (const handle of ['signal', 'http', 'fileWatch', 'Watch'] as const)
      probeStory({ ...setting, handle });
  readinessGateStory('Rollback');
  readinessGateStory('Pause');
  abortStory({ handle: 'signal', probe: 'default', reload: 'slow', onFailure: 'Rollback' });
});
