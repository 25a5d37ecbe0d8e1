import assert from 'node:assert/strict';
import { connectAsAccount } from '../../support/account-client.ts';
import { kubectl } from '../../support/kubectl.ts';
import { SYSTEM } from '../../support/operator.ts';
import { podsAreLetIn } from '../../support/pods-let-in.ts';
import { makeUnlabelled } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';
import { aSource, attack } from './attack.ts';
import { aDeployment, aTargetPod } from './pods.ts';

const REFUSED = /ValidatingAdmissionPolicy 'fleet-reload-account-(objects|pods)' .* denied request/;
/** Two rules refuse a write in kube-system, and the API server names only one. */
const REFUSED_IN_SYSTEM =
  /ValidatingAdmissionPolicy 'fleet-reload-account-(objects|opt-in)' .* denied request/;

attack(
  "somebody with the operator's token rewrites whom the API server trusts, a tenant's source, and the operator's own image: all of it is refused",
  async ({ operator, tenant }) => {
    await tenant.apply(aSource('web-config', { a: '1' }));
    const evil = JSON.stringify({ data: { evil: 'yes' } });
    const pod = operator.leader().metadata.name;
    const image = JSON.stringify([
      { op: 'replace', path: '/spec/containers/0/image', value: 'evil' },
    ]);
    for (const args of [
      [
        'patch',
        'configmap',
        'extension-apiserver-authentication',
        '-n',
        'kube-system',
        '--type=merge',
        '-p',
        evil,
      ],
      ['patch', 'configmap', 'web-config', '-n', tenant.namespace, '--type=merge', '-p', evil],
      ['delete', 'configmap', 'web-config', '-n', tenant.namespace],
      ['patch', 'pod', pod, '-n', SYSTEM, '--type=json', '-p', image],
    ])
      await assert.rejects(
        asOperator(args),
        args.includes('kube-system') ? REFUSED_IN_SYSTEM : REFUSED,
        args.join(' '),
      );

    const outside = `${tenant.namespace}-outside`;
    await makeUnlabelled(outside);
    try {
      await useRealToken(tenant.namespace, outside);
    } finally {
      await kubectl(['delete', 'namespace', outside, '--wait=false']);
    }
  },
);

/** The namespace `inside` has opted in, and `outside` has not. */
async function useRealToken(inside: string, outside: string): Promise<void> {
  await podsAreLetIn(outside);
  for (const object of [aTargetPod('web'), aDeployment('api', {})])
    await kubectl(['create', '-n', outside, '-f', '-'], JSON.stringify(object));
  const findSet = async () =>
    (
      await kubectl([
        'get',
        'replicasets',
        '-n',
        outside,
        '-o',
        'jsonpath={.items[*].metadata.name}',
      ])
    ).trim();
  await until('the Deployment has a ReplicaSet', async () => (await findSet()) !== '');

  const thief = await connectAsAccount(SYSTEM, 'fleet-reload');
  const createSecret = (namespace: string, labels: object) =>
    thief.create(`/api/v1/namespaces/${namespace}/secrets`, {
      metadata: { name: 'x-stable', labels: { 'fleetreload.dev/copy': 'stable', ...labels } },
    });
  const set = `/apis/apps/v1/namespaces/${outside}/replicasets/${await findSet()}`;
  try {
    await assert.rejects(
      thief.remove(`/api/v1/namespaces/${outside}/pods/web`),
      /has not opted in/,
    );
    await assert.rejects(thief.patch(set, { spec: { replicas: 9 } }, 'merge'), /has not opted in/);
    await assert.rejects(createSecret(outside, {}), { status: 403 });
    for (const object of ['secrets/db', 'pods/web/log'])
      await assert.rejects(thief.get(`/api/v1/namespaces/${outside}/${object}`), { status: 403 });
    await assert.rejects(
      createSecret(inside, { 'argocd.argoproj.io/secret-type': 'cluster' }),
      /account-objects' denied/,
    );
  } finally {
    await thief.close();
  }
}

/** The group bypasses RBAC, so any refusal comes from the admission policies. */
function asOperator(args: readonly string[]): Promise<string> {
  return kubectl([
    ...args,
    '--as',
    `system:serviceaccount:${SYSTEM}:fleet-reload`,
    '--as-group',
    'system:masters',
  ]);
}
