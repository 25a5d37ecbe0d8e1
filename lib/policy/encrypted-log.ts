/**
 * Stores a pod's log, which may contain Secrets, so that only users who may read that pod's log can
 * read it. The Reload (the record of a rollout) has the encrypted lines, and a LogKey object has
 * the key.
 * To get the key, a user sends a dry-run update of the LogKey. The admission policy in the chart's
 * log-keys.yaml denies it, and puts the key into the error message if the user may get pods/log.
 */

import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { API_VERSION } from '../../crds/kind.ts';
import type { ReloadStatus } from '../../crds/reload.ts';
import { type Kube, type KubeObject, pathOf } from '../kube/client.ts';
import { KubeError } from '../kube/errors.ts';
import { BACKUP_EXCLUSIONS } from '../sources/backup-labels.ts';
import type { AppLog } from '../workloads/pod-log.ts';

export type EncryptedLog = NonNullable<ReloadStatus['log']>;

const LOG_KEYS = { apiVersion: API_VERSION, plural: 'logkeys' };
const TYPE = { apiVersion: API_VERSION, kind: 'LogKey' };
const CIPHER = 'aes-256-gcm';
const IV_BYTES = 12;
const TAG_BYTES = 16;
const KEY_IN_ANSWER = /the key is ([0-9a-f]{64})/;

/** Encrypts the lines with a new key, which is deleted with the Reload. */
export async function encryptLog(
  kube: Pick<Kube, 'create'>,
  { namespace, name, uid }: Readonly<Record<'namespace' | 'name' | 'uid', string>>,
  { pod, container, lines, isMasked = false }: AppLog,
): Promise<EncryptedLog> {
  const key = randomBytes(32);
  const { metadata } = await kube.create<KubeObject>(pathOf(LOG_KEYS, { namespace }), {
    ...TYPE,
    metadata: {
      generateName: `${name}-`,
      labels: BACKUP_EXCLUSIONS,
      ownerReferences: [{ apiVersion: API_VERSION, kind: 'Reload', name, uid }],
    },
    spec: { pod, key: key.toString('hex') },
  });
  const data = encrypt(lines.join('\n'), key);
  const encrypted = { data, keyName: metadata.name, keyVersion: metadata.resourceVersion };
  return { pod, container, ...(isMasked && { masked: true }), encrypted };
}

/** Returns the lines of a log. Throws if the user does not get its key. */
export async function decryptLog(
  kube: Pick<Kube, 'replace'>,
  namespace: string,
  { pod, encrypted }: EncryptedLog,
): Promise<string[]> {
  const { data, keyName: name, keyVersion: resourceVersion } = encrypted;
  const request = { ...TYPE, metadata: { name, resourceVersion }, spec: { pod, key: '' } };
  try {
    await kube.replace(pathOf(LOG_KEYS, { namespace, name }), request, {
      query: { dryRun: 'All' },
    });
  } catch (error) {
    // An admission policy can answer only by denying the request.
    const key = error instanceof KubeError ? KEY_IN_ANSWER.exec(error.message)?.[1] : undefined;
    if (key === undefined) throw error;
    return decrypt(data, Buffer.from(key, 'hex')).split('\n');
  }
  throw new Error('the admission policy for LogKeys is not installed');
}

function encrypt(text: string, key: Buffer): string {
  const iv = randomBytes(IV_BYTES);
  const cipher = createCipheriv(CIPHER, key, iv);
  return Buffer.concat([iv, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString(
    'base64',
  );
}

function decrypt(data: string, key: Buffer): string {
  const bytes = Buffer.from(data, 'base64');
  const decipher = createDecipheriv(CIPHER, key, bytes.subarray(0, IV_BYTES));
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([
    decipher.update(bytes.subarray(IV_BYTES, -TAG_BYTES)),
    decipher.final(),
  ]).toString();
}
