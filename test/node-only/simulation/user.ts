import { API_VERSION } from '../../../crds/kind.ts';
import { Reload } from '../../../crds/reload.ts';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { metadataIn, NAMESPACE, POLICY, policyIn, put, SOURCE, sourceText } from './api.ts';
import { dataOf, revisionFor, type Text } from './content.ts';
import { specOf } from './settings.ts';
import type { Context } from './world.ts';

/** kubectl apply of the source. */
export function edit(context: Context, text: Text): void {
  context.say(text);
  writeSource(context, text);
}

/** An annotation, or a re-sync: the same content again. */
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

/** A new spec is a new generation; annotations alone are not. A spec that the API server refuses changes nothing. */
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

/** Somebody restores a backup of the manifests alone. */
export function wipeStatus(context: Context): void {
  const { api } = context;
  const policy = policyIn(api);
  if (policy === undefined) return;
  const { status: _, ...rest } = policy;
  put(api, 'policies', POLICY, {
    ...rest,
    metadata: { ...policy.metadata, resourceVersion: String(++api.version) },
  });
  context.promises.wiped();
}

const MANAGER = 'kubectl-edit';
const ACTIONS = ['abort', 'pause', 'promote', 'approve', 'retry'] as const;
type Action = (typeof ACTIONS)[number];

/** Such as `pause`, `promote=2`, `retry=mended`, `-pause`; `present` is the Reload of the rollout that is recorded. What the API server refuses is not said. */
export function say(context: Context, who: string, items: readonly string[]): void {
  const { api, wall } = context;
  const name = who === 'present' ? `${POLICY}-${policyIn(api)?.status?.rollout}` : who;
  const reload = api.tables.reloads.get(name);
  if (reload === undefined) return;
  let { spec } = reload;
  for (const item of items) {
    const [action = '', value = ''] = item.replace(/^-/, '').split('=');
    if (!isAction(action)) throw new Error(`unknown action: ${action}`);
    const { [action]: _, ...without } = spec;
    spec = item.startsWith('-') ? without : { ...without, [action]: spokenOf(action, value) };
  }
  if (reload.spec.rollout === undefined) return;
  const hasEnded = reload.status?.outcome !== undefined;
  if (
    hasEnded &&
    ACTIONS.some(
      (action) =>
        action !== 'retry' && JSON.stringify(spec[action]) !== JSON.stringify(reload.spec[action]),
    )
  )
    return;
  const fields = Object.fromEntries(
    items.map((item) => [`f:${item.replace(/^-/, '').split('=')[0]}`, {}]),
  );
  const managedFields = [
    { manager: MANAGER, time: new Date(wall()).toISOString(), fieldsV1: { 'f:spec': fields } },
  ];
  const said = Reload.safeParse({
    ...reload,
    metadata: { ...reload.metadata, resourceVersion: String(++api.version), managedFields },
    spec,
  });
  if (!said.success) return;
  put(api, 'reloads', name, said.data);
  context.promises.said(said.data);
}

function isAction(action: string): action is Action {
  return ACTIONS.some((it) => it === action);
}

function spokenOf(action: Action, value: string): object {
  switch (action) {
    case 'abort':
    case 'pause':
      return { by: 'alice', ...(value !== '' && { reason: value }) };
    case 'promote':
      return { by: 'bob', ...(value !== '' && { wave: Number(value) }) };
    case 'approve':
      return { wave: Number(value || 1) };
    case 'retry':
      return { reason: value || 'mended' };
  }
}

/** The fleet should go to what that text said. */
export function request(context: Context, name: string, text: Text): void {
  const { api, wall } = context;
  if (api.tables.reloads.has(name)) return;
  const reload = Reload.parse({
    apiVersion: API_VERSION,
    kind: 'Reload',
    metadata: { name, namespace: NAMESPACE, ...metadataIn(api, wall()) },
    spec: { policy: POLICY, revision: revisionFor(text).name, reason: 'so it shall be' },
  });
  put(api, 'reloads', name, reload);
  context.promises.said(reload);
}

export function deleteReload({ api }: Context, who: string): void {
  const name = who === 'present' ? `${POLICY}-${policyIn(api)?.status?.rollout}` : who;
  if (api.tables.reloads.has(name)) put(api, 'reloads', name, null);
}

/** An annotation on a Namespace. */
export function freeze({ api }: Context, namespace: string, isFrozen: boolean): void {
  const before = api.tables.namespaces.get(namespace);
  if (before === undefined || Object.keys(before.annotations).length > 0 === isFrozen) return;
  put(api, 'namespaces', namespace, {
    annotations: isFrozen ? { 'fleetreload.dev/freeze': 'holidays' } : {},
  });
}

/** An older policy that claims the same pods. */
export function rival({ api, wall }: Context, isThere: boolean): void {
  const own = policyIn(api);
  if (api.tables.policies.has('elder') === isThere || (isThere && own === undefined)) return;
  if (!isThere) return put(api, 'policies', 'elder', null);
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
