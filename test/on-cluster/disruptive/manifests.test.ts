/** The commands of "With kubectl alone" in docs/operations/install.md. */

import assert from 'node:assert/strict';
import { injectedKind } from '../../support/injected-pods.ts';
import { kubectl } from '../../support/kubectl.ts';
import { badPage, page } from '../../support/nginx-kind.ts';
import { helm, SYSTEM } from '../../support/operator.ts';
import { story } from '../../support/story.ts';
import { createTestApp } from '../../support/test-app.ts';

story(
  'crds/ and deploy/ install an operator that stops a bad edit',
  async ({ namespace, cluster, operator, t }) => {
    // A new user has no CRD and no key. The next story's Helm release must not find these objects
    // either.
    const remove = async () => {
      await kubectl(['delete', '-k', 'deploy/', '--ignore-not-found', '--timeout=180s']);
      await kubectl(['delete', '-f', 'crds/', '--ignore-not-found', '--timeout=180s']);
    };
    t.after(remove);
    await helm('uninstall', '--wait');
    await remove();

    await kubectl(['apply', '-f', 'crds/']);
    await kubectl(['wait', '--for=condition=Established', '-f', 'crds/']);
    await kubectl(['apply', '-k', 'deploy/']);
    await kubectl(['get', 'reloadclass', 'default']);
    await kubectl(['rollout', 'status', 'deployment', '-n', SYSTEM, '--timeout=120s']);
    await operator.settle();

    const testApp = await createTestApp(namespace, injectedKind(2), cluster, operator);
    assert.equal((await testApp.rollOut(badPage('v2'))).status?.outcome, 'RolledBack');
    assert.equal((await testApp.rollOut(page('v3'))).status?.outcome, 'Succeeded');
    await testApp.serves('v3');
  },
);
