/**
 * A pod's log may contain Secrets, so it is stored encrypted, with the key in a LogKey object. To
 * get the key, a user sends a dry-run update of that object. An admission policy denies it, and
 * includes the key in its message if the user may read the pod's log.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusalOf } from '../kube/errors.ts';
import { decryptLog, encryptLog } from './encrypted-log.ts';

/** A client whose write is denied. `decryptLog` reads the key from the message of that denial. */
function denying(message: string) {
  return { replace: () => Promise.reject(refusalOf('PUT /', 403, { kind: 'Status', message })) };
}

test('an encrypted log can be read only with its own key', async () => {
  let key = '';
  const create = async <T>(_: string, body: object) => {
    ({ key } = (body as { spec: { key: string } }).spec);
    return { metadata: { name: 'web-1-x', resourceVersion: '1' } } as T;
  };
  const lines = ['starting', 'wrong password hunter2'];
  const reload = { namespace: 'shop', name: 'web-1', uid: '1' };
  const log = await encryptLog({ create }, reload, { pod: 'web', container: 'app', lines });

  assert.doesNotMatch(JSON.stringify(log) + atob(log.encrypted.data), /hunter2/);
  assert.deepEqual(await decryptLog(denying(`the key is ${key}`), 'shop', log), lines);
  await assert.rejects(decryptLog(denying(`the key is ${'0'.repeat(64)}`), 'shop', log));
  await assert.rejects(decryptLog(denying('no permission'), 'shop', log), /no permission/);
});
