/** The ConfigMap was edited at 10. The only pod has started at 15, and usually the leader at 20. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { RevisionContent } from '../../../lib/sources/content.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Report } from '../../link/report.ts';
import { findLostVersions } from './live-readers.ts';

const [STABLE, LIVE] = ['r1', 'r2'].map((name) => ({
  name,
  content: name,
  sources: [{ kind: 'ConfigMap', name: 'web', digest: name, files: [] }],
})) as unknown as [RevisionContent, RevisionContent];

const bootedOn = (content: string) => ({ running: { content, revision: null, at: 15 } });

for (const [managed, report, isLost, why, leaderSince = 20] of [
  [false, undefined, false, 'the pod has only missed the webhook', 5],
  [false, undefined, true, 'the pod reads the ConfigMap itself'],
  [true, bootedOn('r1'), false, 'its sidecar mounts the ConfigMap, and has started on stable'],
  [true, bootedOn('r2'), true, 'its sidecar has started on the edit'],
  [true, { running: null }, true, 'its sidecar has copied an edit'],
  [true, { running: null, refused: {} }, false, 'its sidecar could not take an edit back'],
] as const)
  test(`stable is ${isLost ? 'lost' : 'kept'} if ${why}`, () => {
    const pod = { phase: 'Running', owner: null, readySince: 15, begunAt: 15, managed };
    const lost = findLostVersions({
      progress: { ...INITIAL_PROGRESS, stable: 'r1' },
      contents: [STABLE, LIVE],
      live: { revision: LIVE, editedAt: new Map([['ConfigMap/web', 10]]) },
      pods: [{ ...pod, refersTo: ['ConfigMap/web'] } as unknown as Pod],
      names: {},
      knownTemplates: undefined,
      reportOf: () =>
        report && ({ booted: true, asked: null, refused: null, ...report } as unknown as Report),
      leaderSince,
      now: 20,
    });
    assert.deepEqual(lost, isLost ? STABLE.sources : []);
  });

for (const [report, begunAt, isLost, why] of [
  [bootedOn('r2'), 5, false, 'it is older than the edit'],
  [bootedOn('r2'), 15, true, 'it has started after the edit, too'],
  [{ running: null }, 5, true, 'the other sidecar was cut off for long enough to copy the edit'],
] as const)
  test(`a second pod has not reported yet: stable is ${isLost ? 'lost' : 'kept'} if ${why}`, () => {
    const pod = { phase: 'Running', owner: null, readySince: 15, begunAt: 15, managed: true };
    const pods = [pod, { ...pod, begunAt }] as unknown as Pod[];
    const lost = findLostVersions({
      progress: { ...INITIAL_PROGRESS, stable: 'r1' },
      contents: [STABLE, LIVE],
      live: { revision: LIVE, editedAt: new Map([['ConfigMap/web', 10]]) },
      pods,
      names: {},
      knownTemplates: undefined,
      reportOf: (it) =>
        it === pods[0]
          ? ({ booted: true, asked: null, refused: null, ...report } as unknown as Report)
          : 'unreported',
      leaderSince: 20,
      now: 20,
    });
    assert.deepEqual(lost, isLost ? STABLE.sources : []);
  });

test('stable is kept while no serving pod has reported', () => {
  const pod = { phase: 'Running', owner: null, readySince: 15, begunAt: 15, managed: true };
  const lost = findLostVersions({
    progress: { ...INITIAL_PROGRESS, stable: 'r1' },
    contents: [STABLE, LIVE],
    live: { revision: LIVE, editedAt: new Map([['ConfigMap/web', 10]]) },
    pods: [pod as unknown as Pod],
    names: {},
    knownTemplates: undefined,
    reportOf: () => 'unreported',
    leaderSince: 20,
    now: 20,
  });
  assert.deepEqual(lost, []);
});
