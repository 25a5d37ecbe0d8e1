/**
 * Tests deliveries: the ways in which an edit reaches the pods in a namespace with the protect
 * label, such as Watch or Restart. Each story covers one way in which a delivery could do harm.
 *
 * `shop.seen` has every pod so far, including deleted ones. A workload has two replicas by default,
 * so a size of 2 means that no pod was replaced, and 4 that each was replaced once.
 */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { importImage, kubectl } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import {
  configOf,
  containerOf,
  createShop,
  POD_SECURITY,
  protectionOf,
  QUICK,
  workloadOf,
} from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';

await importImage('busybox');

const DELIVERY = 'fleetreload.dev/delivery';
const RECREATE = { replicas: 1, more: { strategy: { type: 'Recreate' } } };
const SLOW = {
  waves: [
    { upTo: 1, bake: '1h' },
    { upTo: '100%', bake: '1h' },
  ],
};

/** The app mounts the ConfigMap `files`, and notes what it has read at its start. */
function mountingWorkload(options: Parameters<typeof workloadOf>[1], hasVariables = false) {
  const workload = workloadOf('web', options);
  const { template } = workload.spec;
  const container = {
    ...containerOf('web'),
    command: ['sh', '-c', 'echo "started on $(cat /files/version)"; exec httpd -f -p 8080'],
    volumeMounts: [{ name: 'files', mountPath: '/files' }],
    ...(!hasVariables && { envFrom: [] }),
  };
  const spec = {
    ...template.spec,
    containers: [container],
    volumes: [{ name: 'files', configMap: { name: 'files' } }],
  };
  return { ...workload, spec: { ...workload.spec, template: { ...template, spec } } };
}

/**
 * Deploys the workload in a test namespace, the shop. `haveFiles` and `runs` wait for a version on
 * each pod: `1,2` is one pod on version 1 and one on version 2.
 */
async function openShop(
  stage: Stage,
  workload: ReturnType<typeof workloadOf>,
  classSpec: object = QUICK,
  hasLabel = true,
) {
  const shop = await createShop(stage, classSpec);
  if (hasLabel) await shop.protect();
  await shop.apply(configOf('web', '1'), configOf('files', '1'), workload);
  await shop.isWhole(workload.spec.replicas);

  const names = () => shop.pods().map(({ metadata }) => metadata.name);
  const readFile = (pod: string) =>
    kubectl(['exec', '-n', stage.namespace, pod, '-c', 'app', '--', 'cat', '/files/version']).catch(
      () => '?',
    );
  const files = async () => (await Promise.all(names().map(readFile))).toSorted().join();
  return {
    ...shop,
    haveFiles: (expected: string) =>
      shop.wait(`the files are ${expected}`, async () => (await files()) === expected),
    runs: (expected: string) =>
      shop.wait(`the pods run ${expected}`, async () => (await shop.versions()) === expected),
    says: (words: RegExp, policy?: string) =>
      shop.wait(`the status says ${words}`, () => words.test(shop.status(policy).message ?? '')),
    /** The kubelet allows `exec` before it reports the container as running, but not `logs`. */
    logOf: async (pod = names()[0] ?? '') => {
      await shop.isWhole(names().length);
      return await shop.run('logs', pod, '-c', 'app');
    },
    deleteFirst: () => shop.run('delete', 'pod', names()[0] ?? ''),
    annotate: (value: string) =>
      shop.run('annotate', '--overwrite', 'deployment/web', `${DELIVERY}=${value}`),
  };
}

