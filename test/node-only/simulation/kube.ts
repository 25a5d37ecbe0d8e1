/**
 * A fake Kubernetes client for the sidecar simulation, backed by the tables in api.ts. It reports
 * each write to `context.promises`, which checks the invariants: see promises/hooks.ts.
 */

import { isDeepStrictEqual } from 'node:util';
import { Reload } from '../../../crds/reload.ts';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { ReloadRequest } from '../../../crds/reload-request.ts';
import type { CallOptions, KubeObject } from '../../../lib/kube/client.ts';
import { KubeError } from '../../../lib/kube/errors.ts';
import type { Context as OperatorContext } from '../../../operator/runtime/context.ts';
import { type ConfigMap, metadataIn, NAMESPACE, put, type Table } from './api.ts';
import type { Answer, Operator } from './operator.ts';
import type { Context } from './world.ts';

type Kube = OperatorContext['kube'];

const REMOVABLE: Readonly<Record<string, Table>> = {
  reloads: 'reloads',
  reloadrequests: 'requests',
};

/**
 * One operator's client for the simulated API server. Reads return at once. A write waits for an
 * `answer` line of the story, which decides how it ends.
 */
export function kubeOf(context: Context, self: () => Operator): Kube {
  const { api } = context;
  return {
    server: '',
    namespace: NAMESPACE,
    get: async <T>(path: string) => {
      const { plural, name } = parsePath(path);
      assertReadable(context, `GET ${path}`);
      return (tableOf(context, plural).get(name ?? '') ?? null) as T | null;
    },
    list: async <T>(path: string, options?: CallOptions) => {
      const { plural } = parsePath(path);
      assertReadable(context, `LIST ${path}`);
      return {
        metadata: { resourceVersion: String(api.version) },
        items: list(context, plural, options?.query?.['fieldSelector']) as readonly T[],
      };
    },
    create: async <T>(path: string, body: object) => {
      const { plural } = parsePath(path);
      context.promises.onOperatorOutput(self(), body, plural);
      if (plural === 'events') return body as T;
      return (await ask(self(), `create ${plural}`, () =>
        create(context, self(), plural, copyOf(body)),
      )) as T;
    },
    replace: async <T>(path: string, body: object) => {
      const { plural } = parsePath(path);
      context.promises.onOperatorOutput(self(), body, plural);
      return (await ask(self(), `replace ${plural}`, () => replace(context, copyOf(body)))) as T;
    },
    patch: async <T>(path: string, body: object) => {
      const { plural, name } = parsePath(path);
      context.promises.onOperatorOutput(self(), body, plural);
      if (plural === 'reloadpolicies')
        return (await ask(self(), 'record', () =>
          patchPolicyStatus(context, self(), name ?? '', copyOf(body) as readonly Operation[]),
        )) as T;
      return (await ask(self(), `patch ${plural}`, () =>
        patchStatus(context, self(), plural, name ?? '', copyOf(body)),
      )) as T;
    },
    remove: (path, body?: { preconditions?: { uid?: string } }) => {
      const { plural, name } = parsePath(path);
      return ask(self(), `remove ${plural}`, () => {
        const object = tableOf(context, plural).get(name ?? '') as KubeObject | undefined;
        if (object === undefined) return false;
        const { uid } = object.metadata;
        if ((body?.preconditions?.uid ?? uid) !== uid)
          throw apiError('the uid has changed', 409, 'Conflict');
        context.promises.onObjectDelete(self(), plural, name ?? '');
        put(api, REMOVABLE[plural] ?? 'configmaps', name ?? '', null);
        return true;
      });
    },
    watch: never,
    close: never,
  };
}

/** Queues a write until the story answers it. `run` applies it, even if the response is lost. */
export function ask<T>(operator: Operator, description: string, run: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    const end = (how: Answer) => {
      try {
        if (how === 'denied') throw apiError(`${description}: denied`, 403, 'Forbidden');
        const done = how === 'outage' ? null : run();
        if (how === 'ok') resolve(done as T);
        else
          reject(new KubeError(`${description}: no answer`, { status: null, reason: 'NoAnswer' }));
      } catch (error) {
        reject(error);
      }
    };
    operator.calls.push({ description, end });
  });
}

/**
 * The operator lists our own kinds by name, and revisions by label. It lists pods only to find the
 * revisions that they mount, and simulated pods mount none.
 */
function list(context: Context, plural: string, fieldSelector: unknown): readonly object[] {
  const { api } = context;
  if (plural.startsWith('reload'))
    return [...tableOf(context, plural)].flatMap(([name, object]) =>
      fieldSelector === undefined || fieldSelector === `metadata.name=${name}` ? [object] : [],
    );
  if (plural !== 'configmaps') return [];
  return [...api.tables.configmaps.values()].filter(
    ({ metadata }) => metadata.labels?.['fleetreload.dev/copy'] === 'revision',
  );
}

