/**
 * Digests of pod templates. The cache keeps these in place of the templates, to tell what a release
 * has changed.
 */

import { withoutHash } from '../../crds/source.ts';
import type { Template as PlannedTemplate } from '../model/situation.ts';
import { shortHash, TEMPLATE_HASH } from './pod-marks.ts';
import { isSpecTooLarge } from './pod-size.ts';
import { type Container, containersIn, type PodTemplate, type Referring } from './pod-spec.ts';

/** An MD5, SHA-1 or SHA-256 in hex. */
export const DIGEST = /^(sha256:)?([0-9a-f]{32}|[0-9a-f]{40}|[0-9a-f]{64})$/;

/**
 * Digests a pod's spec without the hashes of its config: kustomize's name suffixes, and variables
 * whose value is a digest.
 */
export function digestSpec(spec: object): string {
  if (isSpecTooLarge(spec)) return digestAsWritten(spec);
  const text = JSON.stringify(spec, (key, value: unknown) => {
    if (typeof value !== 'string') return withSortedKeys(value);
    if (key === 'name' || key === 'secretName') return withoutHash(value);
    return key === 'value' && DIGEST.test(value) ? '' : value;
  });
  return shortHash(text, 16);
}

/**
 * Equal for a workload's template and for its ControllerRevision, or its ReplicaSet, which has one
 * label more.
 */
export function digestTemplate({ metadata, spec }: PodTemplate = {}): string {
  const labels = { ...metadata?.labels, [TEMPLATE_HASH]: undefined };
  const parts = [labels, metadata?.annotations, spec];
  if (isSpecTooLarge(spec)) return digestAsWritten(parts);
  const text = JSON.stringify(parts, (_, value: unknown) => withSortedKeys(value));
  return shortHash(text, 16);
}

/**
 * Sorting the keys of a huge template is slow. Such a template is never held, so it need not match
 * its ControllerRevision.
 */
function digestAsWritten(value: object): string {
  return shortHash(JSON.stringify(value), 16);
}

/** A ControllerRevision has the fields of its workload's template in another order. */
function withSortedKeys(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** Digests the images, and separately the inline config. The digests in `before` are reused. */
export function digestContainers(
  before: Pick<PlannedTemplate, 'images' | 'inlineConfig'> | undefined,
  spec: Referring | undefined,
) {
  const all = containersIn(spec);
  return {
    images: before?.images ?? digestSpec(all.map(({ image }) => image)),
    inlineConfig: before?.inlineConfig ?? digestSpec(all.map(inlineConfigOf)),
  };
}

/**
 * A container's variables, command and arguments. Variables that hold a digest are left out: they
 * are not config, but a way to trigger a restart, as Stakater Reloader does.
 */
function inlineConfigOf({ env = [], command = [], args = [] }: Container): object {
  return [env.filter(({ value = '' }) => !DIGEST.test(value)), command, args];
}
