/**
 * Tests `kubectl reload off` and `on`. `blue 1` is a pod of the template blue with the config 1.
 */

import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { SYSTEM } from '../../support/operator.ts';
import { plugin } from '../../support/plugin.ts';
import {
  API,
  askPod,
  configOf,
  createShop,
  QUICK,
  servingTemplate,
  workloadOf,
} from '../../support/shop.ts';
import { stays } from '../../support/stays.ts';
import { type Stage, story } from '../../support/story.ts';

const LONG_BAKE = { waves: [{ upTo: 1, bake: '1h' }, { upTo: '100%' }] };
const SIDECAR_POLICY = {
  apiVersion: API,
  kind: 'ReloadPolicy',
  metadata: { name: 'deployment-web' },
  spec: {
    sources: [{ configMap: { name: 'web' } }],
    targets: { selector: { matchLabels: { app: 'shop' } } },
    handle: { fileWatch: {} },
  },
};

async function reload(...args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await plugin(args);
  assert.equal(status, 0, stdout + stderr);
  return stdout;
}

async function scale(program: string, replicas: number): Promise<void> {
  await kubectl(['scale', '-n', SYSTEM, `deployment/${program}`, `--replicas=${replicas}`]);
  const wait =
    replicas === 0
      ? ['wait', '--for=delete', 'pod', '-l', `app.kubernetes.io/name=${program}`]
      : ['rollout', 'status', `deployment/${program}`];
  await kubectl([...wait, '-n', SYSTEM, '--timeout=180s']);
}

/** Two protected pods that answer `blue 1`. */
async function createApp(
  stage: Stage,
  suffix: string,
  { kind = 'Deployment', hasSidecar = false, delivery = 'Restart', waves = QUICK as object } = {},
) {
  const namespace = `${stage.namespace}-${suffix}`;
  const shop = await createShop({ ...stage, namespace }, LONG_BAKE);
  const annotations = { 'fleetreload.dev/delivery': delivery };
  const release = (template: string, version: string) =>
    shop.apply(
      configOf('web', version),
      workloadOf('web', { kind, annotations, more: { template: servingTemplate(template) } }),
    );
  const policy = `${kind.toLowerCase()}-web`;
  const status = () => shop.status(policy);
  const hasReason = (code: string) =>
    shop.wait(
      `${namespace} says ${code}`,
      () => status().reasons?.some(({ reason }) => reason === code) === true,
    );
  await shop.protect(hasSidecar ? '=manual' : '=true');
  const spec = { ...SIDECAR_POLICY.spec, ...waves };
  if (hasSidecar) await shop.apply(configOf('web', '1'), { ...SIDECAR_POLICY, spec });
  await release('blue', '1');
  await shop.answers('blue 1', 'blue 1');
  await reload('pin', policy, '-n', namespace);
  const bakeRelease = async () => {
    await release('green', '2');
    await hasReason('Baking');
  };
  const restart = async () => {
    await shop.run('rollout', 'restart', `${kind}/web`);
    await shop.run('rollout', 'status', `${kind}/web`, '--timeout=180s');
  };
  return {
    ...shop,
    namespace,
    status,
    hasReason,
    bakeRelease,
    files: () => Promise.all(shop.pods().map(async (pod) => (await askPod(pod)).split(' ')[1])),
    restart,
    /** The restart makes no new pod, and does not finish. */
    restartInVain: async () => {
      const listPods = () =>
        shop
          .pods()
          .map(({ metadata }) => metadata.uid)
          .toSorted();
      const before = listPods();
      await shop.run('rollout', 'restart', `${kind}/web`);
      await assert.rejects(shop.run('rollout', 'status', `${kind}/web`, '--timeout=15s'));
      assert.deepEqual(listPods(), before);
    },
    refuseEdit: async () => {
      await shop.apply(configOf('web', '2'));
      await hasReason('Baking');
      await reload('abort', policy, '-n', namespace);
      await shop.wait('the rollback has ended', () => status().outcome === 'Aborted');
      await shop.answers('blue 1', 'blue 1');
    },
    refuseRelease: async () => {
      await bakeRelease();
      await reload('abort', policy, '-n', namespace);
      await hasReason('TemplateRefused');
    },
    /** Returns the check for the time after `on`. */
    fixAndRestart: async (template: string) => {
      const readHistory = async () => [
        await shop.run('get', 'reloads', '-o', 'name'),
        status().quarantined?.map(({ revision }) => revision),
      ];
      const history = await readHistory();
      await shop.apply(configOf('web', 'fix'));
      await restart();
      await shop.answers(`${template} fix`, `${template} fix`);
      const started = shop.seen.size;
      return async () => {
        await shop.wait(
          `the fix is stable in ${namespace}`,
          () => status().stableRevision === status().sourceRevision,
        );
        await shop.run('delete', 'pod', shop.pods()[0]?.metadata.name ?? '');
        await shop.wait('the pod has a successor', () => shop.seen.size > started);
        await shop.answers(`${template} fix`, `${template} fix`);
        assert.match(
          await shop.run('get', 'pods', '-o', 'yaml'),
          /fleetreload.dev\/revision|name: fleet-reload\n/,
        );
        assert.equal(shop.seen.size, started + 1, `no other pod of ${namespace} was replaced`);
        assert.deepEqual(await readHistory(), history);
      };
    },
  };
}

