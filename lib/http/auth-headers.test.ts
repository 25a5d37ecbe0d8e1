import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signS3Request } from './auth-headers.ts';

const login = ['AKIAIOSFODNN7EXAMPLE', 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY'];
const bucket = 'https://examplebucket.s3.amazonaws.com';

/** The examples of AWS' own documentation. */
const examples = {
  '/?lifecycle': 'fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543',
  '/?max-keys=2&prefix=J': '34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7',
};
for (const [path, signature] of Object.entries(examples)) {
  test(`a request is signed as AWS signs it: ${path}`, () => {
    const { authorization = '' } = signS3Request(
      new URL(`${bucket}${path}`),
      'us-east-1',
      login,
      new Date('2013-05-24T00:00:00Z'),
    );
    assert.equal(authorization.split('Signature=')[1], signature);
  });
}
