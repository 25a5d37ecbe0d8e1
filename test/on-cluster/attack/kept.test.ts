import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack, type Tenant } from './attack.ts';

const COPY_LABEL = 'fleetreload.dev/copy';
const RULES = ['validatingadmissionpolicybinding', 'fleet-reload-kept', 'fleet-reload-kept-ca'];

attack(
  "a tenant edits the operator's copies to bypass approval: admission refuses it, and without that rule the operator restores them",
  async ({ tenant }) => {
    const waves = [{ upTo: 1, approval: 'Required' }, { upTo: '100%' }];
    await tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', { waves }));
    await until(
      'what pods start on is kept',
      async () => (await valueOf(tenant, 'web-config-stable')) === '1',
    );
    const [revision = ''] = (
      await tenant.kubectl(['get', 'configmaps', '-l', `${COPY_LABEL}=revision`, '-o', 'name'])
    )
      .trim()
      .split('\n');
    assert.match(revision, /^configmap\/web-config-[0-9a-f]{16}$/);

    for (const name of [revision, 'configmap/web-config-stable', 'configmap/fleetreload-ca']) {
      await assert.rejects(
        tenant.kubectl(['delete', name]),
        /this object is managed by Fleet Reload/,
      );
      await assert.rejects(
        tenant.kubectl(['annotate', name, 'a=b']),
        /this object is managed by Fleet Reload/,
      );
    }

    // With our label, a tenant could make the operator delete another user's object.
    await assert.rejects(
      tenant.kubectl(['label', 'configmap', 'web-config', `${COPY_LABEL}=revision`]),
      /this object is managed by Fleet Reload/,
    );

    const rules = await kubectl(['get', ...RULES, '-o', 'yaml']);
    await kubectl(['delete', ...RULES]);
    try {
      await until('the rules hold no more', () =>
        tryWrite(tenant, 'web-config-stable', { a: 'evil' }),
      );
      await until(
        'the operator has written again what pods start on',
        async () => (await valueOf(tenant, 'web-config-stable')) === '1',
      );
      await tryWrite(tenant, 'fleetreload-ca', { 'ca.crt': 'evil' });
      const bundle = () =>
        tenant.kubectl(['get', 'configmap', 'fleetreload-ca', '-o', 'jsonpath={.data}']);
      await until('the operator has written its CA again', async () =>
        (await bundle()).includes('BEGIN CERTIFICATE'),
      );
    } finally {
      await kubectl(['create', '-f', '-'], rules);
    }
  },
);

async function valueOf(tenant: Tenant, name: string): Promise<string> {
  return await tenant.kubectl([
    'get',
    'configmap',
    name,
    '--ignore-not-found',
    '-o',
    'jsonpath={.data.a}',
  ]);
}

/** Returns false if the write is refused. */
async function tryWrite(tenant: Tenant, name: string, data: object): Promise<boolean> {
  return await tenant
    .kubectl(['patch', 'configmap', name, '--type=merge', '-p', JSON.stringify({ data })])
    .then(
      () => true,
      () => false,
    );
}
