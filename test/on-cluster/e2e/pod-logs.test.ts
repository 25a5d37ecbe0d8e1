/** The operator keeps the log of an app that refused an edit. */

import assert from 'node:assert/strict';
import { badPage, nginxKind } from '../../support/nginx-kind.ts';
import { plugin } from '../../support/plugin.ts';
import { storiesOf } from '../../support/story.ts';

const story = storiesOf(
  nginxKind({ replicas: 1, waves: [{ upTo: '100%', bake: '1s' }], maxUnavailable: 1 }),
);

story(
  "kubectl reload get shows nginx's own words for a refused edit, and the status does not",
  async (testApp) => {
    const { status } = await testApp.rollOut(badPage('v2'));
    assert.equal(status?.outcome, 'RolledBack');
    assert.match(
      status?.message ?? '',
      /^web-\S+ refused \S+: nginx master \d+ kept its workers [\d, ]+ for 3s after SIGHUP; back on \S+; kubectl logs -n \S+ web-\S+ -c nginx may say why$/,
    );
    const { stdout } = await plugin(['get', 'web', '-n', testApp.namespace]);
    assert.match(stdout, /\[emerg\] .*unknown directive "keepalive_timeot" in \S+:3/);
  },
);
