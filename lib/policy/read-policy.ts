/**
 * Parses ReloadPolicies for the cache, and refuses those that would take too much memory or CPU.
 * A policy gets the fields of its ReloadClass here, and a handle that the operator has chosen. All
 * other code sees only the effective spec.
 */

import { Gates } from '../../crds/gates/gates.ts';
import { API_VERSION } from '../../crds/kind.ts';
import {
  MERGED_FIELDS,
  ReloadClassSpec,
  ReloadPolicy,
  ReloadPolicySpec,
} from '../../crds/reload-policy.ts';
import { isGenerated } from '../inject/claim.ts';
import { CLASSES, type Kube, type KubeObject, POLICIES, pathIn } from '../kube/client.ts';
import { nullIf } from '../kube/errors.ts';
import { sizeOfJson } from '../limits/limiters.ts';
import { describeIssues, pickFields } from '../text/json.ts';
import { Problem } from '../text/problem.ts';
import { GENERATED_LABEL } from '../workloads/pod-marks.ts';
import { conditionsIn } from '../workloads/selector.ts';
import { withChosenFields } from './chosen-fields.ts';
import { readJoined } from './join-application.ts';
import { withCurrentMemory } from './migrate-memory.ts';

/**
 * A parsed policy, or the reason why it cannot be parsed. A newer version may have written it, for
 * example.
 */
export type PolicyEntry =
  | {
      readonly kind: 'policy';
      /** It has the effective spec: with the fields of its class. */
      readonly policy: ReloadPolicy;
      /** Why the spec was refused as too large. `policy.spec` is then only a part of it. */
      readonly refused?: string;
      /** The spec's size, by `sizeOfJson`. */
      readonly size?: number;
      /** The spec before inheritance. Set only for a policy that names a class. */
      readonly own?: OwnSpec;
      readonly classMode?: ClassMode;
      /** The stored spec has no `handle`. `policy` has the default, or the operator's choice. */
      readonly hasNoHandle?: true;
      /** The spec without that choice. Set only if `policy` has one. */
      readonly unchosenSpec?: ReloadPolicySpec | undefined;
      readonly classFault?: string | undefined;
      /** Why `status.memory` cannot be read. `policy` then has only its valid fields. */
      readonly stateFault?: string | undefined;
    }
  | { readonly kind: 'unreadable'; readonly message: string };

/** Whether this version cannot read the policy, or its `status.memory`. */
export function hasUnreadableParts(entry: PolicyEntry): boolean {
  return entry.kind === 'unreadable' || entry.stateFault !== undefined;
}

/** The policies that could be parsed. */
export function policiesIn(entries: readonly PolicyEntry[]): readonly ReloadPolicy[] {
  return entries.filter((entry) => entry.kind === 'policy').map(({ policy }) => policy);
}

/** The entry's policy. Undefined if there is no entry, or the policy could not be parsed. */
export function policyIn(entry: PolicyEntry | undefined): ReloadPolicy | undefined {
  return entry?.kind === 'policy' ? entry.policy : undefined;
}

/** Whether the workloads decide if the policy may replace their pods. */
export function dependsOnWorkloads(entry: PolicyEntry | undefined): boolean {
  return entry?.kind === 'policy' && (entry.hasNoHandle === true || isGenerated(entry.policy));
}

export function policyWithUid(
  entries: readonly PolicyEntry[],
  uid: string,
): ReloadPolicy | undefined {
  return policyIn(entries.find((it) => policyIn(it)?.metadata.uid === uid));
}

/**
 * The largest spec, as JSON. The operator keeps every policy in memory. A usual spec has 2 KB, and
 * the API server accepts 1.5 MB.
 */
export const MAX_SPEC_BYTES = 64 * 1024;
/**
 * The most labels, expressions and values in a selector. Each pod is compared with every policy of
 * its namespace.
 */
export const MAX_CONDITIONS = 100;
/** The size cap for all specs of one namespace together. About 5,000 usual policies fit. */
const MAX_NAMESPACE_MIB = 16;
/**
 * Limits the list that an admission review waits for. Any user can make the webhook list ten times
 * a second.
 */
const LIST_OPTIONS = { query: { limit: 50 }, maxSize: 2 << 20 };

