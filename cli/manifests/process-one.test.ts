import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy, healthy } from '../testing/objects.ts';
import { warnOfProcessOne } from './process-one.ts';

const warn = (container: object, policy = aPolicy(healthy)) =>
  warnOfProcessOne(policy, { spec: { containers: [{ name: 'app', ...container }] } });

for (const [script, isWarned] of [
  ['kill 1', true],
  ['sleep 5; /bin/kill -s QUIT 1 && sleep 20', true],
  ['kill -TERM -- "1"', true],
  ['kill  -0 $child 1 2>/dev/null', true],
  ['while kill -0 1; do sleep 1; done', true],
  ['echo stopping > /proc/1/fd/1', true],
  ['test -d /proc/1', true],
  ['ps -o comm= -p 1 | grep app', true],
  ['tail --pid=1 -f /dev/null', true],
  ['pkill -P 1', true],
  ['jcmd 1 Thread.print', true],
  ['python -c "import os; os.kill(1, 15)"', true],
  ['APP_PID=1; kill $APP_PID', true],
  ['kill -1 $(cat /run/app.pid)', false],
  ['kill -s 1 $pid', false],
  ['kill $pid 1>/dev/null', false],
  ['kill $pid; sleep 1', false],
  ['kill $pid\nexit 1', false],
  ['kill $pid || exit 1', false],
  ['kill $(pgrep app | head -n 1)', false],
  ['kill 12', false],
  ['kill %1', false],
  ['cat /proc/12/status /proc/self/status', false],
  ['redis-cli -p 1 ping', false],
] as const)
  test(`${JSON.stringify(script)} ${isWarned ? 'names' : 'does not name'} process 1`, () =>
    assert.equal(warn({ command: ['sh', '-c'], args: [script] }).length > 0, isWarned));

const KILL = { exec: { command: ['kill', '-s', 'QUIT', '1'] } };

test('each hook and probe is checked', () => {
  const probes = { startupProbe: KILL, readinessProbe: KILL, livenessProbe: KILL };
  assert.equal(warn({ ...probes, lifecycle: { postStart: KILL, preStop: KILL } }).length, 5);
});

test('without a signal, the app stays process 1', () => {
  const policy = aPolicy(healthy, 'web', { handle: { fileWatch: {} } });
  assert.deepEqual(warn({ lifecycle: { preStop: KILL } }, policy), []);
});
