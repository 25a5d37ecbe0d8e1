/**
 * Test fixtures for the rollout history: a fake namespace `shop` that runs the real `keepHistory`
 * against Reloads in memory, and builders for the objects of its policy `web`.
 */

import type { Reload, ReloadSpec, ReloadStatus } from '../../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../../crds/reload-policy.ts';
import type {
  ReloadRequest,
  ReloadRequestSpec,
  RequestAction,
} from '../../../../crds/reload-request.ts';
import { KubeError } from '../../../../lib/kube/errors.ts';
import type { Progress } from '../../../../lib/model/situation.ts';
import { revisionName } from '../../../../lib/sources/content.ts';
import type { Observed } from '../../../observe/observe.ts';
import { type Context, createLeaderCache, type LeaderCache } from '../../../runtime/context.ts';
import { keepHistory } from '../history.ts';

export const NOW = Date.parse('2026-02-01T00:00:00Z');

/** The Reloads of the namespace `shop`, and an operator that keeps their history. */
export type Shop = {
  readonly reloads: Map<string, Reload>;
  /** The writes to the fake API server, in order, such as `create web-3` or `patch web-3`. */
  readonly writes: string[];
  /**
   * Runs the history step of one reconcile. `beforeWrite` is called with the index of each write,
   * starting at 0. If it throws, that write is not made.
   */
  readonly pass: (
    policy: ReloadPolicy,
    before: Progress | null,
    plan: ReconcileResult,
    beforeWrite?: (write: number) => void,
  ) => Promise<void>;
  /** Simulates a leader change, which loses the leader's cache. */
  readonly anotherLeads: () => void;
};

type ReconcileResult = {
  readonly progress: Progress;
  readonly observed?: Partial<Observed>;
};

/** `isInWatch` simulates a watch that lags. By default, the watch shows every Reload at once. */
export function aShop(
  existing: readonly Reload[] = [],
  isInWatch: (reload: Reload) => boolean = () => true,
  receivers: readonly string[] = [],
): Shop {
  const reloads = new Map(existing.map((reload) => [reload.metadata.name, reload]));
  const writes: string[] = [];
  let cache: LeaderCache = createLeaderCache(() => NOW);
  let beforeWrite: (write: number) => void = () => {};
  let writeIndex = 0;

  const write = (what: string) => {
    beforeWrite(writeIndex++);
    writes.push(what);
  };
  const kube = {
    list: async () => ({ items: [{ metadata: { uid: 'uid-shop' } }] }),
    create: async (_: string, body: Reload) => {
      const { name } = body.metadata;
      write(`create ${name}`);
      if (reloads.has(name))
        throw new KubeError('exists', { status: 409, reason: 'AlreadyExists' });
      const metadata = {
        ...body.metadata,
        namespace: 'shop',
        uid: `uid-${name}`,
        resourceVersion: '1',
        creationTimestamp: new Date(NOW).toISOString(),
      };
      reloads.set(name, { ...body, metadata });
    },
    patch: async (path: string, { status }: { readonly status: ReloadStatus }) => {
      const name = path.split('/').at(-2) ?? '';
      write(`patch ${name}`);
      const reload = reloads.get(name);
      if (reload === undefined) throw new KubeError('gone', { status: 404, reason: 'NotFound' });
      reloads.set(name, {
        ...reload,
        status: { ...reload.status, ...(JSON.parse(JSON.stringify(status)) as ReloadStatus) },
      });
    },
    remove: async (path: string) => {
      const name = path.split('/').at(-1) ?? '';
      write(`remove ${name}`);
      return reloads.delete(name);
    },
  };
  const listWatched = () => [...reloads.values()].filter(isInWatch);
  return {
    reloads,
    writes,
    anotherLeads: () => (cache = createLeaderCache(() => NOW)),
    pass: async (policy, before, { progress, observed = {} }, onWrite = () => {}) => {
      beforeWrite = onWrite;
      writeIndex = 0;
      const context = {
        kube,
        cache,
        receiversFor: () => receivers,
        now: () => NOW,
        link: { report: () => undefined },
        reloads: {
          get: (key: string) =>
            listWatched().find(({ metadata }) => `shop/${metadata.name}` === key),
          list: listWatched,
        },
      };
      const observedWithDefaults = {
        policy,
        pods: new Map(),
        addresses: new Map(),
        reading: { kind: 'unknown', message: '' },
        ...observed,
        situation: { pods: [], progress: before, ...observed.situation },
      };
      await keepHistory(
        observedWithDefaults as unknown as Observed,
        policy,
        progress,
        context as unknown as Context,
      );
    },
  };
}

/** A Reload of the policy `web` in `shop`, such as `web-3`. */
export function aReload(
  name: string,
  spec: Partial<ReloadSpec> = {},
  status?: ReloadStatus,
  metadata: Partial<Reload['metadata']> = {},
): Reload {
  const rollout = /^web-([0-9]+)$/.exec(name)?.[1];
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'Reload',
    metadata: {
      name,
      namespace: 'shop',
      uid: `uid-${name}`,
      resourceVersion: '1',
      creationTimestamp: '2026-01-01T00:00:00Z',
      ...metadata,
    },
    spec: {
      policy: 'web',
      revision: 'r2',
      reason: 'the sources changed',
      rollout: Number(rollout),
      ...spec,
    },
    ...(status && { status }),
  };
}

/**
 * An open request for the policy `web`. Its uid is its name. Every action except Undo is for
 * rollout 3.
 */
export function aRequest(
  name: string,
  action: RequestAction,
  spec: Partial<ReloadRequestSpec> = {},
  metadata: Partial<Reload['metadata']> = {},
): ReloadRequest {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadRequest',
    metadata: { ...aReload(name).metadata, uid: name, ...metadata },
    spec: { policy: 'web', action, ...(action !== 'Undo' && { rollout: 3 }), ...spec },
  };
}

export function aPolicy(
  status: ReloadPolicy['status'] = {},
  revisionHistoryLimit = 10,
): ReloadPolicy {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web', namespace: 'shop', uid: 'uid-web', resourceVersion: '1' },
    spec: {
      revisionHistoryLimit,
      sources: [{ configMap: { name: 'web' } }],
    } as unknown as ReloadPolicy['spec'],
    status,
  };
}

/** The sources of a revision in which the ConfigMap `web` has that digest. */
export function madeOf(digest: string) {
  return [{ kind: 'ConfigMap' as const, name: 'web', digest }];
}

/** The name of the revision whose sources are `madeOf(digest)`. */
export function nameOf(digest: string): string {
  return revisionName(madeOf(digest));
}
