/** A fake API server for the dashboard's tests, and builders for pods and sidecar logs. */

import { PassThrough, Readable } from 'node:stream';
import type { CallOptions, Kube } from '../../../lib/kube/client.ts';
import { anAnswer } from '../../testing/objects.ts';

type Objects = {
  readonly reloadpolicies: readonly object[];
  readonly reloads: readonly object[];
  readonly pods: readonly object[];
};

export type Api = {
  readonly kube: Kube;
  /** The created ReloadRequests and all patches, in order. */
  readonly writes: readonly (readonly [path: string, body: object])[];
  /** Sends an event, by default MODIFIED, to the open watches of this resource. */
  readonly change: (plural: keyof Objects, object: object, type?: 'DELETED') => void;
  /** Breaks the open watches. All later lists and watches fail. */
  readonly cut: () => void;
};

type Responses = {
  /** The objects that `get` returns, by path. */
  readonly found?: Readonly<Record<string, object>>;
  /** The log of a pod's sidecar. */
  readonly logs?: (pod: string) => string;
  /** The response to every range query. */
  readonly prometheus?: object;
};

/** Each watch starts with the `objects` of its resource. The user is alice, who has all rights. */
export function apiWith(
  objects: Objects,
  { found = {}, logs = () => '', prometheus = {} }: Responses = {},
): Api {
  const writes: [string, object][] = [];
  const watches = new Map<string, PassThrough[]>();
  let isCut = false;
  let version = 5;
  const requireConnection = () => {
    if (isCut) throw new Error('the connection is cut');
  };
  const pluralOf = (path: string) => path.split('/').at(-1) as keyof Objects;
  const kube: Partial<Kube> = {
    server: 'https://shop.example:6443',
    get: async <T>(path: string) =>
      (path.includes('/reloadrequests/') ? anAnswer() : (found[path] ?? null)) as T | null,
    list: async <T>(path: string) => {
      requireConnection();
      return { metadata: {}, items: objects[pluralOf(path)] ?? [] } as T;
    },
    watch: async (path: string, { signal }: CallOptions & { readonly signal: AbortSignal }) => {
      requireConnection();
      if (path.endsWith('/log'))
        return Readable.from([Buffer.from(logs(path.split('/').at(-2) ?? ''))]);
      if (path.includes('/api/v1/query_range'))
        return Readable.from([Buffer.from(JSON.stringify(prometheus))]);
      const stream = new PassThrough();
      signal.addEventListener('abort', () => stream.destroy(), { once: true });
      const plural = pluralOf(path);
      watches.set(plural, [...(watches.get(plural) ?? []), stream]);
      for (const object of objects[plural]) stream.write(event('ADDED', object));
      stream.write(
        event('BOOKMARK', {
          metadata: { resourceVersion: '5', annotations: { 'k8s.io/initial-events-end': 'true' } },
        }),
      );
      // The dashboard takes a silent watch for a dead connection.
      const bookmark = () => event('BOOKMARK', { metadata: { resourceVersion: String(version) } });
      const timer = setInterval(() => stream.write(bookmark()), 5000);
      return stream.once('close', () => clearInterval(timer));
    },
    create: async <T>(path: string, body: object) => {
      if (!path.endsWith('/reloadrequests'))
        return { status: { allowed: true, userInfo: { username: 'alice' } } } as T;
      writes.push([path, body]);
      return { metadata: { name: 'web-request' } } as T;
    },
    patch: async <T>(path: string, body: object) => {
      writes.push([path, body]);
      return {} as T;
    },
    close: async () => {},
  };
  return {
    writes,
    kube: kube as Kube,
    change: (plural, object, type) => {
      version += 1;
      const { metadata } = object as { readonly metadata: object };
      const changed = { ...object, metadata: { ...metadata, resourceVersion: String(version) } };
      for (const stream of watches.get(plural) ?? [])
        stream.write(event(type ?? 'MODIFIED', changed));
    },
    cut: () => {
      isCut = true;
      for (const stream of [...watches.values()].flat()) stream.destroy();
    },
  };
}

function event(type: string, object: object): string {
  return `${JSON.stringify({ type, object })}\n`;
}

/** A pod of the policy `web`, Ready, with its sidecar. */
export function aPod(name: string, { isReady = true } = {}): object {
  return {
    metadata: {
      name,
      namespace: 'shop',
      uid: name,
      resourceVersion: '1',
      labels: { app: 'web' },
      creationTimestamp: '2026-11-02T07:40:00Z',
    },
    spec: {
      initContainers: [
        {
          name: 'fleet-reload',
          volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
          restartPolicy: 'Always',
        },
      ],
      containers: [{ name: 'nginx' }],
    },
    status: {
      phase: 'Running',
      containerStatuses: [{ name: 'nginx', ready: isReady, restartCount: 0 }],
    },
  };
}

/** A sidecar's log of one assignment. The sidecar applies it, unless `refusal` is given. */
export function aLog(revision: string, attempt: string, refusal?: string): string {
  const ts = '2026-11-02T10:43:10Z';
  const end =
    refusal === undefined
      ? { event: 'Applied', proof: 'Confirmed' }
      : { event: 'Refused', message: refusal };
  return [{ event: 'Assigned' }, end]
    .map((line) => `${JSON.stringify({ ts, revision, attempt, ...line })}\n`)
    .join('');
}
