import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import { configOf, containerOf, createShop, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

/** The app logs no request, and serves only the page that its variable names. */
function silentApp(page: string) {
  const { template } = workloadOf('web').spec;
  const script = 'echo serving $PAGE; touch /dev/shm/$PAGE; exec httpd -f -p 8080 -h /dev/shm';
  const env = [{ name: 'PAGE', value: page }];
  const containers = [{ ...containerOf('web'), command: ['sh', '-c', script], env }];
  const more = { template: { ...template, spec: { ...template.spec, containers } } };
  return workloadOf('web', { replicas: 3, more });
}

story(
  "the advised HTTP gate refuses a change of env, and get shows the canary's log",
  async (stage) => {
    const shop = await createShop(stage);
    const reload = async (command: string) =>
      (await plugin([...command.split(' '), '-n', stage.namespace])).stdout;
    await shop.protect();
    await shop.apply(configOf('web', '1'), silentApp('orders'));
    await shop.isWhole(3);
    await shop.apply(configOf('web', '2'));
    await shop.wait('the edit succeeds', () => shop.status().outcome === 'Succeeded');

    const advice = /kubectl reload (init \S+ --http-gate) PORT\/PATH/.exec(await reload('status'));
    const policy = await reload(`${advice?.[1] ?? assert.fail('no advice')} 8080/orders`);
    await kubectl(['apply', '-f', '-'], policy);
    await shop.hasPolicies('web');
    await shop.wait('the policy is Healthy', () => shop.status('web').phase === 'Healthy');

    await shop.apply(silentApp('typo'));
    await shop.wait('the change is refused', () => shop.status('web').outcome === 'RolledBack');
    await shop.wait('get shows a log', async () => (await reload('get web')).includes('Log of'));
    assert.match(await reload('get web'), /serving typo/);
  },
);

story('a refused change gives its Deployment a Warning Event', async (stage) => {
  const shop = await createShop(stage);
  await shop.protect();
  await shop.apply(configOf('web', '1'), workloadOf('web'));
  await shop.isWhole(2);
  await shop.apply(configOf('web', 'bad'));
  await shop.wait('the edit is refused', () => shop.status().outcome === 'RolledBack');
  const hasWarning = async () =>
    /Warning +RolledBack/.test(await shop.run('describe', 'deployment/web'));
  await until('kubectl describe shows the warning', hasWarning, 90_000);
});

story('a gate that only observes says why it cannot measure', async (stage) => {
  const prometheus = { address: 'http://169.254.169.254', query: 'up{pod=~"{{pods}}"}' };
  const shop = await createShop(stage, {
    waves: [{ upTo: 1, bake: '1h' }, { upTo: '100%' }],
    gates: {
      errors: { mode: 'Disabled' },
      metrics: [{ name: 'orders', mode: 'Observe', prometheus, max: '1', interval: '15s' }],
    },
  });
  await shop.protect();
  await shop.apply(configOf('web', '1'), workloadOf('web'));
  await shop.isWhole(2);
  await shop.apply(configOf('web', '2'));
  await shop.wait('the canary bakes', () => shop.status().bakeStartTime !== undefined);
  const message = () => shop.status().gates?.find(({ name }) => name === 'orders')?.message ?? '';
  await until('the status names the address', () => message().includes('169.254'), 90_000);
});
