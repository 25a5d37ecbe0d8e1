import { KubeError } from '../../kube/errors.ts';
import {
  digestOf,
  type RevisionContent,
  revisionOf,
  type SourceContent,
  type SourceKind,
} from '../content.ts';

export const key = Buffer.alloc(32, 7);

export function contentOf(text: string, kind: SourceKind = 'ConfigMap'): RevisionContent {
  return revisionOf([sourceOf(text, kind)]);
}

/** A collection of objects by their path; what the API server keeps of them is what it was given, with a resourceVersion. */
export function aStore() {
  const objects = new Map<string, object>();
  let version = 0;
  const kept = (body: object) => {
    const { metadata } = body as { metadata: object };
    return { ...body, metadata: { ...metadata, resourceVersion: String(++version) } };
  };
  const nameOf = (body: object) => (body as { metadata: { name: string } }).metadata.name;
  return {
    objects,
    /** As somebody else writes it. */
    put: (path: string, body: object) => void objects.set(path, kept(body)),
    get: async <T>(path: string) => (objects.get(path) as T | undefined) ?? null,
    create: async <T>(path: string, body: object) => {
      const at = `${path}/${nameOf(body)}`;
      if (objects.has(at)) throw new KubeError('exists', { status: 409, reason: 'AlreadyExists' });
      const made = kept(body);
      objects.set(at, made);
      return made as T;
    },
    replace: async <T>(path: string, body: object) => {
      const made = kept(body);
      objects.set(path, made);
      return made as T;
    },
  };
}

/** Where it keeps an object. */
export const at = (name: string, plural = 'configmaps') =>
  `/api/v1/namespaces/shop/${plural}/${name}`;

/** The only source of `contentOf`. */
export function sourceOf(text: string, kind: SourceKind = 'ConfigMap'): SourceContent {
  const files = [{ key: 'app.conf', bytes: Buffer.from(text) }];
  return { kind, name: 'web', digest: digestOf(files, key), files };
}