suite('deliveries', { concurrency: 4 }, () => {
  story(
    'one workload has a watched file and a variable, and only the variable replaces pods',
    async (stage) => {
      const shop = await openShop(
        stage,
        mountingWorkload({ annotations: { [DELIVERY]: 'files=Watch' } }, true),
      );
      await shop.apply(configOf('files', '2'));
      await shop.haveFiles('2,2');
      await shop.says(/is stable: /);
      assert.equal(shop.seen.size, 2);

      await shop.apply(configOf('web', '2'));
      await shop.runs('2,2');
      await shop.haveFiles('2,2');
      assert.equal(shop.seen.size, 4);
    },
  );

  story(
    'a source that keeps changing becomes Live, and an annotation undoes that',
    async (stage) => {
      const waves = [
        { upTo: 1, bake: '20s' },
        { upTo: '100%', bake: '1s' },
      ];
      const shop = await openShop(stage, mountingWorkload({}), { waves });
      const isLive = () => shop.status().deliveries?.[0]?.reason === 'KeepsChanging';

      // Each rollout meets the next edit in its first bake, however slow the machine is.
      let version = 2;
      await shop.apply(configOf('files', '2'));
      for (let rollout = 1; ; rollout++) {
        assert.ok(rollout < 50, 'the source never became Live');
        const isBaking = () =>
          shop.status().rollout === rollout && shop.status().bakeStartTime !== undefined;
        await shop.wait(`rollout ${rollout} is baking`, () => isLive() || isBaking());
        if (isLive()) break;
        await shop.apply(configOf('files', `${++version}`));
      }
      await shop.haveFiles(`${version},${version}`);
      await shop.wait('the last restart has ended', () => shop.status().outcome === 'Succeeded');
      assert.equal(protectionOf(shop.status()), 'ReadsLive');
      assert.match(await shop.run('get', 'events'), /ReadsLive .*ConfigMap\/files=Restart/);

      const created = shop.seen.size;
      await shop.apply(configOf('files', '100'));
      // A change of a pod makes the kubelet refresh its files at once.
      await shop.run('annotate', 'pods', '--all', 'refresh=now');
      await shop.haveFiles('100,100');
      assert.equal(shop.seen.size, created);

      await shop.annotate('ConfigMap/files=Restart');
      await shop.wait('the source is followed again', () => !isLive());
      await shop.apply(configOf('files', '101'));
      await shop.wait('the pods are protected', () => protectionOf(shop.status()) === 'Protected');
    },
  );

  story('a change of delivery replaces no pod, and the next edit still arrives', async (stage) => {
    const shop = await openShop(stage, mountingWorkload({}));
    const edit = async (version: number, podsEverCreated: number) => {
      await shop.apply(configOf('files', `${version}`));
      await shop.haveFiles(`${version},${version}`);
      await shop.says(/is stable: /);
      assert.deepEqual([shop.seen.size, shop.status().rollout], [podsEverCreated, version - 1]);
    };
    const change = async (delivery: string) => {
      const before = shop.status().observedGeneration;
      await shop.annotate(delivery);
      await shop.wait('the policy has changed', () => shop.status().observedGeneration !== before);
    };

    await change('Watch');
    // The pinned pods have no sidecar, so this edit replaces them one last time.
    await edit(2, 4);
    await edit(3, 4);
    await change('Restart');
    await edit(4, 6);
  });

  story(
    'a wrong annotation gets an Event and a condition, and no edit replaces a pod',
    async (stage) => {
      const shop = await openShop(stage, workloadOf('web'));
      await shop.annotate('Nextstart');
      await shop.wait('the condition', () => protectionOf(shop.status()) === 'InvalidDelivery');
      await shop.apply(configOf('web', '2'));
      await shop.says(/waiting for the next pod/);
      assert.match(
        await shop.run('get', 'events'),
        /InvalidDelivery .*Watch, Reload, Restart, NextStart, Live/,
      );
      assert.equal(shop.seen.size, 2);

      await shop.annotate('Restart');
      await shop.runs('2,2');
    },
  );

  story(
    'the next pod is the canary, also right after the edit, and a bad edit goes back',
    async (stage) => {
      const shop = await openShop(stage, workloadOf('web', RECREATE));
      await shop.apply(configOf('web', '2'));
      await shop.deleteFirst();
      await shop.runs('2');
      await shop.says(/is stable: /);

      await shop.apply(configOf('web', 'bad'));
      await shop.says(/kubectl delete pod/);
      const { phase, reasons = [] } = shop.status();
      assert.deepEqual([phase, reasons[0]?.reason], ['Paused', 'RestartNeeded']);
      await shop.deleteFirst();
      await shop.wait('the rollback', () => shop.status().outcome === 'RolledBack');
      await shop.runs('2');
    },
  );

  story(
    'with OnDelete, a pod that a person deletes starts on the edit, whatever the wave',
    async (stage) => {
      const onDelete = { kind: 'StatefulSet', more: { updateStrategy: { type: 'OnDelete' } } };
      const shop = await openShop(stage, mountingWorkload(onDelete), SLOW);
      await shop.apply(configOf('files', '2'));
      await shop.haveFiles('1,2');
      await shop.run('delete', 'pod', 'web-0');
      await shop.haveFiles('2,2');
      assert.match(await shop.logOf('web-0'), /started on 2/);
    },
  );

  story(
    'a pod from before the label gets its edits, and its successor starts on them',
    async (stage) => {
      const shop = await openShop(stage, mountingWorkload(RECREATE), QUICK, false);
      const preview = await plugin(['status', '-n', stage.namespace]);
      assert.match(preview.stdout, /ConfigMap\/files +Watch +its only pod would stop/);

      await shop.protect();
      await shop.wait('the condition', () => protectionOf(shop.status()) === 'SidecarMissing');
      const before = shop.status().stableRevision;
      await shop.apply(configOf('files', '2'));
      await shop.wait('stable follows', () => shop.status().stableRevision !== before);
      assert.equal(shop.status().phase, 'Healthy');

      await shop.deleteFirst();
      await shop.haveFiles('2');
      assert.match(await shop.logOf(), /started on 2/);
      await shop.wait('the protection', () => protectionOf(shop.status()) === 'Protected');
    },
  );

  story(
    'an app without a profile rejects a typo, and its next pod starts on the last good files',
    async (stage) => {
      // The app exits on a typo at its start. Later it only logs one line.
      const script = `
      seen=$(cat /files/version); echo "started on $seen"
      case $seen in typo*) exit 1;; esac
      httpd -p 8080
      while sleep 1; do
        next=$(cat /files/version) || continue
        [ "$next" = "$seen" ] && continue
        seen=$next
        echo "[ERR] client 7 was disconnected"
        case $seen in typo*) echo "[ERR] Failed to reload configuration: hunter2";; esac
      done`;
      const workload = mountingWorkload({ kind: 'StatefulSet', replicas: 1 });
      Object.assign(workload.spec.template.spec.containers[0] ?? {}, {
        command: ['sh', '-c', script],
      });
      const shop = await openShop(stage, workload, { waves: [{ upTo: '100%', bake: '20s' }] });
      const status = () => shop.status('statefulset-web');
      const ends = (rollout: number, outcome: string) =>
        shop.wait(
          `rollout ${rollout} is ${outcome}`,
          () => status().rollout === rollout && status().outcome === outcome,
        );
      await shop.wait('the protection', () => protectionOf(status()) === 'Protected');

      await shop.apply(configOf('files', 'typo'));
      await ends(1, 'RolledBack');
      await ends(2, 'RolledBack');
      assert.equal(status().phase, 'Degraded');
      assert.match(status().message ?? '', /web-0 logged an error about its config/);
      assert.doesNotMatch(JSON.stringify(status()) + (await shop.run('get', 'events')), /hunter2/);

      await shop.deleteFirst();
      await shop.haveFiles('1');
      assert.match(await shop.logOf(), /started on 1/);

      await shop.apply(configOf('files', '2'));
      await ends(3, 'Succeeded');
    },
  );

  story('an only pod stays when the label is removed, and still gets its edits', async (stage) => {
    const shop = await openShop(stage, mountingWorkload(RECREATE));
    await shop.protect('-');
    await shop.hasPolicies('');
    await shop.apply(configOf('files', '2'));
    await shop.haveFiles('2');
    assert.equal(shop.seen.size, 1);
  });

  story('a sidecar that cannot reach the operator still delivers an edit', async (stage) => {
    const workload = mountingWorkload(RECREATE);
    Object.assign(workload.spec.template.spec, {
      dnsPolicy: 'None',
      dnsConfig: { nameservers: ['127.0.0.1'] },
    });
    const shop = await openShop(stage, workload);
    await shop.apply(configOf('files', '2'));
    await shop.haveFiles('2');
    await shop.wait(
      'the status says so',
      () => shop.status().phase === 'Healthy' && protectionOf(shop.status()) === 'SidecarMissing',
    );
  });

  story('an urgent edit skips its bakes, and the next edit does not', async (stage) => {
    const shop = await openShop(
      stage,
      mountingWorkload({ annotations: { [DELIVERY]: 'Watch' } }),
      SLOW,
    );
    await shop.run('annotate', 'configmap/files', 'fleetreload.dev/urgent=incident 1');
    await shop.apply(configOf('files', '2'));
    // This reads the files. While they are unread, the message only asks for a restart.
    await shop.haveFiles('2,2');
    await shop.says(/the edit was urgent/);

    await shop.apply(configOf('files', '3'));
    await shop.says(/wave 1 of 2 is baking/);
    await shop.haveFiles('2,3');
  });

  story('a workload without a ConfigMap gets a change of its variables in waves', async (stage) => {
    const workload = workloadOf('web');
    Object.assign(workload.spec.template.spec.containers[0] ?? {}, {
      envFrom: [],
      env: [{ name: 'version', value: '1' }],
    });
    const shop = await openShop(stage, workload);
    await shop.wait('the protection', () => protectionOf(shop.status()) === 'Protected');
    await shop.run('set', 'env', 'deployment/web', 'version=bad');
    await shop.wait('the rollback', () => shop.status().outcome === 'RolledBack');
    await shop.runs('1,1');
    assert.equal(shop.seen.size, 3);
  });

  story(
    'after a refusal a CronJob starts on the last good content, and a neighbour says that it differs',
    async (stage) => {
      const shop = await openShop(stage, workloadOf('web'));
      const podWith = (script: string) => ({
        securityContext: POD_SECURITY,
        containers: [{ ...containerOf('web'), command: ['sh', '-c', script] }],
      });
      const lenient = workloadOf('lenient');
      Object.assign(lenient.spec.template.spec, podWith('exec httpd -f -p 8080'));
      await shop.apply(lenient);
      await shop.isWhole(4);

      const pause = (paused: boolean) =>
        shop.run(
          'patch',
          'rp/deployment-web',
          '--type=merge',
          '-p',
          JSON.stringify({ spec: { paused } }),
        );
      await pause(true);
      await shop.apply(configOf('web', 'bad'));
      await shop.says(/is stable: /, 'deployment-lenient');
      await pause(false);
      await shop.says(/deployment-lenient has accepted an edit/);
      await shop.says(/deployment-web has refused an edit/, 'deployment-lenient');

      const jobOf = (role: string) => ({
        template: {
          metadata: { labels: { role } },
          spec: { ...podWith('echo $version'), restartPolicy: 'Never' },
        },
      });
      await shop.apply(
        {
          apiVersion: 'batch/v1',
          kind: 'Job',
          metadata: { name: 'migrate' },
          spec: jobOf('migrate'),
        },
        {
          apiVersion: 'batch/v1',
          kind: 'CronJob',
          metadata: { name: 'report' },
          spec: { schedule: '* * * * *', jobTemplate: { spec: jobOf('report') } },
        },
      );
      const outputOf = (role: string) => shop.run('logs', '-l', `role=${role}`).catch(() => '');
      await shop.wait('the CronJob has read stable', async () =>
        (await outputOf('report')).startsWith('1'),
      );
      await shop.wait('the Job has read the edit', async () =>
        (await outputOf('migrate')).startsWith('bad'),
      );
    },
  );
});
