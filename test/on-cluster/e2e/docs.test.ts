/**
 * Runs the commands of a doc page on a real cluster. test/on-cluster/disruptive/docs.test.ts covers
 * the pages that change the installation.
 */

import { kubectl } from '../../support/kubectl.ts';
import { story } from '../../support/story.ts';
import { walk } from '../../support/walkthrough.ts';

story('docs/guides/reloadpolicy.md does what it says', async () => {
  await kubectl(['delete', 'namespace', 'checkout', '--ignore-not-found', '--timeout=120s']);
  await walk('docs/guides/reloadpolicy.md');
});
