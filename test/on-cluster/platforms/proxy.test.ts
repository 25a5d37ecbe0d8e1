/** Only a real proxy with a login can resolve the hosts under example.com. */

import assert from 'node:assert/strict';
import { after } from 'node:test';
import { GATED_KIND, gated } from '../../support/gated-kind.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { createListener } from '../../support/listener.ts';
import { machine } from '../../support/machine.ts';
import { appConfig } from '../../support/node-kind.ts';
import { makeSystem, PATIENT_VALUES } from '../../support/operator.ts';
import { API } from '../../support/shop.ts';
import { storiesOf } from '../../support/story.ts';
import { until } from '../../support/until.ts';
import { applyAll, aSecret, runScript } from './platform.ts';

const BODY = '{"errors":0}';
const outside = await createListener(BODY);
after(outside.close);
const urlOf = (host: string, path = `/${host}`) =>
  outside.url(path).replace(machine(), `${host}.example.com`);

await runScript('start.sh', 'tinyproxy');
await makeSystem();
await applyAll(aSecret('proxy', { login: 'user:sesame' }), aSecret('chat', { url: urlOf('chat') }));

const story = storiesOf(GATED_KIND, {
  values: [
    ...PATIENT_VALUES,
    `proxy.url=http://${machine().replace(/1$/, '2')}:3128,proxy.loginSecret=proxy`,
    'proxy.hosts={chat.example.com,metrics.example.com,config.example.com}',
    // With a listed network, any name may be allowed until it has been resolved.
    'egress.allow={metrics.example.com,config.example.com,192.0.2.0/24}',
    'messages.receivers[0].name=chat,messages.receivers[0].kind=Slack,messages.receivers[0].secret=chat',
    'externalConfig.enabled=true',
  ],
});

function aGate(name: string, url: string) {
  return { name, json: { url, jsonPath: '$.errors' }, max: '0', noData: 'Pass', interval: '1s' };
}

story(
  'gates, notifications and ExternalConfigs use the proxy, and traffic inside the cluster does not',
  async (testApp) => {
    const { namespace } = testApp;
    await kubectl(['expose', 'deployment/web', '-n', namespace, '--name=own', '--port=8080']);
    await gated(testApp, {
      metrics: [
        aGate('outside', urlOf('metrics')),
        aGate('inside', 'http://own:8080/health/config'),
      ],
    });
    assert.equal((await testApp.rollOut(appConfig('v2'))).status?.outcome, 'Succeeded');
    await testApp.serves('v2');
    await until('a notification has arrived', () => outside.received('/chat').length > 0);
    assert.equal(outside.received('/chat')[0]?.headers['proxy-authorization'], undefined);

    const spec = {
      from: { http: { address: urlOf('config'), file: 'app' } },
      to: { configMap: { name: 'copy' } },
    };
    await applyAll({
      apiVersion: API,
      kind: 'ExternalConfig',
      metadata: { name: 'copy', namespace },
      spec,
    });
    const readCopy = () =>
      kubectl(['get', 'configmap/copy', '-n', namespace, '-o', 'jsonpath={.data.app}']);
    await until('the config is copied', async () => (await readCopy().catch(String)) === BODY);

    const log = await onCluster('log', 'tinyproxy', '-n+1');
    assert.deepEqual(
      new Set(log.match(/(?<=\): CONNECT )[^:]+/g)),
      new Set(['chat.example.com', 'metrics.example.com', 'config.example.com']),
    );
  },
);

story('a gate cannot use the proxy for a host that egress.allow does not name', async (testApp) => {
  await gated(testApp, { metrics: [aGate('stolen', urlOf('chat', '/stolen'))] });
  await testApp.edit(appConfig('v2'));
  await testApp.until(
    'the gate has tried',
    ({ gates, outcome }) =>
      outcome === 'Succeeded' || /did not return JSON/.test(gates?.[0]?.message ?? ''),
  );
  assert.deepEqual(outside.received('/stolen'), []);
});
