import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Template } from '../../lib/kube/workloads.ts';
import { INITIAL_PROGRESS } from '../plan/progress.ts';
import { changedTemplates, createTemplateLookup } from './observe-workloads.ts';

const MINUTE = 60_000;
const NOW = 100 * MINUTE;

type Look = { age?: number; ready?: boolean; terminating?: boolean; ended?: boolean };

/** A pod of Deployment web, an hour old and Ready, where nothing else is said. */
const pod = (templateHash: string, { age = 60 * MINUTE, ready = true, terminating = false, ended = false }: Look = {}) =>
  ({
    owner: 'Deployment web',
    templateHash,
    terminating,
    phase: ended ? 'ended' : 'Running',
    bornAt: NOW - age,
    containers: [{ name: 'app', ready, id: null, starts: [], endedAt: null }],
  }) as unknown as Pod;

const template = (hash: string, number: number, { spec = hash, since = 0 } = {}): Template => ({
  namespace: 'shop',
  name: `web-${hash}`,
  owner: 'Deployment web',
  labels: {},
  number,
  spec,
  isBack: false,
  since,
});

const newest = (pods: readonly Pod[], templates: readonly Template[]) => changedTemplates(pods, templates, null)[0];

test('a workload whose pods always had that spec is not told of', () => {
  assert.deepEqual(changedTemplates([pod('a')], [template('a', 1)], null), []);
  assert.deepEqual(changedTemplates([pod('a'), pod('b')], [template('a', 1, { spec: 's' }), template('b', 2, { spec: 's' })], null), []);
});

test('a new spec is told of before there is a pod with it', () => {
  const it = newest([pod('a')], [template('a', 1), template('b', 2, { since: NOW })]);
  assert.deepEqual([it?.template, it?.spec, it?.changedAt], ['web-b', 'b', NOW]);
  assert.deepEqual(it?.before, [{ template: 'web-a', spec: 'a' }]);
  assert.ok((it?.until ?? 0) > NOW);
});

test('an annotation that changes afterwards makes it no newer', () => {
  const templates = [template('a', 1), template('b', 2, { since: 5 }), template('c', 3, { spec: 'b', since: NOW })];
  assert.equal(newest([pod('a'), pod('c')], templates)?.changedAt, 5);
});

for (const [pods, forMs, why] of [
  [[pod('a'), pod('b', { age: MINUTE / 6 })], MINUTE / 3, 'the new pod is Ready, and so young that more are to come'],
  [[pod('a'), pod('b', { age: MINUTE, ready: false })], 9 * MINUTE, 'the new pod is not Ready yet'],
  [[pod('a', { terminating: true }), pod('b', { age: MINUTE })], 9 * MINUTE, 'the last old pod is on its way out'],
  [[pod('a'), pod('b', { age: MINUTE })], null, 'two templates at rest: stopped half way, or with a partition'],
  [[pod('a'), pod('b', { age: 11 * MINUTE, ready: false })], null, 'stuck for ten minutes'],
  [[pod('b', { ready: false })], null, 'no old pod is left'],
  [[pod('a', { ended: true }), pod('b', { ready: false })], null, 'the old pod has ended'],
] as const)
  test(`its owner ${forMs === null ? 'replaces no pods' : 'replaces pods'}: ${why}`, () => {
    const until = newest(pods, [template('a', 1), template('b', 2)])?.until ?? 0;
    assert.equal(until > NOW ? until - NOW : null, forMs);
  });

test('what the pods of a template ran on is looked up in what was recorded', () => {
  const templates = [{ owner: 'Deployment web', template: 'web-a', spec: 'a', revision: 'r1' }];
  const back = [template('a', 3), template('b', 2)];
  assert.equal(changedTemplates([pod('b')], back, { ...INITIAL_PROGRESS, templates })[0]?.ranOn, 'r1');
});

test('a pod without a known template has none', () => {
  const templateOf = createTemplateLookup([template('a', 1)]);
  assert.deepEqual(templateOf(pod('a')), { owner: 'Deployment web', spec: 'a' });
  assert.equal(templateOf(pod('b')), undefined);
  assert.equal(templateOf({ owner: null, templateHash: null }), undefined);
});
