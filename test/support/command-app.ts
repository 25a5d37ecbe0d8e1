/** An app that is reloaded by a command, under PodSecurity `restricted` and with a read-only root. */

import assert from 'node:assert/strict';
import { type Pod } from './containers.ts';
import { kubectl } from './kubectl.ts';
import { plugin } from './plugin.ts';
import { API, configOf, createShop, QUICK, servingTemplate, workloadOf } from './shop.ts';
import { type Stage } from './story.ts';

/** The app serves /www. The command copies the version there, and lists each of its runs. */
const COMMAND = `read -r version </files/version; echo "$version" >>/www/runs
case $version in
  typo*) echo "syntax error in $version $PASSWORD"; exit 3 ;;
  slow*) until [ -e /www/go ]; do sleep 0.1; done ;;
  hang) sleep 1001 & sleep 1002 ;;
esac
printf %s "$version" >/www/version`;

type Options = {
  replicas?: number;
  container?: object;
  handle?: object;
  gates?: object;
  objects?: object[];
};

export async function createApp(
  stage: Stage,
  { replicas = 1, container, handle, gates, objects = [] }: Options,
) {
  const shop = await createShop(stage);
  const setHandle = (fields?: object, more?: object) => {
    const exec = { container: 'app', command: ['sh', '-c', COMMAND] };
    const spec = {
      ...QUICK,
      targets: { workload: { kind: 'Deployment', name: 'web' } },
      sources: [{ configMap: { name: 'web' } }],
      handle: { exec, retries: 0, timeout: '45s', ...fields },
      ...more,
    };
    return shop.apply({ apiVersion: API, kind: 'ReloadPolicy', metadata: { name: 'web' }, spec });
  };
  await shop.protect('=manual');
  await shop.run('label', 'namespace', stage.namespace, '--overwrite', RESTRICTED);
  await shop.apply(configOf('web', 'v1'), ...objects);
  await setHandle(handle, gates && { gates });
  await shop.wait('the policy is Healthy', () => shop.status('web').phase === 'Healthy');
  await shop.apply(workloadOf('web', { replicas, more: { template: createTemplate(container) } }));
  const inPod = ({ metadata }: Pod, script: string) =>
    kubectl(['exec', '-n', stage.namespace, metadata.name, '-c', 'app', '--', 'sh', '-c', script]);
  return {
    ...shop,
    setHandle,
    inPod,
    edit: (version: string) => shop.apply(configOf('web', version)),
    reload: (...args: readonly string[]) => plugin([...args, 'web', '-n', stage.namespace]),
    onlyPod: () => shop.pods()[0] ?? assert.fail('there is no pod'),
    runs: async (pod: Pod) => (await inPod(pod, 'cat /www/runs || true')).trim().split('\n'),
    says: (pattern: RegExp) =>
      shop.wait(`the status says ${pattern}`, () => pattern.test(shop.status('web').message ?? '')),
    isProtected: () =>
      shop.wait('all pods are protected and connected', () => {
        const { pods } = shop.status('web');
        return pods?.protected === replicas && pods.connected === replicas;
      }),
  };
}

const RESTRICTED = 'pod-security.kubernetes.io/enforce=restricted';

function createTemplate(fields: object = {}) {
  const { metadata, spec } = servingTemplate('one');
  const containers = spec.containers.map((app) => ({
    ...app,
    command: ['sh', '-c', 'cat /files/version >/www/version; exec httpd -f -p 8080 -h /www'],
    securityContext: { ...app.securityContext, readOnlyRootFilesystem: true },
    volumeMounts: [...app.volumeMounts, { name: 'www', mountPath: '/www' }],
    ...fields,
  }));
  const volumes = [...spec.volumes, { name: 'www', emptyDir: { medium: 'Memory' } }];
  return { metadata, spec: { ...spec, terminationGracePeriodSeconds: 1, containers, volumes } };
}
