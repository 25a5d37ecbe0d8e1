/** Each test passes the versions of one pod to `stripPod`, in the order of a watch. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Pod, stripPod } from './pods.ts';

const at = (second: number) => new Date(second * 1000).toISOString();
const running = (since: number) => ({ running: { startedAt: at(since) } });
const ended = (since: number, until: number, reason = 'Error') => ({
  terminated: { exitCode: 137, reason, startedAt: at(since), finishedAt: at(until) },
});

type Version = {
  readonly memory?: string;
  readonly cpu?: string;
  readonly state: object;
  readonly lastState?: object;
  readonly isPending?: true;
};

function watch(...versions: readonly Version[]): Pod {
  const strip = (before: Pod | undefined, version: Version) => {
    const { memory = '64Mi', cpu = '1', isPending, ...states } = version;
    const resizePolicy = [
      { resourceName: 'cpu', restartPolicy: 'NotRequired' },
      { resourceName: 'memory', restartPolicy: 'RestartContainer' },
    ];
    const conditions = isPending ? [{ type: 'PodResizePending', status: 'True' }] : [];
    const raw = {
      metadata: { name: 'web-1', uid: 'u', resourceVersion: '1' },
      spec: { containers: [{ name: 'app', resizePolicy, resources: { limits: { memory, cpu } } }] },
      status: { conditions, containerStatuses: [{ name: 'app', ...states }] },
    };
    return stripPod(raw, before);
  };
  return versions.reduce(strip, undefined) ?? assert.fail();
}

const FIRST = { state: running(10) };
const LARGER = { ...FIRST, memory: '128Mi' };
const RESTARTED = { memory: '128Mi', state: running(21), lastState: ended(10, 20) };
const startsIn = ({ containers }: Pod) => containers[0]?.starts.map((ms) => ms / 1000);

test('a container that has stopped for a resize is in no trouble', () => {
  const { trouble, containers } = watch(FIRST, LARGER, { ...LARGER, state: ended(10, 20) });
  assert.equal(trouble, undefined);
  assert.partialDeepStrictEqual(containers[0], { endedAt: null, resizedAt: 20_000 });
});

for (const [title, versions, starts] of [
  ['a restart for a resize is a first start', [LARGER, RESTARTED], [21]],
  [
    'so it stays when the next resize is asked for',
    [LARGER, RESTARTED, { ...RESTARTED, memory: '1Gi' }],
    [21],
  ],
  [
    'a resize that had to wait counts, too',
    [LARGER, { ...LARGER, isPending: true }, LARGER, RESTARTED],
    [21],
  ],
  [
    'a crash after the resize is a restart',
    [LARGER, RESTARTED, { ...LARGER, state: running(31), lastState: ended(21, 30) }],
    [21, 31],
  ],
  [
    'so is a crash while the resize waits for room',
    [LARGER, { ...LARGER, isPending: true }, { ...RESTARTED, isPending: true }],
    [10, 21],
  ],
  [
    'so is a crash after a resize that had to wait, and needed no restart',
    [
      { ...FIRST, cpu: '2', isPending: true },
      { ...FIRST, cpu: '2' },
      { ...RESTARTED, memory: '64Mi', cpu: '2' },
    ],
    [10, 21],
  ],
  [
    'so is a crash after a resize that was taken back',
    [LARGER, { ...LARGER, isPending: true }, FIRST, { ...RESTARTED, memory: '64Mi' }],
    [10, 21],
  ],
  [
    'so is a kill for lack of memory',
    [LARGER, { ...RESTARTED, lastState: ended(10, 20, 'OOMKilled') }],
    [10, 21],
  ],
  [
    'so is a crash after a resize that needs no restart',
    [
      { ...FIRST, cpu: '2' },
      { ...RESTARTED, memory: '64Mi', cpu: '2' },
    ],
    [10, 21],
  ],
] as const)
  test(title, () => assert.deepEqual(startsIn(watch(FIRST, ...versions)), starts));
