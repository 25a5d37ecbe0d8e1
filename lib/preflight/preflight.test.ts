/**
 * Tests the checks that an edit must pass before any pod gets it: a JSON Schema, and a command that
 * runs in a Job. `verdictOn` starts them in the background and returns their current state.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { KubeError } from '../kube/errors.ts';
import { passingTime } from '../kube/testing/passing-time.ts';
import { contentOf } from '../sources/testing/a-store.ts';
import type { Pod } from '../workloads/pods.ts';
import { workloadId } from '../workloads/workload-id.ts';
import { createChecks } from './preflight.ts';

const COMMAND = { command: { command: ['nginx', '-t'] } };
const SCHEMA = { jsonSchema: [{ source: 'web', key: 'app.conf', schema: { type: 'number' } }] };
const PODS = [{ owner: workloadId('Deployment', 'web') } as Pod];

test('an edit stays passed even if deleting its check Job times out', async () => {
  const { checks, jobs, pass } = setUp();
  const verdict = () => checks.verdictOn(aPolicy(COMMAND), contentOf('one'), PODS).kind;
  assert.equal(verdict(), 'running');
  await pass(0);
  jobs.condition = 'Complete';
  jobs.isDeleteAnswerLost = true;
  await pass(1_000);
  assert.equal(verdict(), 'passed');
  await pass(60_000);
  assert.deepEqual([verdict(), jobs.created, jobs.exists], ['passed', 1, false]);
});

test('a Job whose deletion failed is deleted when its edit is dropped', async () => {
  const { checks, jobs, pass } = setUp();
  checks.verdictOn(aPolicy(COMMAND), contentOf('one'), PODS);
  await pass(0);
  jobs.condition = 'Complete';
  jobs.isDeleteFailing = true;
  await pass(1_000);
  jobs.isDeleteFailing = false;
  checks.verdictOn(aPolicy(COMMAND), null, PODS);
  await pass(0);
  assert.equal(jobs.exists, false);
});

test('a check rejects a foreign ConfigMap that has the name of its input', async () => {
  const { checks, jobs, pass } = setUp();
  const verdict = () => checks.verdictOn(aPolicy(COMMAND), contentOf('bad'), PODS);
  jobs.existingInput = { metadata: { labels: {} } };
  verdict();
  await pass(0);
  assert.match(
    JSON.stringify(verdict()),
    /somebody else created ConfigMap web-preflight-[0-9a-f]{8}-0, which the check would read/,
  );
  assert.equal(jobs.exists, false, 'the next Job reads an object of another name');

  jobs.existingInput = { metadata: { labels: { 'fleetreload.dev/copy': 'check' } } };
  await pass(10_000);
  assert.equal(verdict().kind, 'running', 'a copy from the previous leader is accepted');
  assert.equal(jobs.created, 2);
});

test('an edit is validated against its schema only once', async () => {
  const { checks, schemaCheck, pass } = setUp();
  const policy = aPolicy(SCHEMA);
  checks.verdictOn(policy, contentOf('one'), PODS);
  await pass(3_600_000);
  assert.equal(checks.verdictOn(policy, contentOf('one'), PODS).kind, 'failed');
  assert.equal(schemaCheck.times, 1);
});

test('a schema check that was too slow stops failing when it passes, even before the Job starts', async () => {
  const { checks, jobs, schemaCheck, pass } = setUp();
  const policy = aPolicy({ ...SCHEMA, ...COMMAND });
  const verdict = () => checks.verdictOn(policy, contentOf('one'), PODS).kind;
  schemaCheck.kind = 'too slow';
  verdict();
  await pass(0);
  assert.equal(verdict(), 'failed');
  schemaCheck.kind = 'good';
  jobs.hangingNamespace = 'shop';
  await pass(60_000);
  assert.equal(verdict(), 'running');
});

test('a namespace with many checks does not delay other namespaces', async () => {
  const { checks, jobs, pass } = setUp();
  jobs.hangingNamespace = 'noisy';
  for (let i = 0; i < 20; i++)
    checks.verdictOn(aPolicy(COMMAND, `noisy-${i}`, 'noisy'), contentOf('one'), PODS);
  checks.verdictOn(aPolicy(COMMAND, 'web', 'quiet'), contentOf('one'), PODS);
  await pass(0);
  assert.equal(jobs.created, 1);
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

/** Tests steer the fake API server through `jobs`, and advance the clock with `pass(ms)`. */
function setUp() {
  const { time, pass } = passingTime();
  const jobs = {
    created: 0,
    exists: false,
    /** The condition with which the Job has ended, or null while it runs. */
    condition: null as string | null,
    /** A delete times out, and the Job remains. */
    isDeleteFailing: false,
    /** A delete times out, although the Job was deleted. */
    isDeleteAnswerLost: false,
    /** List requests in this namespace never return. */
    hangingNamespace: '',
    /** A ConfigMap that already has the name of the Job's input. */
    existingInput: null as object | null,
  };
  const template = { spec: { containers: [{ name: 'nginx', volumeMounts: [] }] } };
  let job: object | null = null;
  const hangIfConfigured = async (path: string) => {
    if (jobs.hangingNamespace !== '' && path.includes(`/${jobs.hangingNamespace}/`))
      await new Promise(() => {});
  };
  const kube = {
    list: async (path: string) => {
      await hangIfConfigured(path);
      return {
        metadata: { resourceVersion: '1' },
        items: path.includes('/deployments') ? [{ spec: { template } }] : [],
      };
    },
    get: async (path: string) => {
      if (path.includes('/configmaps/')) return jobs.existingInput;
      return (
        job && {
          ...job,
          status: {
            conditions: jobs.condition === null ? [] : [{ type: jobs.condition, status: 'True' }],
          },
        }
      );
    },
    create: async (path: string, body: { readonly metadata: object }) => {
      if (!path.endsWith('/jobs')) {
        if (jobs.existingInput !== null)
          throw new KubeError('exists', { status: 409, reason: 'AlreadyExists' });
        return body;
      }
      jobs.created++;
      jobs.exists = true;
      return (job = { ...body, metadata: { ...body.metadata, uid: `job-${jobs.created}` } });
    },
    remove: async () => {
      if (jobs.isDeleteFailing)
        throw new KubeError('no answer', { status: null, reason: 'Timeout' });
      job = null;
      jobs.exists = false;
      if (jobs.isDeleteAnswerLost)
        throw new KubeError('no answer', { status: null, reason: 'Timeout' });
      return true;
    },
  };
  const schemaCheck = { times: 0, kind: 'bad' as 'bad' | 'good' | 'too slow' };
  const judgeSchemas = async () => {
    schemaCheck.times++;
    return { kind: schemaCheck.kind, message: 'it is no number' } as const;
  };
  const checks = createChecks({
    kube: kube as never,
    onNews() {},
    log: { warn() {} },
    judgeSchemas,
    time,
  });
  return { checks, jobs, schemaCheck, pass };
}

test('a failure is remembered while other content is checked', async () => {
  const { checks, jobs, pass } = setUp();
  const policy = aPolicy(COMMAND);
  const hasFailed = (text: string) => checks.hasFailed(policy.metadata.uid, contentOf(text).name);
  jobs.existingInput = { metadata: { labels: {} } };
  checks.verdictOn(policy, contentOf('bad'), PODS);
  await pass(0);
  checks.verdictOn(policy, contentOf('one'), PODS);
  assert.deepEqual([hasFailed('bad'), hasFailed('one')], [true, false]);
});
