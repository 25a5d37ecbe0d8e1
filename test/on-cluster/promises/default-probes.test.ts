/** Promise I25. test/on-cluster/e2e/probes.test.ts has the whole table. */

import { probeStory } from '../../support/probe-stories.ts';

probeStory({ handle: 'signal', probe: 'default', reload: 'slow', onFailure: 'Rollback' });
