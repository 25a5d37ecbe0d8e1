/** Reads the Secrets that a pod may have printed, so that a quote of its log can hide them. */

import type { Kube } from '../kube/client.ts';
import { createMask, type Mask } from '../text/mask.ts';
import type { Pod } from '../workloads/pods.ts';
import type { SourceContent } from './content.ts';
import { COPY_LABEL } from './revisions.ts';
import { type SourceData, secret, sourcePath } from './source-kinds.ts';

/** `isMasked` is false if the pod may have had a value that the mask lacks. */
export type SecretMask = { readonly mask: Mask; readonly isMasked: boolean };

type SecretUser = Pick<Pod, 'namespace' | 'bornAt' | 'refersTo' | 'optional' | 'hasOutsideSecret'>;

type Known = Pick<SourceContent, 'files'> & { readonly isKnown: boolean | undefined };

/** A rollback waits for these requests. */
const MAX_SECRETS = 32;
const TIMEOUT_MS = 3000;

/** `delivered` has the sources of the revisions that the pod may have got from us. */
export async function readSecretMask(
  kube: Pick<Kube, 'get'>,
  pod: SecretUser,
  delivered: readonly SourceContent[] = [],
): Promise<SecretMask> {
  const references = (pod.refersTo ?? []).filter((it) => it.startsWith('Secret/'));
  const found = await Promise.all(
    references.slice(0, MAX_SECRETS).map((it) => readSecret(kube, pod, it)),
  );
  const files = [...found, ...delivered.filter(({ kind }) => kind === 'Secret')].flatMap(
    (it) => it.files,
  );
  const mask = createMask(files.map(({ bytes }) => bytes.toString()));
  const knowsAll =
    !pod.hasOutsideSecret && references.length <= MAX_SECRETS && found.every((it) => it.isKnown);
  return { mask: mask ?? ((line) => line), isMasked: mask !== null && knowsAll };
}

async function readSecret(
  kube: Pick<Kube, 'get'>,
  pod: SecretUser,
  reference: string,
): Promise<Known> {
  const path = sourcePath('Secret', pod.namespace, reference.slice('Secret/'.length));
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const object = await kube.get<SourceData>(path, { signal }).catch(() => undefined);
  if (!object) return { files: [], isKnown: object === null && pod.optional?.includes(reference) };

  const { labels = {}, creationTimestamp, managedFields = [] } = object.metadata;
  const writeTimes = [creationTimestamp, ...managedFields.map(({ time }) => time)];
  // After an edit, the pod may still have the value from before.
  const isUnedited = writeTimes.every((time) => Date.parse(time ?? '') <= pod.bornAt);
  const files = secret.filesOf(object);
  if (isUnedited || labels[COPY_LABEL] === 'revision') return { files, isKnown: true };
  // We rewrite `db-stable` for each edit of the policy, so only `db` tells whether it has changed.
  const source = reference.replace(/-stable$/, '');
  if (labels[COPY_LABEL] !== 'stable' || source === reference) return { files, isKnown: false };
  return { files, isKnown: (await readSecret(kube, { ...pod, optional: [] }, source)).isKnown };
}
