import { hash } from 'node:crypto';
import type { Reload, ReloadSpec, ReloadStatus } from '../../crds/reload.ts';

/** What does not change any more once a rollout has ended. `retry` may still be said, and messages are still sent. */
const SEALED_SPEC = [
  'policy',
  'rollout',
  'revision',
  'sources',
  'from',
  'fromSources',
  'changedBy',
  'because',
  'by',
  'abort',
  'pause',
  'promote',
  'approve',
] as const satisfies readonly (keyof ReloadSpec)[];
const SEALED_STATUS = [
  'outcome',
  'message',
  'startedAt',
  'finishedAt',
  'waves',
  'podCounts',
  'pods',
  'heard',
  'historyLimit',
  'previous',
] as const satisfies readonly (keyof ReloadStatus)[];

/** The digest of a rollout's record. It covers the digest of the record before, so that each of them vouches for all that are older. */
export function sealOf({ metadata, spec }: Pick<Reload, 'metadata' | 'spec'>, status: ReloadStatus): string {
  const record = [
    metadata.namespace,
    metadata.name,
    ...SEALED_SPEC.map((field) => [field, spec[field]]),
    ...SEALED_STATUS.map((field) => [field, status[field]]),
  ];
  return hash('sha256', JSON.stringify(record, inOrder), 'hex');
}

/** The API server may give the fields of an object in another order. */
function inOrder(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
