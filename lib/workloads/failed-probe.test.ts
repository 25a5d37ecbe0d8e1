import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../kube/client.ts';
import { readFailedProbe } from './failed-probe.ts';

const HTTP = { httpGet: { path: '/up?token=hunter2' } };
const STATUS = 'HTTP probe failed with statuscode: 503';

async function read(probe: object, message: string, { since = 0, hasEnded = false } = {}) {
  const container = { name: 'app', readinessProbe: probe, livenessProbe: probe };
  const involvedObject = { fieldPath: 'spec.containers{app}' };
  const event = { message, involvedObject, lastTimestamp: '1970-01-01T00:00:05Z' };
  const list = async (path: string) => ({
    items: [path.endsWith('events') ? event : { spec: { containers: [container] } }],
  });
  const pod = { namespace: 'shop', name: 'web-1', uid: 'u' };
  return await readFailedProbe({ list } as unknown as Kube, pod, { since, hasEnded });
}

for (const [probe, output, answer] of [
  [HTTP, `${STATUS}\nhunter2`, 'GET /up answered 503'],
  [HTTP, 'Get "/up?token=hunter2": context deadline exceeded', 'GET /up timed out'],
  [HTTP, 'malformed HTTP response "hunter2"', 'GET /up gave no healthy answer'],
  [{ tcpSocket: { port: 80 } }, 'connect: connection refused', 'port 80 got "connection refused"'],
  [{ exec: { command: ['hunter2'] } }, STATUS, 'its command did not succeed'],
] as const)
  test(`a probe's output is never quoted: ${answer}`, async () =>
    assert.equal((await read(probe, `Readiness probe failed: ${output}`))?.answer, answer));

test('a failure before the rollout is not reported', async () =>
  assert.equal(await read(HTTP, `Readiness probe failed: ${STATUS}`, { since: 6000 }), null));

test('only a probe that can have ended the container explains a restart', async () => {
  const kindOf = async (kind: string, failureThreshold: number) =>
    (await read({ ...HTTP, failureThreshold }, `${kind} probe failed`, { hasEnded: true }))?.kind;
  assert.equal(await kindOf('Readiness', 1), undefined);
  assert.equal(await kindOf('Liveness', 3), undefined);
  assert.equal(await kindOf('Liveness', 1), 'liveness');
});