/**
 * Parses a policy. A policy that is too large is kept without its gates, and its status says so.
 * `before` is the cached entry of the same policy: a spec of the same generation is not parsed
 * again. `cachedIn` returns the cached entries of a namespace.
 */
export function readPolicy(
  raw: KubeObject,
  before?: PolicyEntry,
  cachedIn: (namespace: string) => readonly PolicyEntry[] = () => [],
  classOf: ClassLookup = () => undefined,
): PolicyEntry {
  const { spec, metadata } = raw as KubeObject & { readonly spec?: unknown };
  const isSpecUnchanged =
    before?.kind === 'policy' &&
    metadata.generation !== undefined &&
    before.policy.metadata.generation === metadata.generation;
  const otherEntries = () => cachedIn(metadata.namespace ?? '').filter((entry) => entry !== before);
  // EMPTY_SPEC skips the parsing of the spec. An unchanged spec is put back below.
  const { admitted, ...verdict } = isSpecUnchanged
    ? { admitted: EMPTY_SPEC }
    : admitSpec(spec, otherEntries());
  const parsed = ReloadPolicy.safeParse({ ...raw, spec: admitted });
  if (!parsed.success) return { kind: 'unreadable', message: describeIssues(parsed.error) };
  const { policy, stateFault } = withCurrentMemory(
    stripPolicy({
      ...parsed.data,
      ...(isSpecUnchanged && { spec: before.unchosenSpec ?? before.policy.spec }),
    }),
  );
  if (isSpecUnchanged) return withChoice({ ...before, policy, stateFault });
  const hasNoHandle = (admitted as Fields)['handle'] === undefined;
  const entry = {
    kind: 'policy',
    policy,
    stateFault,
    ...verdict,
    ...(hasNoHandle && { hasNoHandle }),
  } as const;
  if (policy.spec.className === undefined) return withChoice(entry);
  const own = splitOwnSpec(policy.spec, admitted);
  return withChoice({ ...entry, own, ...withClass(policy, own, classOf) });
}

function withChoice(entry: PolicyEntry & { readonly kind: 'policy' }) {
  const { spec, status } = entry.policy;
  const policy = withChosenFields(entry.policy, entry.hasNoHandle && status?.memory?.chosen);
  return { ...entry, policy, unchosenSpec: policy.spec === spec ? undefined : spec };
}

function withClass(policy: ReloadPolicy, own: OwnSpec, classOf: ClassLookup) {
  const { spec, classFault } = inherit(own, classOf);
  return { policy: { ...policy, spec }, classFault, classMode: classModeOf(spec, classOf) };
}

type ClassMode = ReloadClassSpec['mode'];

/** The mode that a policy would inherit if it had none of its own. */
export function classModeOf({ className }: ReloadPolicySpec, classOf: ClassLookup): ClassMode {
  const found = className === undefined ? undefined : classOf(className);
  return found instanceof Problem ? undefined : found?.mode;
}

/**
 * Call this when a class has changed. It updates the cached entries that name the class in place,
 * and returns their policies.
 */
export function inheritAgain(
  entries: readonly PolicyEntry[],
  className: string,
  classOf: ClassLookup,
): readonly ReloadPolicy[] {
  return entries.flatMap((entry) =>
    entry.kind === 'policy' && entry.own?.spec.className === className
      ? Object.assign(
          entry,
          withChoice({ ...entry, ...withClass(entry.policy, entry.own, classOf) }),
        ).policy
      : [],
  );
}

type SizeVerdict = { readonly refused?: string; readonly size?: number };

/**
 * A policy that is too large is held, so it needs no gates and no preflight. The rest of its spec
 * still gives new pods the stable config, and keeps a refused edit from them.
 */
function admitSpec(
  spec: unknown,
  others: readonly PolicyEntry[],
): SizeVerdict & { readonly admitted: unknown } {
  const { refused, size = 0 } = measureSpec(spec, others);
  if (refused === undefined) return { admitted: spec, size };
  const { gates: _gates, preflight: _preflight, ...rest } = (spec ?? {}) as Fields;
  const ofRest = measureSpec(rest, others);
  if (ofRest.refused === undefined) return { ...ofRest, admitted: rest, refused };
  const warning = 'Until then, new pods read the sources directly, even with a refused edit';
  return { admitted: EMPTY_SPEC, size: 0, refused: `${refused}. ${warning}` };
}

