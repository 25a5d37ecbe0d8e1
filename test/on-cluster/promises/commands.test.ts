/** `handle.check` and `gates.exec`. ../e2e/exec.test.ts has the stories of `handle.exec`. */

import assert from 'node:assert/strict';
import { createApp } from '../../support/command-app.ts';
import { kubectl } from '../../support/kubectl.ts';
import { protectionOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';

const sh = (script: string) => ({ container: 'app', command: ['sh', '-c', script] });

const CHECK = sh('! grep typo /files/version || { echo "$PASSWORD"; exit 2; }');

/** The shell is the app. It lists each SIGHUP, and then serves the new version. */
const ON_SIGHUP = `load() { cat /files/version >/www/version; }
trap 'load; echo "$(cat /www/version)" >>/www/runs' HUP
load; httpd -p 8080 -h /www; while :; do sleep 1 & wait $!; done`;

const SECRET = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'db' },
  stringData: { PASSWORD: 'hunter2' },
};

story(
  'a typo that the check refuses never reaches the app, and a checked file that it reads is green (I32)',
  async (stage) => {
    const app = await createApp(stage, {
      container: { command: ['sh', '-c', ON_SIGHUP] },
      handle: { check: CHECK, exec: sh('kill -HUP 1'), retries: 1, timeout: '15s' },
    });
    await app.answers('one v1');
    await app.isProtected();
    const pod = app.onlyPod();

    await app.edit('typo');
    const refused = await app.reload('wait');
    assert.equal(refused.status, 1);
    assert.match(refused.stderr, /^Why: .*the check exited with 2: typo$/m);
    assert.equal(await app.inPod(pod, 'cat /files/version'), 'v1');

    await app.edit('v2');
    const told = await app.reload('wait');
    assert.equal(told.status, 0, told.stderr);
    await app.answers('one v2');
    // The exit code of kill has confirmed nothing.
    const { pods, verdicts } = app.status('web');
    assert.deepEqual([await app.runs(pod), pods?.confirmed], [['v2'], 0]);
    assert.equal(verdicts?.[0]?.reason, 'ReadAndValid');
  },
);

story('a line in the log confirms a reload, and an earlier one does not (I32)', async (stage) => {
  const logging = `trap 'load; grep -q typo /www/version || echo settings reloaded' HUP`;
  const app = await createApp(stage, {
    container: { command: ['sh', '-c', ON_SIGHUP.replace(/^trap .*/m, logging)] },
    handle: { exec: sh('kill -HUP 1'), verify: { log: '^settings reloaded$' }, timeout: '15s' },
  });
  await app.answers('one v1');
  await app.isProtected();

  await app.edit('v2');
  const good = await app.reload('wait');
  assert.equal(good.status, 0, good.stderr);

  await app.edit('typo');
  const silent = await app.reload('wait');
  assert.equal(silent.status, 3, silent.stderr);
  assert.match(silent.stderr, /1 of 1 pods have not logged the line of verify\.log/);
});

story(
  'a pod that is older than the check refuses edits, and its successor checks before a signal',
  async (stage) => {
    const signal = {
      exec: undefined,
      signal: { process: 'app', container: 'app' },
      timeout: '15s',
    };
    const start = 'printf "#!/bin/sh\\n%s" "$0" >/www/app; chmod +x /www/app; exec /www/app';
    const app = await createApp(stage, {
      // The script's file gives the process its name.
      container: {
        command: ['sh', '-c', start, ON_SIGHUP],
        envFrom: [{ secretRef: { name: 'db' } }],
      },
      handle: signal,
      objects: [SECRET],
    });
    await app.answers('one v1');
    await app.isProtected();
    await app.setHandle({ ...signal, check: CHECK });
    await app.wait(
      'the pod needs pin',
      () => protectionOf(app.status('web')) === 'CommandOutdated',
    );
    await app.edit('v2');
    await app.says(/the pod is older than handle.check/);
    assert.deepEqual(await app.runs(app.onlyPod()), ['']);

    await app.reload('pin');
    await app.answers('one v2');
    await app.wait('v2 is stable', () => app.status('web').phase === 'Healthy');
    const before = await app.runs(app.onlyPod());
    await app.edit('typo');
    const { stderr } = await app.reload('wait');
    const [, advice = ''] =
      /check exited with 2.*\nkubectl (exec .*?) may say why/s.exec(stderr) ?? [];
    assert.match(await kubectl(advice.split(' ')), /hunter2/);
    assert.doesNotMatch(
      stderr + (await app.run('get', 'rp,reloads,events', '-o', 'yaml')),
      /hunter2/,
    );
    assert.deepEqual(await app.runs(app.onlyPod()), before);
  },
);

story('a command as a gate stops a wrong edit at one pod, and quotes no Secret', async (stage) => {
  const lookup = sh('! grep wrong /www/version || { echo "$PASSWORD"; exit 4; }');
  const app = await createApp(stage, {
    replicas: 2,
    container: { envFrom: [{ secretRef: { name: 'db' } }] },
    handle: { timeout: '15s' },
    gates: { exec: [{ name: 'lookup', ...lookup, interval: '1s', failures: 2, timeout: '30s' }] },
    objects: [SECRET],
  });
  await app.answers('one v1', 'one v1');
  await app.isProtected();

  await app.edit('wrong');
  const failed = await app.reload('wait');
  assert.equal(failed.status, 1);
  assert.match(failed.stderr, /lookup.*the command exited with 4/);
  await app.answers('one v1', 'one v1');
  const runs = await Promise.all(app.pods().map(app.runs));
  assert.deepEqual(runs.map(String).toSorted(), ['', 'wrong,v1']);
  const shown = await app.run('get', 'rp,reloads,events', '-o', 'yaml');
  assert.doesNotMatch(failed.stderr + shown, /hunter2/);

  await app.edit('v2');
  const done = await app.reload('wait');
  assert.equal(done.status, 0, done.stderr);
  await app.answers('one v2', 'one v2');
});

const NEW_TEMPLATE = { spec: { template: { metadata: { annotations: { checksum: 'typo' } } } } };

for (const way of ['restartOn', 'a release'])
  story(`the check stops a typo at one pod that starts on it, by ${way}`, async (stage) => {
    const isRelease = way === 'a release';
    const restartOn = isRelease ? undefined : { keys: ['version'] };
    const app = await createApp(stage, { replicas: 2, handle: { check: CHECK, restartOn } });
    await app.answers('one v1', 'one v1');
    await app.isProtected();

    // The pause gives the edit and the template one rollout on a slow machine, too.
    await app.setHandle({ check: CHECK, restartOn }, { paused: true });
    await app.edit('typo');
    if (isRelease) await app.run('patch', 'deployment/web', '-p', JSON.stringify(NEW_TEMPLATE));
    await app.setHandle({ check: CHECK, restartOn });
    const failed = await app.reload('wait');
    assert.equal(failed.status, 1, failed.stdout);
    assert.match(failed.stderr, /1 of 2 pods.*handle\.check.*exited with 2: typo/s);
    await app.answers('one v1', 'one v1');

    await app.edit('v2');
    const done = await app.reload('wait');
    assert.equal(done.status, 0, done.stderr);
    await app.answers('one v2', 'one v2');
  });
