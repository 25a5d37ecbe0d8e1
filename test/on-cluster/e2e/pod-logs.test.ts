/** The operator quotes the log of an app that refused an edit. */

import assert from 'node:assert/strict';
import { badPage, nginxFleet } from '../../support/nginx-fleet.ts';
import { storiesOf } from '../../support/story.ts';

const story = storiesOf(
  nginxFleet({ replicas: 1, waves: [{ upTo: '100%', bake: '1s' }], maxUnavailable: 1 }),
);

story("the reason of a refused edit has nginx's own words", async (fleet) => {
  const { status } = await fleet.rollOut(badPage('v2'));
  assert.equal(status?.outcome, 'RolledBack');
  assert.match(
    status?.message ?? '',
    /^web-\S+ refused \S+: nginx master \d+ kept its workers [\d, ]+ for 3s after SIGHUP; back on \S+; its log says: \[emerg\] .*unknown directive "keepalive_timeot" in \S+:3$/,
  );
});
