/**
 * A stored revision may contain a certificate that has since been renewed in the live Secret.
 * `findExpiries` tells the planner when the old certificate expires.
 */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { revisionOf } from '../../../lib/sources/content.ts';
import { findExpiries } from './expiries.ts';

/** Any two certificates will do, so these come from Node's built-in CAs. */
const [OLD = '', NEW = ''] = rootCertificates;
const withCertificate = (digest: string, text: string) =>
  revisionOf([
    { kind: 'Secret', name: 'tls', digest, files: [{ key: 'tls.crt', bytes: Buffer.from(text) }] },
  ]);

test('only a certificate that the sources have replaced has an expiry', () => {
  const [old, rubbish, live] = [
    withCertificate('a', OLD),
    withCertificate('b', 'rubbish'),
    withCertificate('c', NEW),
  ];
  assert.deepEqual(
    [...findExpiries([old, rubbish, live], live)],
    [[old.name, new X509Certificate(OLD).validToDate.getTime()]],
  );
});
