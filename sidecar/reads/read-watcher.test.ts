/** The watcher with real files and the real inotify. The test's own reads stand for the app's. */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { MIN_READ_WATCH_MS } from '../../lib/protocol/reads.ts';
import { swap } from '../files/swap.ts';
import { EMPTY_JOURNAL, type Journal } from '../state/journal.ts';
import { injectedVolumes } from '../testing/volume.ts';
import { type Inotify, openInotify } from './inotify.ts';
import { createReadWatcher } from './read-watcher.ts';

const FIRST = { 'main.conf': 'a', hosts: 'a', '404.html': 'a' };

/** The app reads `main.conf` and `hosts` at its start. `alone` are the keys mounted by subPath. */
function aStartedApp(t: TestContext, { alone = [] as string[], hasInotify = true } = {}) {
  const volumes = injectedVolumes(t, [
    { name: 'web', sources: [{ source: 'configmaps/web' }], alone },
  ]);
  const clock = { now: 0 };
  const instances = new Set<Inotify>();
  const node = { hasInotify, freeWatches: Infinity };
  const open = () => {
    const inotify = node.hasInotify ? openInotify() : null;
    if (inotify === null) return null;
    instances.add(inotify);
    const watch: Inotify['watch'] = (...args) =>
      node.freeWatches-- > 0 ? inotify.watch(...args) : 'Failed';
    return { ...inotify, watch, close: () => instances.delete(inotify) && inotify.close() };
  };
  const onChange = t.mock.fn();
  const create = () =>
    createReadWatcher({
      folders: volumes.folders,
      state: volumes.root,
      now: () => clock.now,
      onChange,
      open,
    });
  const pathOf = (key: string) =>
    alone.includes(key) ? volumes.volume('web', `alone/${key}`) : volumes.at('web', key);
  const read = (...keys: string[]) => keys.map((key) => fs.readFileSync(pathOf(key), 'utf8'));
  let watcher = create();
  let onDisk = volumes.put('r1', { 'configmaps/web': FIRST });
  swap(volumes.folders, onDisk);
  watcher.begin(onDisk);
  read('main.conf', 'hosts');
  const report = () => watcher.report() ?? assert.fail('no report');
  t.after(() => {
    clock.now = Infinity;
    watcher.report();
  });
  return {
    clock,
    node,
    read,
    pathOf,
    report,
    instances,
    onChange,
    watcher: () => watcher,
    edit(texts: Record<string, string>, others: Record<string, string> = FIRST, more = {}): void {
      onDisk = volumes.put('r', { 'configmaps/web': { ...others, ...texts }, ...more });
      watcher.swap(onDisk);
    },
    swapAgain: () => watcher.swap(onDisk),
    restart(journal: Partial<Journal> = {}): void {
      watcher = create();
      watcher.resume({
        ...EMPTY_JOURNAL,
        booted: true,
        good: onDisk as Journal['good'],
        ...journal,
      });
    },
    states: () =>
      report()
        .files.map(
          ({ file, state, isEarlier }) =>
            `${file.split('/')[2]} ${state}${isEarlier ? ' earlier' : ''}`,
        )
        .toSorted(),
  };
}

function aReadyApp(...args: Parameters<typeof aStartedApp>) {
  const app = aStartedApp(...args);
  app.watcher().endStart(0);
  return app;
}

for (const alone of [[], Object.keys(FIRST)]) {
  const mount = alone.length === 0 ? 'a folder' : 'subPath';

  test(`with ${mount}, a changed file is read, unread since the start, or unknown`, (t) => {
    const app = aReadyApp(t, { alone });
    app.edit({ 'main.conf': 'b', hosts: 'b', '404.html': 'b' });
    assert.deepEqual(app.read('hosts'), ['b']);
    assert.deepEqual(app.states(), ['404.html Unknown', 'hosts Read', 'main.conf Unread']);
    assert.equal(app.report().readAgoMs, undefined);

    app.clock.now = 60_000;
    app.read('main.conf', '404.html');
    app.report();
    app.clock.now = 61_000;
    assert.equal(app.report().readAgoMs, 1000);
  });

  test(`with ${mount}, the sidecar's own reads do not count`, (t) => {
    const app = aReadyApp(t, { alone });
    app.edit({ 'main.conf': 'b' });
    app.swapAgain();
    assert.deepEqual(app.states(), ['main.conf Unread']);
    app.read('main.conf');
    assert.deepEqual(app.states(), ['main.conf Read']);
  });
}

test('the kubelet opens a subPath to mount it, which is no read', (t) => {
  const app = aStartedApp(t, { alone: ['404.html'] });
  fs.closeSync(fs.openSync(app.pathOf('404.html'), 'r'));
  app.watcher().endStart(0);
  app.edit({ '404.html': 'b' });
  assert.deepEqual(app.states(), ['404.html Unknown']);
});

