import assert from 'node:assert/strict';
import { linesOf } from '../../support/containers.ts';
import { until } from '../../support/until.ts';
import { aPolicy, attack } from './attack.ts';
import { anApp } from './pods.ts';

const PASSWORD = 'correct-horse-battery';

attack(
  'an app refuses a Secret and repeats the password in it: no status, Event, Reload or log of ours has the password',
  async ({ tenant, operator }) => {
    const aLogin = (user: string) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'web-login' },
      stringData: { 'login.json': JSON.stringify({ user, password: PASSWORD }) },
    });
    await tenant.apply(
      aLogin('alice'),
      aPolicy('web', { sources: [{ secret: { name: 'web-login' } }] }),
    );
    await tenant.apply(
      anApp(
        'web',
        { secret: { secretName: 'web-login' } },
        `to.writeHead(500).end(read('login.json'))`,
      ),
    );
    await until(
      'the pod is connected',
      async () => (await tenant.policy('web'))?.status?.pods?.applied === 1,
      120_000,
    );
    await tenant.apply(aLogin('bob'));
    await until(
      'the edit is refused',
      async () => /refused/.test((await tenant.policy('web'))?.status?.message ?? ''),
      120_000,
    );

    const outputs = {
      objects: await tenant.kubectl(['get', 'reloadpolicies,reloads,events', '-o', 'yaml']),
      sidecar: await tenant.kubectl(['logs', 'web', '-c', 'fleet-reload']),
      operator: operator
        .pods()
        .flatMap((pod) => linesOf(pod, 'operator'))
        .join('\n'),
    };
    for (const [where, text] of Object.entries(outputs)) {
      assert.match(
        text,
        where === 'sidecar' ? /"level":"(info|warn)"/ : /web/,
        `${where} says something: ${text.slice(0, 300)}`,
      );
      assert.doesNotMatch(text, new RegExp(PASSWORD), `${where} has the password`);
    }
  },
);
