/** Ways in which an editor might get around an approval, or around a binding class. */

import assert from 'node:assert/strict';
import { importImage } from '../../support/kubectl.ts';
import {
  API,
  configOf,
  createShop,
  isPinned,
  protectionOf,
  workloadOf,
} from '../../support/shop.ts';
import { story } from '../../support/story.ts';

await importImage('busybox');

type Shop = Awaited<ReturnType<typeof createShop>>;

const CAREFUL = { waves: [{ upTo: '100%', bake: '1s', approval: 'Required' }] };
const RENEWED = { name: 'web', annotations: { 'cert-manager.io/certificate-name': 'x' } };

const policyOf = (className: string, source: object) => ({
  apiVersion: API,
  kind: 'ReloadPolicy',
  metadata: { name: 'web' },
  spec: {
    className,
    targets: { workload: { kind: 'Deployment', name: 'web' } },
    sources: [source],
  },
});

const secretOf = (version: string, metadata: object = { name: 'web' }) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata,
  stringData: { version },
});

function workloadWithSecret() {
  const web = workloadOf('web', { replicas: 1 });
  for (const app of web.spec.template.spec.containers)
    Object.assign(app, { envFrom: [{ secretRef: { name: 'web' } }] });
  return web;
}

async function start(shop: Shop, policy: string, ...objects: readonly object[]) {
  await shop.protect();
  await shop.apply(...objects);
  await shop.isWhole(1);
  await shop.wait('the policy is Healthy', () => shop.status(policy).phase === 'Healthy');
}

function waitForReason(shop: Shop, policy: string, wanted: string) {
  return shop.wait(`the reason is ${wanted}`, () =>
    (shop.status(policy).reasons ?? []).some(({ reason }) => reason === wanted),
  );
}

async function versionOfNextPod(shop: Shop): Promise<string> {
  const before = shop.seen.size;
  await shop.run('delete', 'pods', '--all');
  await shop.wait('the pod has a successor', () => shop.seen.size > before);
  await shop.isWhole(1);
  return await shop.versions();
}

story('an annotation does not make the edit of a ConfigMap a renewal', async (stage) => {
  const shop = await createShop(stage, { ...CAREFUL, renewalApproval: 'Skip' });
  await start(shop, 'deployment-web', configOf('web', '1'), workloadOf('web', { replicas: 1 }));
  await shop.apply({ ...configOf('web', '2'), metadata: RENEWED });
  await waitForReason(shop, 'deployment-web', 'AwaitingApproval');
  assert.equal(await shop.versions(), '1');
});

story(
  'a renewed Secret waits for approval with a warning, until the class lets it skip',
  async (stage) => {
    const shop = await createShop(stage, CAREFUL);
    await start(
      shop,
      'web',
      secretOf('1', RENEWED),
      policyOf(stage.namespace, { secret: { name: 'web' } }),
      workloadWithSecret(),
    );

    await shop.apply(secretOf('2', RENEWED));
    await shop.wait('an Event warns', async () =>
      /may expire.*kubectl reload approve/.test(
        await shop.run('get', 'events', '--field-selector=type=Warning,reason=RenewalUnapproved'),
      ),
    );
    const pause = (paused: boolean) =>
      shop.run('patch', 'rp/web', '--type=merge', '-p', JSON.stringify({ spec: { paused } }));
    await pause(true);
    await waitForReason(shop, 'web', 'PolicyPaused');
    assert.equal(
      await versionOfNextPod(shop),
      '1',
      'a pause does not let new pods read the Secret',
    );

    await pause(false);
    await shop.setClass({ ...CAREFUL, renewalApproval: 'Skip' });
    await shop.wait('the renewal has succeeded', () => shop.status('web').outcome === 'Succeeded');
  },
);

story(
  'a binding class decides about an older Live annotation, and about urgent edits',
  async (stage) => {
    const { namespace } = stage;
    const shop = await createShop(stage, CAREFUL);
    const annotations = { 'fleetreload.dev/delivery': 'Live' };
    await start(
      shop,
      'deployment-web',
      configOf('web', '1'),
      workloadOf('web', { replicas: 1, annotations }),
    );
    await shop.run('label', 'namespace', namespace, `fleetreload.dev/binding-class=${namespace}`);
    await shop.wait('Live is refused', () => protectionOf(shop.status()) === 'InvalidDelivery');

    const metadata = { name: 'web', annotations: { 'fleetreload.dev/urgent': 'now' } };
    await shop.apply({ ...configOf('web', '2'), metadata });
    await waitForReason(shop, 'deployment-web', 'AwaitingApproval');
    assert.equal(await versionOfNextPod(shop), '1');
    const isUrgent = () => shop.status().memory?.progress?.isUrgent === true;
    assert.ok(!isUrgent());
    assert.match(JSON.stringify(shop.status().conditions), /the edit is not urgent/);

    await shop.setClass({ ...CAREFUL, urgentEdits: 'Allow' });
    await shop.wait('the edit is urgent', isUrgent);
    await shop.setClass({ ...CAREFUL, liveSources: 'Allow' });
    await shop.wait('Live is allowed', () => protectionOf(shop.status()) === 'ReadsLive');
  },
);

story('a binding class decides about live and together in a policy', async (stage) => {
  const { namespace } = stage;
  const shop = await createShop(stage, CAREFUL);
  const policyWith = (field: string) =>
    policyOf(namespace, { configMap: { name: 'web', [field]: true } });
  await start(
    shop,
    'web',
    configOf('web', '1'),
    policyWith('live'),
    workloadOf('web', { replicas: 1 }),
  );
  assert.ok(!shop.pods().some(isPinned));
  await shop.run('label', 'namespace', namespace, `fleetreload.dev/binding-class=${namespace}`);
  await shop.wait('live is refused', () => protectionOf(shop.status('web')) === 'InvalidDelivery');
  await shop.apply(configOf('web', '2'));
  await waitForReason(shop, 'web', 'AwaitingApproval');
  assert.equal(await versionOfNextPod(shop), '1');

  await shop.apply(policyWith('together'));
  await waitForReason(shop, 'web', 'ClassUnusable');
  await shop.apply(configOf('web', '3'));
  await shop.setClass({ ...CAREFUL, togetherSources: 'Allow' });
  await shop.wait('the edit has succeeded', () => shop.status('web').outcome === 'Succeeded');
});

story('no new pod gets an urgent Secret before its approval', async (stage) => {
  const shop = await createShop(stage, CAREFUL);
  assert.equal(await versionAfterUrgentEdit(shop), '1');
});

story('with urgentEdits: Allow, new pods get an urgent Secret at once', async (stage) => {
  const shop = await createShop(stage, { ...CAREFUL, urgentEdits: 'Allow' });
  assert.equal(await versionAfterUrgentEdit(shop), '2');
});

async function versionAfterUrgentEdit(shop: Shop): Promise<string> {
  await start(shop, 'deployment-web', secretOf('1'), workloadWithSecret());
  await shop.apply(
    secretOf('2', { name: 'web', annotations: { 'fleetreload.dev/urgent': 'now' } }),
  );
  await waitForReason(shop, 'deployment-web', 'AwaitingApproval');
  return await versionOfNextPod(shop);
}
