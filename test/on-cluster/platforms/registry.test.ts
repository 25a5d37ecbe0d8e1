/**
 * Our images are in a registry with a login. Each pod pulls again, so the node's cache hides no
 * missing Secret.
 */

import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { makeSystem, PATIENT_VALUES, SYSTEM } from '../../support/operator.ts';
import { createPlainNginx, hasSidecar, REPLICAS } from '../../support/plain-nginx.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';
import { applyAll, aSecret, runHelmTest, runScript } from './platform.ts';

const REGISTRY = 'localhost:5000';
const values = [
  ...PATIENT_VALUES,
  `image.repository=${REGISTRY}/operator,image.tag=latest,image.pullPolicy=Always`,
  // The tag `latest` implies the pull policy Always.
  `sidecar.image.repository=${REGISTRY}/sidecar,sidecar.image.tag=latest`,
  'imagePullSecrets[0].name=login,sidecar.imagePullSecrets[0].name=login',
];

function aLogin(namespace: string) {
  const config = JSON.stringify({ auths: { [REGISTRY]: { auth: btoa('user:sesame') } } });
  return {
    ...aSecret('login', { '.dockerconfigjson': config }, namespace),
    type: 'kubernetes.io/dockerconfigjson',
  };
}

await runScript('start.sh', 'registry');
await makeSystem();
await applyAll(aLogin(SYSTEM));

story(
  'helm test passes, although a pod without the login cannot pull',
  async ({ t }) => {
    await runHelmTest();
    await kubectl(['run', 'stranger', `--image=${REGISTRY}/sidecar:latest`]);
    t.after(() => kubectl(['delete', 'pod', 'stranger', '--wait=false']));
    await until('the pull is refused', async () =>
      (await kubectl(['get', 'pod', 'stranger', '-o', 'json'])).includes('401 Unauthorized'),
    );
  },
  { values },
);

story(
  'an app pulls the sidecar, and keeps the pull Secret of its ServiceAccount',
  async (stage) => {
    const web = await createPlainNginx(stage, {
      annotations: { 'fleetreload.dev/delivery': 'Reload' },
    });
    await web.apply(aLogin(stage.namespace));
    await web.run('patch', 'serviceaccount/default', '-p', '{"imagePullSecrets":[{"name":"own"}]}');
    await web.protect();
    const { status, stderr } = await web.runCommand(
      `kubectl reload pin --all -n ${stage.namespace}`,
    );
    assert.equal(status, 0, stderr);
    await web.isWhole(REPLICAS);
    for (const pod of web.pods()) {
      assert.ok(hasSidecar(pod));
      assert.ok(
        JSON.stringify(pod).includes('"imagePullSecrets":[{"name":"own"},{"name":"login"}]'),
      );
    }
    await web.edit('v2');
    await web.allServe('v2');
  },
  { values },
);