function measureSpec(spec: unknown, others: readonly PolicyEntry[]): SizeVerdict {
  const refused = tooLarge(spec);
  if (refused !== undefined) return { refused };
  const size = sizeOfJson(Buffer.from(JSON.stringify(spec ?? null)));
  const namespaceSize = others.reduce(
    (sum, entry) => sum + (entry.kind === 'policy' ? (entry.size ?? 0) : 0),
    size,
  );
  if (namespaceSize <= MAX_NAMESPACE_MIB << 20) return { size };
  return {
    refused: `the policies of this namespace need more than ${MAX_NAMESPACE_MIB} MiB of memory: shorten or delete others, then delete this one and apply it again`,
  };
}

/**
 * Stands in for a spec of which no useful part fits. It selects no pod, and its source is never
 * read, because a refused policy is held.
 */
const EMPTY_SPEC = ReloadPolicySpec.parse({
  sources: [{ configMap: { name: 'refused' } }],
  targets: { selector: { matchLabels: { 'fleetreload.dev/refused': 'true' } } },
  handle: { http: { port: 1, path: '/' } },
});

/** Returns why a spec is too large for the operator, or undefined. */
export function tooLarge(spec: unknown): string | undefined {
  const bytes = JSON.stringify(spec ?? null).length;
  if (bytes > MAX_SPEC_BYTES)
    return `spec has ${bytes} characters, and at most ${MAX_SPEC_BYTES} are allowed: shorten it, and the template of gates.job first`;
  const conditions = conditionsIn(
    (spec as Partial<ReloadPolicySpec> | undefined)?.targets?.selector ?? {},
  );
  if (conditions > MAX_CONDITIONS)
    return `spec.targets.selector has ${conditions} labels and values, and at most ${MAX_CONDITIONS} are allowed: give these pods one label in common`;
  return undefined;
}

/**
 * Lists a namespace's policies from the API server, and skips unreadable ones. Returns null if they
 * are too many or too large.
 */
export async function listPolicies(
  kube: Pick<Kube, 'list'>,
  namespace: string,
  timeoutMs: number,
  classOf?: ClassLookup,
): Promise<readonly ReloadPolicy[] | null> {
  const page = await kube
    .list<KubeObject>(pathIn(POLICIES, namespace), { ...LIST_OPTIONS, timeoutMs })
    .catch(nullIf('AnswerTooLarge'));
  if (page === null || page.metadata.continue) return null;
  const objects = page.items.map((item) => ({
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    ...item,
  }));
  return policiesIn(objects.map((raw) => readPolicy(raw, undefined, undefined, classOf)));
}

/** The metadata that the operator caches of each policy and Reload. */
export const CACHED_METADATA = [
  'name',
  'namespace',
  'uid',
  'resourceVersion',
  'creationTimestamp',
  'deletionTimestamp',
] as const;

/**
 * Drops the metadata that the operator does not need. managedFields and kubectl's last-applied
 * annotation are as large as the policy.
 */
export function stripPolicy(policy: ReloadPolicy): ReloadPolicy {
  const { name, ownerReferences } = policy.metadata;
  const joined = readJoined(policy);
  const generated = isGenerated(policy) && {
    ownerReferences: ownerReferences?.slice(0, 1),
    ...joined,
    labels: { ...joined?.labels, [GENERATED_LABEL]: name },
  };
  return {
    ...policy,
    metadata: { ...pickFields(policy.metadata, [...CACHED_METADATA, 'generation']), ...generated },
  };
}

/** The spec of a class, or the reason why this version cannot read it. */
export type ClassEntry = ReloadClassSpec | Problem;
export type ClassLookup = (name: string) => ClassEntry | undefined;

/** The options for a watch of all classes. */
export const CLASS_WATCH = {
  name: CLASSES.plural,
  in: [null],
  at: () => ({ path: pathIn(CLASSES, null) }),
  strip: readClass,
};

