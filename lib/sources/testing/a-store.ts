/** Test fixtures: a fake API server for ConfigMaps and Secrets, and sample content. */

import { KubeError } from '../../kube/errors.ts';
import {
  digestOf,
  type RevisionContent,
  revisionOf,
  type SourceContent,
  type SourceKind,
} from '../content.ts';

/** The key for content digests. */
export const key = Buffer.alloc(32, 7);
/** The same key for all namespaces and kinds. */
export const keys = () => key;

/** A revision whose only source is `sourceOf(text, kind)`. */
export function contentOf(text: string, kind: SourceKind = 'ConfigMap'): RevisionContent {
  return revisionOf([sourceOf(text, kind)]);
}

/** Stores objects by their API path. Each write gets a new resourceVersion. */
export function aStore() {
  const objects = new Map<string, object>();
  let version = 0;
  const withNextVersion = (body: object) => {
    const { metadata } = body as { metadata: object };
    return { ...body, metadata: { ...metadata, resourceVersion: String(++version) } };
  };
  const nameOf = (body: object) => (body as { metadata: { name: string } }).metadata.name;
  return {
    objects,
    /** Writes an object as another client would. */
    put: (path: string, body: object) => void objects.set(path, withNextVersion(body)),
    get: async <T>(path: string) => (objects.get(path) as T | undefined) ?? null,
    create: async <T>(path: string, body: object) => {
      const objectPath = `${path}/${nameOf(body)}`;
      if (objects.has(objectPath))
        throw new KubeError('exists', { status: 409, reason: 'AlreadyExists' });
      const stored = withNextVersion(body);
      objects.set(objectPath, stored);
      return stored as T;
    },
    replace: async <T>(path: string, body: object) => {
      const stored = withNextVersion(body);
      objects.set(path, stored);
      return stored as T;
    },
  };
}

/** The API path of an object in the namespace `shop`. */
export const at = (name: string, plural = 'configmaps') =>
  `/api/v1/namespaces/shop/${plural}/${name}`;

/** The source `web`, with the text in its one key, `app.conf`. */
export function sourceOf(text: string, kind: SourceKind = 'ConfigMap'): SourceContent {
  const files = [{ key: 'app.conf', bytes: Buffer.from(text) }];
  return { kind, name: 'web', digest: digestOf(files, key), files };
}
