import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signAwsRequest } from './auth-headers.ts';

const login = ['AKIAIOSFODNN7EXAMPLE', 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY'];
const bucket = 'https://examplebucket.s3.amazonaws.com';

/** The examples of AWS' own documentation. */
const examples: readonly [string, Record<string, string>, string][] = [
  ['/test.txt', { range: 'bytes=0-9' }, 'f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41'],
  ['/?lifecycle', {}, 'fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543'],
  ['/?max-keys=2&prefix=J', {}, '34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7'],
];
for (const [path, headers, signature] of examples) {
  test(`a request is signAwsRequest as AWS signs it: ${path}`, () => {
    const at = new Date('2013-05-24T00:00:00Z');
    const { authorization = '' } = signAwsRequest(new URL(`${bucket}${path}`), { service: 's3', region: 'us-east-1', login, at }, headers);
    assert.equal(authorization.split('Signature=')[1], signature);
  });
}
