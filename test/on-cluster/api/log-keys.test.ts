/**
 * The log of a failed pod is encrypted in the Reload, and the key is stored in a
 * LogKey. Users cannot read that object. They send a dry-run update instead, which an admission
 * policy always denies. The denial contains the key only if the user may read the log of that pod.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { API_VERSION } from '../../../crds/kind.ts';
import { eventually } from '../../support/api-user.ts';
import { applyDefinitions } from '../../support/definitions.ts';
import { helmTemplate, kubectl } from '../../support/kubectl.ts';

const NAME = 'log-keys';
const run = (line: string, input = '') => kubectl(['-n', NAME, ...line.split(' ')], input);
const logKey = (pod: string, key: string, resourceVersion = '') =>
  JSON.stringify({
    apiVersion: API_VERSION,
    kind: 'LogKey',
    metadata: { name: 'web', resourceVersion },
    spec: { pod, key },
  });
let policy = '';
let version = '';

/**
 * Requests the key, and returns the error. The request names the pod `other`, to check that the
 * admission policy looks at the pod of the stored key.
 */
function requestKey(user: string, query = '?dryRun=All'): Promise<string> {
  const path = `/apis/${API_VERSION}/namespaces/${NAME}/logkeys/web${query}`;
  return run(`replace --as=${user} --raw=${path} -f -`, logKey('other', '', version)).catch(String);
}

before(async () => {
  await applyDefinitions();
  await run(`create namespace ${NAME}`);
  const flags = ['--show-only=templates/log-keys.yaml'];
  policy = await helmTemplate(NAME, 'charts/fleet-reload', ...flags);
  await run('apply -f -', policy);
  await run('create role all --verb=update --resource=logkeys.fleetreload.dev');
  await run('create rolebinding all --role=all --group=system:authenticated');
  for (const pod of ['web', 'other']) {
    await run(`create role ${pod} --verb=get --resource=pods/log --resource-name=${pod}`);
    await run(`create rolebinding ${pod} --role=${pod} --user=reads-${pod}`);
  }
  version = await run(
    'create -f - -o jsonpath={.metadata.resourceVersion}',
    logKey('web', 'c0ffee'),
  );
});
after(async () => {
  await run('delete -f -', policy);
  await run(`delete namespace ${NAME} --wait=false`);
});

test("a user who may read the pod's log gets the key", async () => {
  // New admission policies take a moment to become active.
  await eventually(async () => assert.match(await requestKey('reads-web'), /the key is c0ffee/));
});

test('other users do not, even if they may read the log of another pod', async () => {
  for (const user of ['nobody', 'reads-other']) {
    const answer = await requestKey(user);
    assert.match(answer, /you need permission to get pods\/log/);
    assert.doesNotMatch(answer, /c0ffee/);
  }
});

test('no user can change a key, or read it in another way', async () => {
  assert.match(await requestKey('reads-web', ''), /a LogKey cannot be changed/);
  for (const verb of ['get', 'delete'])
    await assert.rejects(run(`${verb} logkey web --as=reads-web`), /Forbidden/);
});