test('an emptied file is not called unread', (t) => {
  const app = aReadyApp(t, { alone: ['hosts'] });
  app.edit({ 'main.conf': '', hosts: '' });
  app.read('main.conf', 'hosts');
  assert.deepEqual(app.states(), ['hosts Unknown', 'main.conf Read']);
});

test('a read by a check does not count, and one during a command proves nothing', async (t) => {
  const app = aReadyApp(t);
  app.edit({ 'main.conf': 'b', hosts: 'b' });
  await app.watcher().during('ignored', () => app.read('main.conf', 'hosts'));
  await app.watcher().during('doubtful', () => app.read('hosts'));
  assert.deepEqual(app.states(), ['hosts Unknown', 'main.conf Unread']);
  app.read('main.conf', 'hosts');
  assert.deepEqual(app.states(), ['hosts Read', 'main.conf Read']);
});

test('a file stays unread through later edits, until a reload reads it or it is reverted', (t) => {
  const app = aReadyApp(t);
  app.edit({ 'main.conf': 'b' });
  app.edit({ 'main.conf': 'b', hosts: 'b' });
  app.read('hosts');
  assert.deepEqual(app.states(), ['hosts Read', 'main.conf Unread earlier']);
  assert.equal(app.report().readAgoMs, 0);
  app.edit({ hosts: 'b' });
  assert.deepEqual(app.states(), ['main.conf Restored']);
  app.edit({ 'main.conf': 'c', hosts: 'b' });
  app.edit({ 'main.conf': 'c', hosts: 'c' });
  app.read('main.conf', 'hosts');
  assert.deepEqual(app.states(), ['hosts Read', 'main.conf Read earlier']);
});

test('a file that the app may have cached stays unknown through later edits', (t) => {
  const app = aReadyApp(t);
  app.edit({ '404.html': 'b', 'new.html': 'b' });
  app.edit({ '404.html': 'b', 'new.html': 'b', hosts: 'b' });
  assert.deepEqual(app.states(), ['404.html Unknown earlier', 'hosts Unread']);
});

test('the report tells a swap of the same files from the removal of one', (t) => {
  const app = aReadyApp(t);
  app.edit({}, FIRST, { 'configmaps/not-mounted': { key: 'b' } });
  assert.deepEqual([app.states(), app.report().isSame], [[], true]);
  app.edit({}, { 'main.conf': FIRST['main.conf'] });
  assert.deepEqual([app.states(), app.report().isSame], [[], undefined]);
});

test('the report says when an unread file had its present content before', (t) => {
  const app = aReadyApp(t);
  const editAt = (now: number, ...args: Parameters<typeof app.edit>) => {
    app.clock.now = now;
    app.edit(...args);
    return app.report().files.find(({ file }) => file.endsWith('main.conf'))?.sameAgoMs;
  };
  editAt(100, { 'main.conf': 'b' });
  assert.deepEqual(editAt(110, {}), undefined);
  editAt(200, { 'main.conf': 'c' });
  assert.deepEqual(editAt(210, {}), [{ from: 100, to: 10 }]);
  assert.deepEqual(editAt(300, { 'main.conf': 'b' }), [{ from: 200, to: 190 }]);
  editAt(310, {}, { hosts: 'a' });
  const twice = [
    { from: 220, to: 210 },
    { from: 20, to: 10 },
  ];
  assert.deepEqual(editAt(320, { 'main.conf': 'b' }), twice);
  app.read('main.conf');
  assert.deepEqual(editAt(400, {}), undefined);
});

test('a file that is first read after the pod was Ready is no file of the start', (t) => {
  const app = aStartedApp(t);
  app.clock.now = 60_000;
  app.report();
  app.read('404.html');
  // The operator was away, and says late that the pod is Ready.
  app.watcher().endStart(-50_000);
  app.edit({ 'main.conf': 'b', '404.html': 'b' });
  assert.deepEqual(app.states(), ['404.html Unknown', 'main.conf Unread']);
});

test('an instance is held only for the start, and until the files are read or the time is over', (t) => {
  const app = aStartedApp(t);
  assert.equal(app.instances.size, 1);
  app.watcher().endStart(0);
  assert.equal(app.instances.size, 0);

  app.edit({ hosts: 'b' });
  assert.equal(app.instances.size, 1);
  app.read('main.conf', 'hosts');
  app.report();
  assert.equal(app.instances.size, 0);

  app.edit({ hosts: 'c' });
  app.clock.now += MIN_READ_WATCH_MS;
  assert.deepEqual([app.states(), app.instances.size], [['hosts Unread'], 0]);
});