export function readClass(raw: KubeObject): ClassEntry {
  const { data, error } = ReloadClassSpec.safeParse((raw as { readonly spec?: unknown }).spec);
  return data ?? new Problem(describeIssues(error, 'spec.'));
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * A policy's spec before it inherits. `spec` has all defaults. `overrides` has only the fields of a
 * class that the policy's author wrote.
 */
export type OwnSpec = { readonly spec: ReloadPolicySpec; readonly overrides: Fields };

/** `written` is the spec as it is stored, or as it is in a file. */
export function splitOwnSpec(spec: ReloadPolicySpec, written: unknown): OwnSpec {
  const pickWritten = (parsed: Fields, raw: unknown) =>
    Object.entries(parsed).filter(([field]) => field in ((raw ?? {}) as Fields));
  const overrides = Object.fromEntries(
    pickWritten(spec, written).filter(([field]) => field in ReloadClassSpec.shape),
  );
  for (const field of MERGED_FIELDS)
    overrides[field] = Object.fromEntries(pickWritten(spec[field], (written as Fields)[field]));
  return { spec, overrides };
}

/**
 * `classFault` tells the user why the class cannot be used. `spec` is then the policy's own, and no
 * rollout may go forward on it.
 */
export type Inherited = {
  readonly spec: ReloadPolicySpec;
  readonly classFault: string | undefined;
};

export function inherit({ spec, overrides }: OwnSpec, classOf: ClassLookup): Inherited {
  const { className } = spec;
  if (className === undefined) return { spec, classFault: undefined };
  const found = classOf(className);
  const refuse = (classFault: string) => ({ spec, classFault });
  if (found === undefined)
    return refuse(`there is no ReloadClass ${className}: create it, or name another class`);
  if (found instanceof Problem)
    return refuse(`ReloadClass ${className} is not valid: ${found.message}`);
  const {
    profiles: _,
    fleet: _fleet,
    liveSources: _live,
    togetherSources: _together,
    ...inherited
  } = found;
  const effective = overlay({ ...spec, ...inherited } as ReloadPolicySpec, overrides);
  // Each object is valid alone. Only the names of gates can clash between them.
  const clash =
    Object.keys(overrides['gates'] ?? {}).length > 0
      ? Gates.safeParse(effective.gates).error?.issues[0]
      : undefined;
  if (clash === undefined) return { spec: effective, classFault: undefined };
  return refuse(
    `the gates of this policy and of ReloadClass ${className} do not fit together: ${clash.message}`,
  );
}

/**
 * A namespace's label can name a binding class, which all its policies must use without overrides.
 * Returns a message if the policy breaks that rule, or else null. The chart's admission policy
 * rejects such a policy, but the policy may be older than the label.
 */
export function findBindingFault(
  { own, classMode }: { readonly own?: OwnSpec; readonly classMode?: ClassMode },
  bindingClass: string | null,
): string | null {
  if (bindingClass === null) return null;
  const rule = `ReloadClass ${bindingClass} is binding in this namespace`;
  if (own?.spec.className !== bindingClass) return `${rule}: reference it in spec.className`;
  const written = Object.entries(own.overrides).flatMap(([field, value]) =>
    MERGED_FIELDS.some((it) => it === field)
      ? Object.keys(value as Fields).map((entry) => `${field}.${entry}`)
      : field,
  );
  // Pin implies Enforce, so it would override a class that only observes.
  const { mode } = own.spec;
  const isModeAllowed = mode === 'Leave' || (mode === 'Pin' && classMode !== 'Observe');
  // The operator itself writes gates.refusal into generated policies.
  const allowed = isModeAllowed ? ['gates.refusal', 'mode'] : ['gates.refusal'];
  const override = written.find((field) => !allowed.includes(field));
  return override === undefined ? null : `${rule}: remove spec.${override}`;
}

/** Overrides fields of a complete spec. `gates` and `preflight` are merged entry by entry. */
export function overlay(spec: ReloadPolicySpec, fields: Fields): ReloadPolicySpec {
  const merged = MERGED_FIELDS.map((field) => [
    field,
    { ...spec[field], ...(fields[field] as Fields | undefined) },
  ]);
  return { ...spec, ...fields, ...Object.fromEntries(merged) } as ReloadPolicySpec;
}
