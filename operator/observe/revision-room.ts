import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { World } from '../pass/world.ts';
import type { RevisionContent } from '../sources/content.ts';
import { KEY_BYTES, MOST_NAMESPACE_BYTES, type Reading } from '../sources/read.ts';

/** The memory limit for all revisions of a namespace. A policy usually has up to three revisions: stable, the candidate, and the newest edit. */
const MOST_BYTES = 3 * MOST_NAMESPACE_BYTES;

export const NO_ROOM = `the revisions of this namespace need more than ${MOST_BYTES >> 20} MiB of memory: make sources smaller, or remove policies`;

type Looking = Pick<World, 'policies' | 'recall'>;

/** Holds an edit for which the namespace has no room. Stable and the candidate always have room, so that pods can always go back. */
export function heldWithoutRoom(policy: ReloadPolicy, reading: Reading, world: Looking): Reading {
  if (reading.kind !== 'present') return reading;
  const { revision, observed, renewed } = reading;
  const { metadata, status } = policy;
  const isAlive = revision.name === status?.stableRevision || revision.name === status?.candidateRevision;
  if (isAlive || world.recall.content(metadata.uid, revision.name) !== undefined || hasRoom(metadata.namespace, revision, world))
    return reading;
  return { kind: 'held', reason: 'SourceTooLarge', because: NO_ROOM, observed, ...(renewed && { renewed }) };
}

/** Whether the revision fits beside those that the namespace has. Bytes that several revisions share count once. */
export function hasRoom(namespace: string, revision: RevisionContent, { policies, recall }: Looking): boolean {
  const kept = policies.list(namespace).flatMap((entry) => (entry.kind === 'policy' ? recall.contentsOf(entry.policy.metadata.uid) : []));
  const counted = new Set<Buffer>();
  let total = 0;
  for (const sources of new Set([revision, ...kept].map((it) => it.sources))) {
    for (const { bytes } of sources.flatMap(({ files }) => files)) {
      total += KEY_BYTES + (counted.has(bytes) ? 0 : bytes.length);
      counted.add(bytes);
    }
    if (total > MOST_BYTES) return false;
  }
  return true;
}