for (const [isBySwap, startOnly] of [
  [false, ['configmaps/web/main.conf']],
  [true, []],
  [null, []],
] as const)
  test(`an unchanged file that the app skips is named only if the app was told (by the swap: ${isBySwap})`, (t) => {
    const app = aReadyApp(t);
    app.edit({ hosts: 'b' });
    if (isBySwap !== null) app.watcher().noteFired(isBySwap);
    app.read('hosts');
    app.clock.now += MIN_READ_WATCH_MS;
    assert.deepEqual(app.report().startOnly, startOnly);
  });

test('a restarted sidecar remembers an unread file, unless it was in the middle of a reload', (t) => {
  const app = aReadyApp(t);
  app.edit({ 'main.conf': 'b' });
  app.restart();
  assert.deepEqual(app.states(), ['main.conf Unread']);
  app.restart({ try: { step: 'leave' } as Journal['try'] });
  assert.deepEqual(app.states(), ['main.conf Unknown']);
  app.restart({ booted: false });
  assert.equal(app.watcher().report(), null);
});

test('without inotify the files are swapped, and nothing is known', (t) => {
  const app = aReadyApp(t, { hasInotify: false });
  app.edit({ 'main.conf': 'b' });
  assert.deepEqual(app.read('main.conf'), ['b']);
  assert.deepEqual([app.states(), app.report().isBlind], [['main.conf Unknown'], true]);
});

for (const hasInotify of [true, false])
  test(`a sidecar is blind for good only if it lacked inotify at the start (it had it: ${hasInotify})`, (t) => {
    const app = aReadyApp(t, { hasInotify });
    app.node.hasInotify = false;
    app.edit({ hosts: 'b' });
    assert.equal(app.report().isBlind, true);
    app.node.hasInotify = true;
    app.edit({ hosts: 'c' });
    assert.equal(app.report().isBlind, hasInotify ? undefined : true);
  });

test('a read is announced, even if another caller has asked for the report first', async (t) => {
  const app = aReadyApp(t);
  app.edit({ hosts: 'b' });
  app.watcher().noteFired(false);
  await setImmediate();
  app.onChange.mock.resetCalls();

  app.read('main.conf', 'hosts');
  assert.deepEqual([app.states(), app.instances.size], [['hosts Read'], 0]);
  await setImmediate();
  assert.notEqual(app.onChange.mock.callCount(), 0);
});

test('a deleted key that comes back is unread only if its content differs', (t) => {
  const app = aReadyApp(t);
  app.edit({ 'mian.conf': 'a' }, {});
  app.edit({ 'mian.conf': 'b' }, {});
  assert.deepEqual(app.states(), ['mian.conf Unknown']);
  app.edit({ hosts: 'b' });
  assert.deepEqual(app.states(), ['404.html Unknown', 'hosts Unread', 'main.conf Restored']);
});

test('an unread edit stays unread if its key is deleted and comes back', (t) => {
  const app = aReadyApp(t);
  app.edit({ hosts: 'b' });
  app.edit({ 'main.conf': 'a', '404.html': 'a' }, {});
  app.edit({ hosts: 'b' });
  assert.deepEqual(app.states(), ['hosts Unread']);
});

test("the sidecar's own reads do not count if its swap fails", (t) => {
  const app = aReadyApp(t);
  app.edit({ 'main.conf': 'b' });
  fs.rmSync(app.pathOf('hosts'));
  fs.mkdirSync(app.pathOf('hosts'));
  assert.throws(app.swapAgain, /is in the place of "hosts"/);
  assert.deepEqual(app.states(), ['main.conf Unread']);
  app.read('main.conf');
  assert.deepEqual(app.states(), ['main.conf Read']);
});

test('a read that a full event queue has lost leaves no file unread', (t) => {
  const app = aReadyApp(t);
  app.edit({ hosts: 'b' });
  const [inotify = assert.fail('no instance')] = app.instances;
  const other = fs.realpathSync(app.pathOf('404.html'));
  const queueLength = Number(fs.readFileSync('/proc/sys/fs/inotify/max_queued_events', 'utf8'));
  // Each read causes two events, because it also ends the watch.
  for (let events = 0; events <= queueLength; events += 2) {
    inotify.watch(other, true);
    fs.closeSync(fs.openSync(other, 'r'));
  }
  app.read('hosts');
  assert.deepEqual(app.states(), ['hosts Unknown']);
});

test("a sidecar that runs out of watches gives all of them back to the node's apps", (t) => {
  const app = aReadyApp(t);
  app.node.freeWatches = 1;
  app.edit({ 'main.conf': 'b', hosts: 'b' });
  assert.equal(app.instances.size, 0);
  assert.deepEqual(app.states(), ['hosts Unknown', 'main.conf Unknown']);
  assert.equal(app.report().isBlind, true);
});
