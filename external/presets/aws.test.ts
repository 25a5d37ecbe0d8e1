/**
 * There are two implementations of AWS Signature Version 4: `sign` uses the AWS SDK, and the
 * sidecar uses our own `signS3Request`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signS3Request } from '../../lib/http/auth-headers.ts';
import { sign } from './aws.ts';

const [region, login, at] = ['eu-central-1', ['AKID', 's3cret'], new Date(0)];

test('the SDK and the sidecar make the same signature for a bucket', async () => {
  const url = new URL('https://s3.example:9000/config/shop/app%20%281%29.yaml');
  assert.deepEqual(
    await sign(url, { service: 's3', region, login, method: 'GET' }, at),
    signS3Request(url, region, login, at),
  );
});

test('the signature covers an escaped query, and a body that is not ASCII', async () => {
  const url = new URL('https://appconfig.example/configuration?configuration_token=a%2Bb%2F%3D');
  const get = await sign(url, { service: 'appconfig', region, login, method: 'GET' }, at);
  assert.match(
    get['authorization'] ?? '',
    /Signature=fd67ef7fe6ddb92f7e012fc09932b98bd6471819a5df13e361e27d93116287b2$/,
  );
  const post = await sign(
    new URL('https://sqs.example/'),
    { service: 'sqs', region, login, method: 'POST', body: '{"text":"größer"}' },
    at,
  );
  assert.match(
    post['authorization'] ?? '',
    /Signature=c68fa60324ceba91b1ca05e7e45bdf00b0fe120a1549463cf351238a7fd70675$/,
  );
});
