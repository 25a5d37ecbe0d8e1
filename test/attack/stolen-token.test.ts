import assert from 'node:assert/strict';
import { kubectl } from '../support/kubectl.ts';
import { SYSTEM } from '../support/operator.ts';
import { aSource, attack } from './attack.ts';

const REFUSED = /ValidatingAdmissionPolicy 'fleet-reload-account-(objects|pods)' .* denied request/;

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
      await assert.rejects(asOperator(args), REFUSED, args.join(' '));
  },
);

/** The group may do all that Roles can grant: so it is the rules that refuse. */
function asOperator(args: readonly string[]): Promise<string> {
  return kubectl([
    ...args,
    '--as',
    `system:serviceaccount:${SYSTEM}:fleet-reload`,
    '--as-group',
    'system:masters',
  ]);
}
