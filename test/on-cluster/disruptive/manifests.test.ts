/** The files that `make release` writes for people without Helm, applied as their first lines say. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createFleet } from '../../support/fleet.ts';
import { injectedFleet } from '../../support/injected-pods.ts';
import { kubectl } from '../../support/kubectl.ts';
import { badPage, page } from '../../support/nginx-fleet.ts';
import { helm, SYSTEM } from '../../support/operator.ts';
import { story } from '../../support/story.ts';

story(
  'install.yaml and the kustomization install an operator that stops a bad edit',
  async ({ namespace, cluster, operator, t }) => {
    const folder = mkdtempSync(`${tmpdir()}/manifests-`);
    const install = `${folder}/install.yaml`;
    const env = { HELM: join(dirname(process.env.KUBECTL ?? ''), 'helm'), ...process.env };
    const render = () => {
      execFileSync('hack/release/manifests.sh', ['charts/fleet-reload', folder], { env });
      return readFileSync(install, 'utf8');
    };
    assert.equal(render(), render(), 'nothing in install.yaml is random');
    assert.doesNotMatch(render(), /^kind: (Secret|Job)$|managed-by: Helm|helm\.sh\/hook/m);

    // A new user has no CRD and no key. The next story's Helm release must not find these objects either.
    const remove = () => kubectl(['delete', '-f', install, '--ignore-not-found', '--timeout=180s']);
    t.after(() => remove().finally(() => rmSync(folder, { recursive: true })));
    await helm('uninstall', '--wait');
    await remove();

    await kubectl(['apply', '--server-side', '-f', install]);
    await kubectl(['wait', '--for=condition=Established', 'crd/reloadclasses.fleetreload.dev']);
    await kubectl(['apply', '--server-side', '-k', folder]);
    await kubectl(['get', 'reloadclass', 'default']);
    await kubectl([
      'rollout',
      'status',
      'deployment/fleet-reload-webhook',
      '-n',
      SYSTEM,
      '--timeout=120s',
    ]);
    await operator.settle();

    const fleet = await createFleet(namespace, injectedFleet(2), cluster, operator);
    assert.equal((await fleet.rollOut(badPage('v2'))).status?.outcome, 'RolledBack');
    assert.equal((await fleet.rollOut(page('v3'))).status?.outcome, 'Succeeded');
    await fleet.serves('v3');
  },
);