async function assertFirstLine(namespace: string, expected: RegExp): Promise<void> {
  for (const command of ['status', 'get', 'doctor']) {
    const { stdout } = await plugin([command, '-n', namespace]);
    assert.match(stdout.split('\n')[0] ?? '', expected, command);
  }
}

story('off during a release: Kubernetes finishes it, and a fix stays after on', async (stage) => {
  const app = await createApp(stage, 'release');
  const { namespace } = app;
  assert.doesNotMatch(await reload('off', namespace, '--dry-run'), /unfinished edit/);
  await app.bakeRelease();
  assert.match(
    await reload('off', namespace),
    /has an unfinished edit.*kubectl rollout restart deployment\/web/s,
  );
  await app.answers('green 2', 'green 2');
  await assertFirstLine(namespace, /is off in/);
  assert.equal((await plugin(['wait', 'web', '-n', namespace])).status, 5);
  assert.match((await plugin(['undo', 'web', '-n', namespace])).stderr, /Fleet Reload is off in/);
  const keepsFix = await app.fixAndRestart('green');
  await reload('freeze', namespace);
  await reload('on', namespace);
  await keepsFix();
  await assertFirstLine(namespace, /is frozen in/);
});

story(
  'off works without the operator and the webhook, also for refused templates',
  async (stage) => {
    const [watching, sidecar, stateful, refused, baking] = await Promise.all([
      createApp(stage, 'watching', { delivery: 'Watch' }),
      createApp(stage, 'sidecar', { hasSidecar: true }),
      createApp(stage, 'stateful', { kind: 'StatefulSet' }),
      createApp(stage, 'refused'),
      createApp(stage, 'baking'),
    ]);
    await Promise.all([stateful.refuseRelease(), refused.refuseRelease(), baking.bakeRelease()]);
    await stateful.wait('a pod is shielded', () =>
      stateful
        .pods()
        .some(({ metadata }) => metadata.annotations?.['fleetreload.dev/refused-generation']),
    );

    await scale('fleet-reload', 0);
    await assertFirstLine(sidecar.namespace, /has no leader/);
    assert.match(await reload('off', watching.namespace), /rollout restart/);
    await watching.apply(configOf('web', 'fix'));
    await reload('off', sidecar.namespace);
    const sidecarKeepsFix = await sidecar.fixAndRestart('blue');

    await scale('fleet-reload-webhook', 0);
    stage.t.after(() =>
      kubectl(['label', 'namespace', '-l', 'fleetreload.dev/off', 'fleetreload.dev/off-']),
    );
    const output = await reload('off', '-A');
    assert.match(output, /-stateful\/statefulset-web.*is off in/s);
    const checks = await Promise.all(
      [stateful, refused, baking].map((app) => app.fixAndRestart('green')),
    );
    assert.match((await plugin(['on', '-A', '--timeout=1s'])).stderr, /stays off/);
    // These sidecars have lost the operator, so they copy the fix without a restart.
    await watching.answers('blue fix', 'blue fix');

    await Promise.all([scale('fleet-reload', 2), scale('fleet-reload-webhook', 2)]);
    assert.match(await reload('on', '-A', '--timeout=3m'), /is off in \S+-sidecar,/);
    await reload('on', sidecar.namespace);
    await reload('on', watching.namespace);
    await watching.wait(
      'the fix is stable',
      () => watching.status().stableRevision === watching.status().sourceRevision,
    );
    await watching.answers('blue fix', 'blue fix');
    await Promise.all([...checks, sidecarKeepsFix].map((check) => check()));
    assert.equal(stateful.status().quarantined?.length, 1);
  },
);

