import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FileRead } from '../../../lib/protocol/reads.ts';
import { type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import type { Report } from '../../link/report.ts';
import { withAppReads } from './app-reads.ts';
import { sidecarPod } from './selected-pods.ts';

const SIDECAR = 'fleet-reload';
const mountAt = (mountPath: string) => [{ name: 'config', mountPath }];

/**
 * The file first changed at second 100, and last at 200. Each container mounts it and started at
 * its second, unless that is null. The file had its present content from second 160 to 180, too.
 */
function observe(state: FileRead['state'], starts: readonly (number | null)[], content = 'new') {
  const containers = starts.map((at, i) => ({
    name: `c${i}`,
    ...(at !== null && { volumeMounts: mountAt('/etc/app') }),
  }));
  const sidecar = {
    name: SIDECAR,
    restartPolicy: 'Always',
    volumeMounts: mountAt('/fleet/volumes/config'),
  };
  const containerStatuses = starts.map((at, i) => ({
    name: `c${i}`,
    state: { running: { startedAt: new Date(1000 * (at ?? 300)).toISOString() } },
  }));
  const pod = stripPod({
    metadata: { uid: 'u', name: 'web' },
    spec: { initContainers: [sidecar], containers },
    status: { phase: 'Running', containerStatuses },
  } as unknown as RawPod);
  const times = { firstAt: 100_000, at: 200_000, same: [{ from: 160_000, to: 180_000 }] };
  const files = [{ file: 'configmaps/web/app.conf', state, ...times }];
  const report: Report = {
    link: { kind: 'connected' },
    booted: true,
    running: { content: 'new', revision: 'r2', at: 200_000, proof: 'Confirmed' },
    asked: null,
    refused: null,
    reads: { content, files, startOnly: [], ...(state === 'Read' && { readAt: 201_000 }) },
  };
  const converted = sidecarPod(pod, true, report, {}, () => 'r2', undefined);
  const { running } = withAppReads(converted, pod, report, SIDECAR);
  return [running?.proof, running?.reads?.files[0]?.state, running?.readAt]
    .filter(Boolean)
    .join(' ');
}

for (const [state, starts, expected, why] of [
  ['Unread', [1], 'Delivered Unread', 'an unread file is not confirmed'],
  ['Unread', [300], 'Confirmed Read', 'a container that has restarted has read the file'],
  ['Unread', [300, 1], 'Delivered Unread', 'each container that mounts the file has to restart'],
  ['Unread', [300, null], 'Confirmed Read', 'a container without the file need not restart'],
  ['Unread', [null], 'Delivered Unread', 'a restart does not repeat an init container'],
  ['Restored', [1], 'Confirmed Read', 'a revert brings back what the app has read'],
  ['Restored', [150], 'Delivered Unread', 'an app that started on the reverted edit still runs it'],
  ['Restored', [170], 'Confirmed Read', 'an app that restarted between two refusals runs stable'],
  ['Restored', [190], 'Delivered Unread', 'an app that started on the second refused edit runs it'],
  ['Unread', [170], 'Confirmed Read', 'an edit that comes back was read by the restart on it'],
  ['Unread', [170, 150], 'Delivered Unread', 'each container needs a start on the present content'],
  ['Unknown', [1], 'Confirmed Unknown', 'a file that is read on request changes no proof'],
  ['Unknown', [300], 'Confirmed Read', 'a container that has restarted holds no older content'],
  ['Read', [1, null], 'Confirmed Read 201000', "the only reader starts the probe's clock"],
  ['Read', [1, 1], 'Confirmed Read', 'a read that may be a neighbour’s starts no clock'],
] as const)
  test(why, () => assert.equal(observe(state, starts), expected));

test('a report about other files is ignored', () => {
  assert.equal(observe('Unread', [1], 'other'), 'Confirmed');
});
