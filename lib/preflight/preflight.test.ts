import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { KubeError } from '../kube/errors.ts';
import type { Pod } from '../kube/pods.ts';
import { passingTime } from '../kube/testing/passing-time.ts';
import { contentOf } from '../sources/testing/a-store.ts';
import { createChecks } from './preflight.ts';
import { workloadId } from '../kube/workload-id.ts';

const COMMAND = { command: { command: ['nginx', '-t'] } };
const SCHEMA = { jsonSchema: [{ source: 'web', key: 'app.conf', schema: { type: 'number' } }] };
const PODS = [{ owner: workloadId('Deployment', 'web') } as Pod];

test('an edit stays passed even if deleting its check Job times out', async () => {
  const { checks, jobs, pass } = open();
  const verdict = () => checks.verdictOn(aPolicy(COMMAND), contentOf('one'), PODS).kind;
  assert.equal(verdict(), 'running');
  await pass(0);
  jobs.end = 'Complete';
  jobs.isAnswerLost = true;
  await pass(1_000);
  assert.equal(verdict(), 'passed');
  await pass(60_000);
  assert.deepEqual([verdict(), jobs.made, jobs.isThere], ['passed', 1, false]);
});

test('a Job whose deletion failed is deleted when its edit is dropped', async () => {
  const { checks, jobs, pass } = open();
  checks.verdictOn(aPolicy(COMMAND), contentOf('one'), PODS);
  await pass(0);
  jobs.end = 'Complete';
  jobs.stays = true;
  await pass(1_000);
  jobs.stays = false;
  checks.verdictOn(aPolicy(COMMAND), null, PODS);
  await pass(0);
  assert.equal(jobs.isThere, false);
});

test('a check rejects a foreign ConfigMap that has the name of its input', async () => {
  const { checks, jobs, pass } = open();
  const verdict = () => checks.verdictOn(aPolicy(COMMAND), contentOf('bad'), PODS);
  jobs.reads = { metadata: { labels: {} } };
  verdict();
  await pass(0);
  assert.match(
    JSON.stringify(verdict()),
    /somebody else created ConfigMap web-preflight-[0-9a-f]{8}-0, which the check would read/,
  );
  assert.equal(jobs.isThere, false, 'the next Job reads an object of another name');

  jobs.reads = { metadata: { labels: { 'fleetreload.dev/copy': 'check' } } };
  await pass(10_000);
  assert.equal(verdict().kind, 'running', 'a copy from the previous leader is accepted');
  assert.equal(jobs.made, 2);
});

test('an edit is validated against its schema only once', async () => {
  const { checks, judged, pass } = open();
  const policy = aPolicy(SCHEMA);
  checks.verdictOn(policy, contentOf('one'), PODS);
  await pass(3_600_000);
  assert.equal(checks.verdictOn(policy, contentOf('one'), PODS).kind, 'failed');
  assert.equal(judged.times, 1);
});

test('a schema check that was too slow stops failing when it passes, even before the Job starts', async () => {
  const { checks, jobs, judged, pass } = open();
  const policy = aPolicy({ ...SCHEMA, ...COMMAND });
  const verdict = () => checks.verdictOn(policy, contentOf('one'), PODS).kind;
  judged.kind = 'too slow';
  verdict();
  await pass(0);
  assert.equal(verdict(), 'failed');
  judged.kind = 'good';
  jobs.hangs = 'shop';
  await pass(60_000);
  assert.equal(verdict(), 'running');
});

test('a namespace with many checks does not delay other namespaces', async () => {
  const { checks, jobs, pass } = open();
  jobs.hangs = 'noisy';
  for (let i = 0; i < 20; i++)
    checks.verdictOn(aPolicy(COMMAND, `noisy-${i}`, 'noisy'), contentOf('one'), PODS);
  checks.verdictOn(aPolicy(COMMAND, 'web', 'quiet'), contentOf('one'), PODS);
  await pass(0);
  assert.equal(jobs.made, 1);
});

function aPolicy(preflight: object, name = 'web', namespace = 'shop'): ReloadPolicy {
  return ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name, namespace, uid: `${namespace}-${name}`, resourceVersion: '1' },
    spec: {
      sources: [{ configMap: { name: 'web' } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      preflight,
    },
  });
}

/**
 * `hangs`: a namespace whose API calls never return. `reads`: an existing object with the name of
 * the Job's input.
 */
function open() {
  const { time, pass } = passingTime();
  const jobs = {
    made: 0,
    isThere: false,
    end: null as string | null,
    stays: false,
    isAnswerLost: false,
    hangs: '',
    reads: null as object | null,
  };
  const template = { spec: { containers: [{ name: 'nginx', volumeMounts: [] }] } };
  let job: object | null = null;
  const answers = async (path: string) => {
    if (jobs.hangs !== '' && path.includes(`/${jobs.hangs}/`)) await new Promise(() => {});
  };
  const kube = {
    list: async (path: string) => {
      await answers(path);
      return {
        metadata: { resourceVersion: '1' },
        items: path.includes('/deployments') ? [{ spec: { template } }] : [],
      };
    },
    get: async (path: string) => {
      if (path.includes('/configmaps/')) return jobs.reads;
      return (
        job && {
          ...job,
          status: { conditions: jobs.end === null ? [] : [{ type: jobs.end, status: 'True' }] },
        }
      );
    },
    create: async (path: string, body: { readonly metadata: object }) => {
      if (!path.endsWith('/jobs')) {
        if (jobs.reads !== null)
          throw new KubeError('exists', { status: 409, reason: 'AlreadyExists' });
        return body;
      }
      jobs.made++;
      jobs.isThere = true;
      return (job = { ...body, metadata: { ...body.metadata, uid: `job-${jobs.made}` } });
    },
    remove: async () => {
      if (jobs.stays) throw new KubeError('no answer', { status: null, reason: 'Timeout' });
      job = null;
      jobs.isThere = false;
      if (jobs.isAnswerLost) throw new KubeError('no answer', { status: null, reason: 'Timeout' });
      return true;
    },
  };
  const judged = { times: 0, kind: 'bad' as 'bad' | 'good' | 'too slow' };
  const judgeSchemas = async () => {
    judged.times++;
    return { kind: judged.kind, message: 'it is no number' } as const;
  };
  const checks = createChecks({
    kube: kube as never,
    onNews() {},
    log: { warn() {} },
    judgeSchemas,
    time,
  });
  return { checks, jobs, judged, pass };
}
