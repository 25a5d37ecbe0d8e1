/**
 * Tests how an ExternalConfig gets AWS credentials: a token of the user's ServiceAccount is
 * exchanged for those of an IAM role at AWS STS. The ServiceAccount's annotation `send-to` lists
 * the servers for which the credentials may be used.
 */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createLocate } from '../../lib/http/egress.ts';
import type { HttpAnswer, HttpRequest } from '../../lib/http/http-client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { aConfig, aPoller, aShop, aSource } from '../testing/a-shop.ts';
import { createAssumeRole } from './aws-roles.ts';

const S3 = 'https://s3.eu-central-1.amazonaws.com';
const ARN = 'arn:aws:iam::123456789012:role/shop';
const ROLE = { serviceAccount: 'reader', region: 'eu-central-1' };
const KEYS =
  '<AccessKeyId>ASIA</AccessKeyId><SecretAccessKey>s3cret</SecretAccessKey><SessionToken>session</SessionToken>';
const GRANTED: HttpAnswer = {
  kind: 'answer',
  status: 200,
  body: `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>${KEYS}</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
};
const DENIED: HttpAnswer = {
  kind: 'answer',
  status: 403,
  body: '<ErrorResponse><Error><Code>AccessDenied</Code><Message>token-of-reader</Message></Error></ErrorResponse>',
};

/**
 * The namespace shop with the ServiceAccount reader, and an STS that gives these answers and then
 * GRANTED.
 */
function aCluster(answers: HttpAnswer[] = []) {
  const shop = aShop();
  const annotate = (annotations: object) =>
    shop.put('serviceaccounts', 'reader', { metadata: { name: 'reader', uid: '1', annotations } });
  annotate({
    'eks.amazonaws.com/role-arn': ARN,
    'fleetreload.dev/send-to': `https://sqs.eu-central-1.amazonaws.com, ${S3}`,
  });
  const asked: HttpRequest[] = [];
  const ask = async (question: HttpRequest) => (asked.push(question), answers.shift() ?? GRANTED);
  const clock = { ms: 0 };
  const options = {
    kube: shop.kube,
    ask,
    locate: createLocate(shop.kube, { egressAllow: ['52.94.0.0/16'], egressDeny: [] }),
    now: () => clock.ms,
  };
  return { shop, annotate, asked, clock, options, assumeRole: createAssumeRole(options) };
}

const reasonIn = (result: object) => ('reason' in result ? result.reason : result);

test('the token has the STS audience and is sent only to STS, subject to the address rules', async () => {
  const { shop, asked, assumeRole } = aCluster();
  assert.deepEqual(await assumeRole(ROLE, S3, 'shop'), ['ASIA', 's3cret', 'session']);
  const spec = { audiences: ['sts.amazonaws.com'], expirationSeconds: 600 };
  assert.deepEqual(shop.tokenRequests, [
    { path: '/api/v1/namespaces/shop/serviceaccounts/reader/token', spec },
  ]);
  const [{ origin, body, headers, mayAsk }] = asked as [HttpRequest];
  assert.equal(origin, 'https://sts.eu-central-1.amazonaws.com');
  const form = new URLSearchParams(body);
  assert.deepEqual([form.get('RoleArn'), form.get('WebIdentityToken')], [ARN, 'token-of-reader']);
  assert.equal(headers?.authorization, undefined);
  assert.deepEqual(
    ['169.254.169.254', '10.0.0.1', '52.94.0.1'].map((ip) => mayAsk?.(ip)),
    [false, false, true],
  );
});

for (const [title, role, origin, namespace] of [
  ['a server that the ServiceAccount does not name', ROLE, 'https://evil.example', 'shop'],
  ['a ServiceAccount of another namespace', ROLE, S3, 'blog'],
  // sts.s3.amazonaws.com would be an S3 bucket named `sts`, which must not get the token.
  ['a region that makes the host of STS a bucket', { ...ROLE, region: 's3' }, S3, 'shop'],
  [
    'a region that makes the host of STS a regional bucket',
    { ...ROLE, region: 's3-us-west-2' },
    S3,
    'shop',
  ],
] as const)
  test(`no token is created for ${title}`, async () => {
    const { shop, asked, assumeRole } = aCluster();
    assert.equal(reasonIn(await assumeRole(role, origin, namespace)), 'LoginMissing');
    assert.deepEqual([shop.tokenRequests, asked], [[], []]);
  });

