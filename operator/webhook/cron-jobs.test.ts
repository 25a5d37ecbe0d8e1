import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { judgeLive } from '../../lib/model/live-verdict.ts';
import { withVerdict } from '../../lib/model/testing/records.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { pinCronJobPod } from './cron-jobs.ts';

const MINUTE = 29_000_000;
/** The edit r2 has added the key NEW, and was refused. */
const POLICY = {
  ...aPolicy({ handle: { restart: {} } }),
  status: {
    stableRevision: 'r1',
    sourceRevision: 'r2',
    revisions: [
      { name: 'r1', sources: [{ kind: 'ConfigMap', name: 'app', digest: '0123456789abcdef' }] },
    ],
    memory: {
      sources: [{ source: 'ConfigMap/app', stableKeys: ['OLD'] }],
      progress: withVerdict('refused'),
    },
  },
} as unknown as ReloadPolicy;

const withVariable = (key: string, optional = false) => ({
  containers: [
    {
      name: 'report',
      env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'app', key, optional } } }],
    },
  ],
});
const withFile = (key: string) => ({
  containers: [{ name: 'report', volumeMounts: [{ name: 'config', mountPath: '/config' }] }],
  volumes: [{ name: 'config', configMap: { name: 'app', items: [{ key, path: 'a' }] } }],
});

for (const [spec, isPinned, why] of [
  [withVariable('OLD'), true, 'starts on stable if that has the key of its variable'],
  [withFile('OLD'), true, 'starts on stable if that has the key of its file'],
  [withVariable('NEW', true), true, 'starts on stable if that lacks only an optional key'],
  [withVariable('NEW'), false, 'reads the edit if stable lacks the key of its variable'],
  [withFile('NEW'), false, 'reads the edit if stable lacks the key of its file'],
] as const)
  test(`after a refusal, a CronJob ${why}`, () => {
    const ownerReferences = [{ kind: 'Job', name: `report-${MINUTE}`, controller: true }];
    const pod = { metadata: { ownerReferences }, spec } as PodManifest;
    assert.equal(pinCronJobPod(pod, [POLICY], MINUTE * 60_000) !== null, isPinned);
  });

for (const [codes, isPinned] of [
  [['FleetStopped'], true],
  [['FleetSourceFailed'], true],
  [['AwaitingStage'], false],
  [['StageHeld', 'PodSpecWaits'], false],
] as const)
  test(`with the fleet's hold ${codes.join(' and ')}, a CronJob ${isPinned ? 'starts on stable' : 'reads the edit'}`, () => {
    const ownerReferences = [{ kind: 'Job', name: `report-${MINUTE}`, controller: true }];
    const pod = { metadata: { ownerReferences }, spec: withFile('OLD') } as PodManifest;
    const reasons = codes.map((reason) => ({ reason }));
    const progress = withVerdict(
      judgeLive({ sourceRevision: 'r2', stableRevision: 'r1', reasons }),
    );
    const status = { ...POLICY.status, reasons, memory: { ...POLICY.status?.memory, progress } };
    const policy = { ...POLICY, status } as ReloadPolicy;
    assert.equal(pinCronJobPod(pod, [policy], MINUTE * 60_000) !== null, isPinned);
  });
