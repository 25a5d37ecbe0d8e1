import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signAwsRequest } from '../../lib/http/auth-headers.ts';
import { sign } from './aws.ts';

// The sidecar's signer is tested with the examples that AWS publishes.
for (const [service, address, body] of [
  ['s3', 'https://s3.example:9000/config/shop/app%20%281%29.yaml', undefined],
  ['appconfig', 'https://appconfig.example/configuration?configuration_token=a%2Bb%2F%3D', undefined],
  ['sqs', 'https://sqs.example/', '{"text":"größer"}'],
] as const)
  test(`the SDK and the sidecar make the same signature for ${address}`, async () => {
    const [url, at] = [new URL(address), new Date()];
    const signing = { service, region: 'eu-central-1', login: ['AKID', 's3cret'] };
    const request = body === undefined ? ({ method: 'GET' } as const) : ({ method: 'POST', body } as const);
    assert.deepEqual(await sign(url, { ...signing, ...request }, at), signAwsRequest(url, { ...signing, at }, {}, body));
  });