test("the credentials of the program's own pod are never used", async (t) => {
  setEnv(t, {
    AWS_ACCESS_KEY_ID: 'OURS',
    AWS_SECRET_ACCESS_KEY: 'ours',
    AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/ours',
  });
  const { annotate, asked, assumeRole } = aCluster([DENIED]);
  assert.equal(reasonIn(await assumeRole(ROLE, S3, 'shop')), 'LoginRefused');
  assert.doesNotMatch(JSON.stringify(asked), /ours/i);
  annotate({ 'fleetreload.dev/send-to': S3 });
  assert.equal(reasonIn(await assumeRole(ROLE, S3, 'shop')), 'LoginMissing');
});

test('credentials are cached for half an hour, but removing the annotation takes effect immediately', async () => {
  const { annotate, asked, clock, assumeRole } = aCluster();
  await Promise.all([assumeRole(ROLE, S3, 'shop'), assumeRole(ROLE, S3, 'shop')]);
  assert.equal(asked.length, 1);
  clock.ms = 30 * 60_000;
  await assumeRole(ROLE, S3, 'shop');
  assert.equal(asked.length, 2);
  annotate({ 'eks.amazonaws.com/role-arn': ARN });
  assert.equal(reasonIn(await assumeRole(ROLE, S3, 'shop')), 'LoginMissing');
});

for (const [answer, reason, expectedMessage] of [
  [
    DENIED,
    'LoginRefused',
    /^STS answered 403 \(AccessDenied\): check that the role's trust policy names ServiceAccount reader$/,
  ],
  [{ kind: 'answer', status: 503, body: '' }, 'Unreachable', /^STS answered 503/],
  [
    { kind: 'no answer', message: 'does not answer', code: null },
    'Unreachable',
    /^sts.eu-central-1.amazonaws.com does not answer$/,
  ],
  [{ kind: 'never asked', message: 'is not allowed' }, 'AddressRefused', /^sts.* is not allowed/],
] as const)
  test(`an STS failure is reported and not cached: ${expectedMessage.source}`, async () => {
    const { assumeRole } = aCluster([answer]);
    const result = await assumeRole(ROLE, S3, 'shop');
    assert.equal(reasonIn(result), reason);
    assert.match('message' in result ? result.message : '', expectedMessage);
    assert.deepEqual(await assumeRole(ROLE, S3, 'shop'), ['ASIA', 's3cret', 'session']);
  });

test('without permission for the ServiceAccount, the message names the chart value to set', async () => {
  const { options } = aCluster();
  const get = () => Promise.reject(new KubeError('403', { status: 403, reason: 'Forbidden' }));
  const result = await createAssumeRole({ ...options, kube: { ...options.kube, get } })(
    ROLE,
    S3,
    'shop',
  );
  assert.match(JSON.stringify(result), /externalConfig.awsServiceAccounts/);
});

test('an object of S3 is read with a role, and the server does not get the token of the ServiceAccount', async (t) => {
  const { shop, annotate, assumeRole } = aCluster();
  const server = await aSource(t);
  server.answers((_, to) => to.end('limit: 5'));
  annotate({ 'eks.amazonaws.com/role-arn': ARN, 'fleetreload.dev/send-to': server.address });
  const object = {
    address: server.address,
    region: 'eu-central-1',
    bucket: 'config',
    key: 'a',
    file: 'a',
  };
  const poll = aPoller(shop.kube, undefined, undefined, assumeRole);
  await poll(aConfig({ s3: { ...object, credentials: { serviceAccount: { name: 'reader' } } } }));
  assert.deepEqual(shop.read('configmaps', 'app')?.data, { a: 'limit: 5' });
  const headers = server.asked[0]?.headers;
  assert.match(headers?.authorization ?? '', /Credential=ASIA\/.*x-amz-security-token/);
  assert.equal(headers?.['x-amz-security-token'], 'session');
  assert.doesNotMatch(JSON.stringify(headers), /token-of-reader/);
});

function setEnv(t: TestContext, values: Readonly<Record<string, string>>): void {
  const before = process.env;
  process.env = { ...before, ...values };
  t.after(() => void (process.env = before));
}