story(
  'an edit that one pod has read while off is stable, and others follow in waves',
  async (stage) => {
    const apps = await Promise.all([
      createApp(stage, 'pinned'),
      createApp(stage, 'sidecar', { hasSidecar: true, waves: LONG_BAKE }),
    ]);
    await Promise.all(
      apps.map(async (app) => {
        await reload('off', app.namespace);
        await app.apply(configOf('web', 'fix'));
        await app.run('scale', 'deployment/web', '--replicas=3');
        await app.answers('blue 1', 'blue 1', 'blue fix');
        await reload('on', app.namespace);
        await app.hasReason('CatchingUp');
        await app.hasReason('Baking');
        assert.equal(app.status().stableRevision, app.status().sourceRevision);
        assert.equal(app.status().wave, 1);
        await stays(
          'a pod waits for its wave',
          async () => (await app.files()).includes('1'),
          8_000,
        );
        await reload('promote', 'deployment-web', '--full', '-n', app.namespace);
        await app.answers('blue fix', 'blue fix', 'blue fix');
      }),
    );
  },
);

story('without a leader, a new checksum gets its config, unless that was held', async (stage) => {
  const [pinned, sidecar, frozen] = await Promise.all([
    createApp(stage, 'pinned'),
    createApp(stage, 'sidecar', { hasSidecar: true }),
    createApp(stage, 'frozen'),
  ]);
  const stableBefore = new Map([pinned, sidecar].map((app) => [app, app.status().stableRevision]));
  await reload('freeze', frozen.namespace);
  await frozen.apply(configOf('web', '2'));
  await frozen.hasReason('Frozen');
  await scale('fleet-reload', 0);
  await Promise.all(
    [pinned, sidecar].map(async (app) => {
      await app.apply(configOf('web', '2'));
      await app.run('rollout', 'restart', 'deployment/web');
      await app.run('rollout', 'status', 'deployment/web', '--timeout=240s');
      await app.answers('blue 2', 'blue 2');
    }),
  );
  await frozen.restartInVain();
  await frozen.answers('blue 1', 'blue 1');

  await scale('fleet-reload', 2);
  for (const app of [pinned, sidecar]) {
    await app.wait('2 is stable', () => app.status().stableRevision !== stableBefore.get(app));
    await app.run('scale', 'deployment/web', '--replicas=3');
    await app.answers('blue 2', 'blue 2', 'blue 2');
  }
});

story('without a leader, the fix of a refused edit needs no checksum', async (stage) => {
  const apps = await Promise.all([
    createApp(stage, 'pinned'),
    createApp(stage, 'stateful', { kind: 'StatefulSet' }),
    createApp(stage, 'sidecar', { hasSidecar: true, waves: LONG_BAKE }),
    createApp(stage, 'watching', { delivery: 'Watch' }),
  ]);
  await Promise.all(apps.map((app) => app.refuseEdit()));
  await scale('fleet-reload', 0);
  await Promise.all(
    apps.map(async (app) => {
      // An annotation changes the object, and not its content.
      await app.run('annotate', 'configmap/web', 'note=still-bad');
      await app.restartInVain();
      await app.answers('blue 1', 'blue 1');
      await app.apply(configOf('web', 'fix'));
      await app.restart();
      await app.answers('blue fix', 'blue fix');
    }),
  );

  await scale('fleet-reload', 2);
  for (const app of apps) {
    await app.wait(`the fix is stable or on trial in ${app.namespace}`, () => {
      const { sourceRevision, stableRevision, candidateRevision } = app.status();
      return sourceRevision === (candidateRevision ?? stableRevision);
    });
    await app.answers('blue fix', 'blue fix');
  }
});
