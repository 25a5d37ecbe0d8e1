/** A user's actions in the simulation. Each one writes directly to the fake API server. */

import { API_VERSION } from '../../../crds/kind.ts';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { ReloadRequest, type RequestAction } from '../../../crds/reload-request.ts';
import { metadataIn, NAMESPACE, POLICY, policyIn, put, SOURCE, sourceText } from './api.ts';
import { dataOf, revisionFor, type Text } from './content.ts';
import { specOf } from './settings.ts';
import type { Context } from './world.ts';

/** kubectl apply of the source. */
export function edit(context: Context, text: Text): void {
  context.registerText(text);
  writeSource(context, text);
}

/** Gives the source a new resourceVersion with the same content, as an annotation would. */
export function touchSource(context: Context): void {
  const text = sourceText(context.api);
  if (text !== null) writeSource(context, text);
}

export function deleteSource({ api }: Context): void {
  if (api.tables.configmaps.has(SOURCE)) put(api, 'configmaps', SOURCE, null);
}

function writeSource({ api, wall }: Context, text: string): void {
  const fresh = metadataIn(api, wall());
  const before = api.tables.configmaps.get(SOURCE)?.metadata;
  const metadata = {
    ...fresh,
    ...before,
    resourceVersion: fresh.resourceVersion,
    name: SOURCE,
    namespace: NAMESPACE,
  };
  put(api, 'configmaps', SOURCE, { metadata, data: dataOf(text) });
}

/** A policy with the defaults of the API. */
export function createPolicy({ api, wall }: Context): void {
  if (policyIn(api) !== undefined) return;
  const policy = ReloadPolicy.parse({
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name: POLICY, namespace: NAMESPACE, generation: 1, ...metadataIn(api, wall()) },
    spec: {
      sources: [{ configMap: { name: SOURCE } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle: { signal: { process: 'nginx' }, verify: { workers: 'Renewed' } },
    },
  });
  put(api, 'policies', POLICY, policy);
}

/**
 * A new spec is a new generation; annotations alone are not. A spec that the API server refuses
 * changes nothing.
 */
export function editPolicy({ api }: Context, settings: readonly string[]): void {
  const policy = policyIn(api);
  if (policy === undefined) return;
  const { metadata } = policy;
  const edited = ReloadPolicy.safeParse({
    ...policy,
    metadata: {
      ...metadata,
      resourceVersion: String(++api.version),
      generation: (metadata.generation ?? 1) + (settings.length > 0 ? 1 : 0),
    },
    spec: { ...policy.spec, ...specOf(settings, policy.spec) },
  });
  if (edited.success) put(api, 'policies', POLICY, edited.data);
}

export function deletePolicy({ api }: Context): void {
  if (policyIn(api) !== undefined) put(api, 'policies', POLICY, null);
}

/** Removes the policy's status, as a restore from a backup of the manifests would. */
export function wipeStatus(context: Context): void {
  const { api } = context;
  const policy = policyIn(api);
  if (policy === undefined) return;
  const { status: _, ...rest } = policy;
  put(api, 'policies', POLICY, {
    ...rest,
    metadata: { ...policy.metadata, resourceVersion: String(++api.version) },
  });
  context.promises.onStatusCleared();
}

const ACTIONS: Readonly<Record<string, RequestAction>> = {
  abort: 'Abort',
  pause: 'Pause',
  '-pause': 'Resume',
  promote: 'Promote',
  '-promote': 'RevokePromotion',
  approve: 'Approve',
  '-approve': 'RevokeApproval',
  retry: 'Retry',
};

/**
 * Creates a request for each item, such as `pause`, `promote=2`, `retry=mended` or `-pause`.
 * `target` is the name of a Reload, or `present` for the rollout in the status.
 */
export function say(context: Context, target: string, items: readonly string[]): void {
  const { api } = context;
  const rollout =
    target === 'present'
      ? policyIn(api)?.status?.rollout
      : api.tables.reloads.get(target)?.spec.rollout;
  if (!rollout) return;
  for (const item of items) {
    const [word = '', value = ''] = item.split('=');
    const action = ACTIONS[word];
    if (action === undefined) throw new Error(`unknown action: ${word}`);
    createRequest(context, `request-${api.version}`, {
      action,
      rollout,
      ...fieldsOf(action, value),
    });
  }
}

function fieldsOf(action: RequestAction, value: string): object {
  if (action === 'Promote') return { by: 'bob', ...(value !== '' && { wave: Number(value) }) };
  if (action === 'Approve') return { wave: Number(value || 1) };
  if (action === 'Retry') return { reason: value || 'mended' };
  return { by: 'alice', ...(value !== '' && { reason: value }) };
}

/** Requests an undo to the revision that has this text. */
export function request(context: Context, name: string, text: Text): void {
  if (context.api.tables.requests.has(name)) return;
  createRequest(context, name, {
    action: 'Undo',
    revision: revisionFor(text).name,
    reason: 'so it shall be',
  });
}

function createRequest({ api, wall, promises }: Context, name: string, spec: object): void {
  const created = ReloadRequest.parse({
    apiVersion: API_VERSION,
    kind: 'ReloadRequest',
    metadata: { name, namespace: NAMESPACE, ...metadataIn(api, wall()) },
    spec: { policy: POLICY, ...spec },
  });
  put(api, 'requests', name, created);
  promises.onRequestCreated(created);
}

/** Deletes a Reload or a ReloadRequest. */
export function deleteReload({ api }: Context, target: string): void {
  const name = target === 'present' ? `${POLICY}-${policyIn(api)?.status?.rollout}` : target;
  for (const table of ['reloads', 'requests'] as const)
    if (api.tables[table].has(name)) put(api, table, name, null);
}

/** Sets or removes the freeze annotation of a Namespace. */
export function freeze({ api }: Context, namespace: string, isFrozen: boolean): void {
  const before = api.tables.namespaces.get(namespace);
  if (before === undefined) return;
  const wasFrozen = Object.keys(before.annotations).length > 0;
  if (wasFrozen === isFrozen) return;
  put(api, 'namespaces', namespace, {
    annotations: isFrozen ? { 'fleetreload.dev/freeze': 'holidays' } : {},
  });
}

/** Creates or deletes an older policy that selects the same pods. */
export function rival({ api, wall }: Context, shouldExist: boolean): void {
  const own = policyIn(api);
  if (api.tables.policies.has('elder') === shouldExist || (shouldExist && own === undefined))
    return;
  if (!shouldExist) return put(api, 'policies', 'elder', null);
  if (own === undefined) return;
  const { status: _, ...rest } = own;
  put(api, 'policies', 'elder', {
    ...rest,
    metadata: {
      ...own.metadata,
      ...metadataIn(api, wall()),
      name: 'elder',
      creationTimestamp: '2020-01-01T00:00:00Z',
    },
  });
}
