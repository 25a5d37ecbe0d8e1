/**
 * The handle `exec`, under PodSecurity `restricted` and with a read-only root. BusyBox's httpd
 * stands in for the app. test/third-party/programs has real programs, also as root and with dash.
 */

import assert from 'node:assert/strict';
import { createApp } from '../../support/command-app.ts';
import { isReady, pidOf, restartsOf } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { protectionOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';

story('a command confirms a good edit, and refuses a typo and a hang on one pod', async (stage) => {
  // A command that the kubelet starts has no parent in the container.
  const probe = '[ -e /www/$(FILE) ] && { [ $PPID = 0 ] || touch /www/repeated; }';
  const container = {
    env: [{ name: 'FILE', value: 'own-hook' }],
    lifecycle: { postStart: { exec: { command: ['touch', '/www/own-hook'] } } },
    readinessProbe: { exec: { command: ['sh', '-c', probe] }, periodSeconds: 1, timeoutSeconds: 5 },
  };
  const app = await createApp(stage, { replicas: 2, container });
  await app.answers('one v1', 'one v1');
  await app.isProtected();

  await app.edit('typo');
  const refused = await app.reload('wait');
  assert.equal(refused.status, 1);
  assert.match(refused.stderr, /the command exited with 3: syntax error in typo\n/);
  const runs = await Promise.all(app.pods().map(app.runs));
  assert.deepEqual(runs.map(String).toSorted(), ['', 'typo,v1']);

  await app.setHandle({ timeout: '3s' });
  await app.edit('hang');
  assert.match((await app.reload('wait')).stderr, /the command did not end within 3/);
  for (const pod of app.pods()) assert.doesNotMatch(await app.inPod(pod, 'ps'), /sleep 100/);

  await app.setHandle();
  await app.edit('v2');
  await app.answers('one v2', 'one v2');
  await app.wait('both are Confirmed', () => app.status('web').pods?.confirmed === 2);
  for (const pod of app.pods())
    await app.wait('the probe is repeated', async () =>
      (await app.inPod(pod, 'ls /www')).includes('repeated'),
    );
  assert.deepEqual([app.seen.size, ...app.pods().map((it) => restartsOf(it, 'app'))], [2, 0, 0]);
});

story(
  'a sidecar that is killed in a command learns its result, and it runs once',
  async (stage) => {
    const app = await createApp(stage, {});
    await app.answers('one v1');
    await app.isProtected();
    await app.edit('slow');
    const pod = app.onlyPod();
    await app.wait('the command runs', async () => (await app.runs(pod)).includes('slow'));
    process.kill(pidOf(pod, 'fleet-reload'), 'SIGKILL');
    await app.wait('the sidecar is back', () => restartsOf(app.onlyPod(), 'fleet-reload') === 1);
    await app.inPod(pod, 'touch /www/go');
    const done = await app.reload('wait');
    assert.equal(done.status, 0, done.stderr);
    assert.deepEqual([await app.runs(pod), restartsOf(app.onlyPod(), 'app')], [['slow'], 0]);
    await app.answers('one slow');
  },
);

story('an app that is killed in a command goes back, and reloads again later', async (stage) => {
  const app = await createApp(stage, {});
  await app.answers('one v1');
  await app.isProtected();
  await app.edit('slow');
  const pod = app.onlyPod();
  await app.wait('the command runs', async () => (await app.runs(pod)).includes('slow'));
  process.kill(pidOf(pod, 'app'), 'SIGKILL');
  const failed = await app.reload('wait');
  assert.equal(failed.status, 1);
  assert.match(failed.stderr, /container app ended during the command/);
  await app.wait('the app is back', () => restartsOf(app.onlyPod(), 'app') === 1);
  await app.answers('one v1');

  await app.edit('v2');
  const done = await app.reload('wait');
  assert.equal(done.status, 0, done.stderr);
  await app.answers('one v2');
  const runs = await app.runs(pod);
  assert.deepEqual([runs.filter((it) => it === 'slow'), runs.at(-1)], [['slow'], 'v2']);
});

story('the output of a pod with a Secret stays in its container', async (stage) => {
  const stringData = { PASSWORD: 'hunter2' };
  const objects = [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData }];
  const container = { envFrom: [{ secretRef: { name: 'db' } }] };
  const app = await createApp(stage, { container, objects });
  await app.answers('one v1');
  await app.edit('typo');
  const { stderr } = await app.reload('wait');
  const [, advice = ''] = /exited with 3.*\bkubectl (exec .*?) may say why/s.exec(stderr) ?? [];
  const { name } = app.onlyPod().metadata;
  assert.match(await kubectl(advice.split(' ')), /in typo hunter2/);
  const shown = [
    stderr,
    (await app.reload('get')).stdout,
    await app.run('get', 'reloadpolicies,reloads,events', '-o', 'yaml'),
    await app.run('logs', name, '--all-containers'),
  ];
  assert.doesNotMatch(shown.join(), /hunter2/);
});

story('a missing program is reported, and its correction arrives by pin', async (stage) => {
  const handle = { exec: { container: 'app', command: ['relaod'] } };
  const app = await createApp(stage, { replicas: 2, handle });
  await app.answers('one v1', 'one v1');
  await app.says(/2 of 2 pods cannot be reloaded .*: container app lacks the program/);
  await app.setHandle({ exec: { container: 'ap', command: ['true'] } });
  await app.says(/there is no container ap: set handle.exec.container to one of app/);
  await app.edit('v2');
  assert.equal((await app.reload('wait')).status, 1);

  await app.setHandle();
  await app.wait('the pods need pin', () => protectionOf(app.status('web')) === 'CommandOutdated');
  assert.match((await app.reload('wait')).stderr, /Next step: .*kubectl reload pin web/);
  const pinned = await app.reload('pin');
  assert.equal(pinned.status, 0, pinned.stderr);
  await app.answers('one v2', 'one v2');
  assert.equal(app.seen.size, 4);
});

story('a hook of another kind keeps its pod, which gets no sidecar', async (stage) => {
  const app = await createApp(stage, {
    container: { lifecycle: { postStart: { sleep: { seconds: 1 } } } },
  });
  await app.answers('one v1');
  await app.says(/container app has a postStart hook that is not a command/);
});

story("a failure of the app's own hook still ends its container", async (stage) => {
  const app = await createApp(stage, {
    container: { lifecycle: { postStart: { exec: { command: ['false'] } } } },
  });
  await app.wait('the container restarts', () =>
    app.pods().some((pod) => restartsOf(pod, 'app') > 0),
  );
  assert.equal(app.pods().some(isReady), false);
  const reasons = await app.run('get', 'events', '-o', 'jsonpath={.items[*].reason}');
  assert.match(reasons, /FailedPostStartHook/);
});

story('an image without sh starts without the sidecar, and the status says why', async (stage) => {
  const server = "require('http').createServer((_, response) => response.end('up')).listen(8080)";
  const app = await createApp(stage, {
    container: { image: 'localhost/node:24', command: ['/usr/bin/node', '-e', server] },
  });
  await app.answers('one up');
  await app.says(/The handle exec needs sh in the image/);
});
