import assert from 'node:assert/strict';
import { test } from 'node:test';
import { troubleOf } from './containers.ts';

for (const [message, cause] of [
  ['failed to sync configmap cache: timed out waiting for the condition', undefined],
  ['failed to sync secret cache: timed out waiting for the condition', undefined],
  ["couldn't find key LEVEL in ConfigMap shop/web", 'config'],
] as const)
  test(`a container ${cause === undefined ? 'is still starting' : 'fails by its config'} if the kubelet says: ${message}`, () => {
    const containerStatuses = [
      {
        name: 'app',
        ready: false,
        state: { waiting: { reason: 'CreateContainerConfigError', message } },
      },
    ];
    assert.equal(troubleOf({ containerStatuses })?.cause, cause);
  });

for (const [message, isQuoted] of [
  ['secret "db" not found', true],
  ['configmap "web-config" not found', true],
  ['secret "db" not found: hunter2', false],
] as const)
  test(`the kubelet's message ${isQuoted ? 'is' : 'is not'} safe beside Secrets: ${message}`, () => {
    const state = { waiting: { reason: 'CreateContainerConfigError', message } };
    const trouble = troubleOf({ containerStatuses: [{ name: 'app', ready: false, state }] });
    assert.equal(trouble?.message.endsWith(`(CreateContainerConfigError): ${message}`), isQuoted);
  });