function create(context: Context, operator: Operator, plural: string, body: object): object {
  const { api } = context;
  const { metadata } = body as { metadata: { name: string } };
  const { name } = metadata;
  if (tableOf(context, plural).has(name))
    throw apiError(`${plural} ${name} exists`, 409, 'AlreadyExists');
  const made = {
    ...body,
    metadata: { ...metadata, namespace: NAMESPACE, ...metadataIn(api, context.wall()) },
  };
  if (plural === 'reloads') {
    const reload = Reload.parse(made);
    put(api, 'reloads', name, reload);
    context.promises.onReloadCreated(operator, reload);
  } else put(api, 'configmaps', name, made as unknown as ConfigMap);
  return made;
}

type Operation = { readonly op: 'test' | 'add'; readonly path: string; readonly value?: unknown };

/** Applies a JSON patch to a policy's status. Throws if a `test` fails or the status is invalid. */
function patchPolicyStatus(
  context: Context,
  operator: Operator,
  name: string,
  operations: readonly Operation[],
): object {
  const { api } = context;
  const before = api.tables.policies.get(name);
  if (before === undefined) throw apiError(`${name} is not there`, 404, 'NotFound');
  const valueAt = (path: string) =>
    path
      .split('/')
      .slice(1)
      .reduce((value: unknown, key) => (value as Record<string, unknown>)?.[key], before);
  for (const { op, path, value } of operations)
    if (
      op === 'test' &&
      !isDeepStrictEqual(copyOf({ value: valueAt(path) ?? null }), { value: value ?? null })
    )
      throw apiError(`${name} was changed meanwhile: ${path}`, 409, 'Conflict');
  const status = operations.find(({ op }) => op === 'add')?.value;
  const written = {
    ...before,
    metadata: { ...before.metadata, resourceVersion: String(++api.version) },
    // The spec was parsed when it was written.
    status: ReloadPolicy.shape.status.parse(status),
  };
  put(api, 'policies', name, written);
  context.promises.onStatusWritten(operator, before, written);
  operator.lastWrittenPolicy = written;
  operator.observed = { ...operator.observed, policy: written };
  return written;
}

/** PUT of a ConfigMap: a compare-and-swap. */
function replace({ api }: Context, body: object): object {
  const { metadata } = body as { metadata: { name: string; resourceVersion: string } };
  const before = api.tables.configmaps.get(metadata.name);
  if (before === undefined) throw apiError(`${metadata.name} is not there`, 404, 'NotFound');
  if (metadata.resourceVersion !== before.metadata.resourceVersion)
    throw apiError(`${metadata.name} was changed meanwhile`, 409, 'Conflict');
  const resourceVersion = String(++api.version);
  const written = {
    ...body,
    metadata: { ...before.metadata, ...metadata, resourceVersion },
  } as unknown as ConfigMap;
  put(api, 'configmaps', metadata.name, written);
  return written;
}

function patchStatus(
  context: Context,
  operator: Operator,
  plural: string,
  name: string,
  body: object,
): object {
  const { api } = context;
  const before = api.tables[plural === 'reloads' ? 'reloads' : 'requests'].get(name);
  if (before === undefined) throw apiError(`${name} is not there`, 404, 'NotFound');
  const { status, metadata: precondition } = body as Partial<Reload>;
  if (
    precondition !== undefined &&
    precondition.resourceVersion !== before.metadata.resourceVersion
  )
    throw apiError(`${name} was changed meanwhile`, 409, 'Conflict');
  const metadata = { ...before.metadata, resourceVersion: String(++api.version) };
  // A merge patch keeps the fields that it does not name.
  const patched = { ...before, metadata, status: { ...before.status, ...status } };
  if (before.kind === 'Reload') {
    put(api, 'reloads', name, Reload.parse(patched));
    return patched;
  }
  const after = ReloadRequest.parse(patched);
  put(api, 'requests', name, after);
  context.promises.onRequestAnswered(operator, before, after);
  return after;
}

/**
 * Parses paths such as `/api/v1/configmaps` and
 * `/apis/fleetreload.dev/v1alpha1/namespaces/shop/reloads/web-1/status`.
 */
function parsePath(path: string): {
  readonly plural: string;
  readonly name: string | undefined;
  readonly subresource: string | undefined;
} {
  const [plural = '', name, subresource] =
    path.split(/^\/apis?\/(?:[^/]+\/)?v1(?:alpha1)?\/(?:namespaces\/[^/]+\/)?/)[1]?.split('/') ??
    [];
  return { plural, name, subresource };
}

function tableOf({ api }: Context, plural: string): ReadonlyMap<string, object> {
  switch (plural) {
    case 'configmaps':
      return api.tables.configmaps;
    case 'reloads':
      return api.tables.reloads;
    case 'reloadrequests':
      return api.tables.requests;
    case 'reloadpolicies':
      return api.tables.policies;
  }
  return new Map();
}

function assertReadable({ api }: Context, description: string): void {
  if (!api.readable)
    throw new KubeError(`${description}: no answer`, { status: null, reason: 'NoAnswer' });
}

function apiError(message: string, status: number, reason: string): KubeError {
  return new KubeError(message, { status, reason });
}

function copyOf(body: object): object {
  return JSON.parse(JSON.stringify(body)) as object;
}

/** A stub for functions that the simulation must not call. */
export const never = (): never => {
  throw new Error('not in the simulation');
};
