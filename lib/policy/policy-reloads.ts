import type { Reload, ReloadSpec, ReloadStatus } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../crds/source.ts';
import type { Revision } from '../../operator/plan/situation.ts';
import { revisionName } from '../sources/content.ts';
import type { SourceRef } from '../sources/revisions.ts';
import { hash } from 'node:crypto';

/** A Reload whose number is further ahead of its policy was made up: followed, it would use the numbers up. */
const AHEAD = 1_000;
/** A policy that is made again knows nothing of its last life. */
const AHEAD_OF_NONE = 1_000_000;

/**
 * The highest number of a Reload of that name; 0 where there is none. `rollout` is the policy's own last one. Also of a request for another policy: one for
 * `web` may be named `web-1-2`, and then rollout 2 of `web-1` would have no record.
 */
export function lastReloadOf(policy: ReloadPolicy, reloads: readonly Reload[], rollout: number | null): number {
  const highest = rollout ? rollout + AHEAD : AHEAD_OF_NONE;
  const { namespace, name } = policy.metadata;
  const numbers = reloads.flatMap(({ metadata }) => (metadata.namespace === namespace ? (numberIn(metadata.name, name) ?? []) : []));
  // Not by one call: it takes no more than some 100,000 arguments.
  return numbers.reduce((last, number) => (number > last && number <= highest ? number : last), 0);
}

/** A reconcile looks at so many records and so many requests of a policy: anybody may make Reloads, and there is no end to them. */
export const MAX_RELOADS = 500;

/**
 * Of the policy: the records that we made, and the requests of people. Where there are more than a reconcile looks at, the records of the last rollouts and the oldest
 * requests. The others come when these are answered and collected.
 */
export function reloadsOf({ metadata, status }: ReloadPolicy, reloads: readonly Reload[]): readonly Reload[] {
  const own = reloads.filter((reload) => reload.metadata.namespace === metadata.namespace && reload.spec.policy === metadata.name);
  if (own.length <= MAX_RELOADS) return own;
  const last = status?.rollout ?? Number.POSITIVE_INFINITY;
  const numbered = own.map((reload) => ({ reload, rollout: rolloutOf(reload) }));
  const records = numbered.filter(({ rollout }) => rollout !== null && rollout <= last);
  const wishes = numbered.filter(({ rollout }) => rollout === null);
  return [
    ...records.toSorted((a, b) => (b.rollout ?? 0) - (a.rollout ?? 0)).slice(0, MAX_RELOADS),
    ...wishes.toSorted((a, b) => byAge(a.reload, b.reload)).slice(0, MAX_RELOADS),
  ].map(({ reload }) => reload);
}

/** The oldest first. Names of one second are compared by their numbers. */
export function byAge({ metadata: a }: Reload, { metadata: b }: Reload): number {
  const [bornA, bornB] = [a.creationTimestamp ?? '', b.creationTimestamp ?? ''];
  if (bornA !== bornB) return bornA < bornB ? -1 : 1;
  return byNumber.compare(a.name, b.name);
}
const byNumber = new Intl.Collator('en', { numeric: true });

/** Of `<policy>-<n>`, which are ours, the n; null: a person made it. */
export function rolloutOf({ metadata, spec }: Reload): number | null {
  return numberIn(metadata.name, spec.policy);
}

function numberIn(name: string, policy: string): number | null {
  const rest = name.slice(policy.length);
  return name.startsWith(policy) && /^-[1-9][0-9]{0,8}$/.test(rest) ? Number(rest.slice(1)) : null;
}

type Sources = readonly SourceRef[];

/**
 * The revisions that the policy can go to, and what they are made of: stable, candidate, and those of the history.
 * Whoever may make Reloads could make up a history, too: only what is made of the policy's own sources is taken, and never another Secret; and
 * only under the name that these give it, so that what is in quarantine does not come back as another revision.
 */
export function keptRevisions(policy: ReloadPolicy, reloads: readonly Reload[]): ReadonlyMap<Revision, Sources> {
  const recorded = reloadsOf(policy, reloads)
    .filter((reload) => rolloutOf(reload) !== null)
    .toSorted((a, b) => (rolloutOf(b) ?? 0) - (rolloutOf(a) ?? 0))
    .flatMap(({ spec: { revision, sources, from, fromSources } }): (readonly [Revision, Sources])[] => [
      ...(sources ? [[revision, sources] as const] : []),
      ...(from && fromSources ? [[from, fromSources] as const] : []),
    ]);
  const own = new Set(sourcesOfPolicy(policy).map(({ kind, name }) => `${kind}/${name}`));
  const isOwn = ({ kind, name }: SourceRef) => own.has(`${kind}/${name}`);
  const alive = (policy.status?.revisions ?? []).map(({ name, sources }) => [name, sources] as const);
  const isKept = (name: Revision, sources: Sources) => sources.length > 0 && sources.every(isOwn) && revisionName(sources) === name;
  return new Map([...alive, ...recorded.filter(([name, sources]) => isKept(name, sources))]);
}

/** The status of a Reload as the watch reports it, and what the leader has written since. `told` is keyed by the Reload's uid. */
export function knownStatus({ metadata, status }: Reload, { told }: { readonly told: ReadonlyMap<string, ReloadStatus> }): ReloadStatus {
  return { ...status, ...told.get(metadata.uid) };
}

/** What does not change any more once a rollout has ended. `retry` may still be said, and messages are still sent. */
const SEALED_SPEC = [
  'policy',
  'rollout',
  'revision',
  'sources',
  'from',
  'fromSources',
  'changedBy',
  'because',
  'by',
  'abort',
  'pause',
  'promote',
  'approve',
] as const satisfies readonly (keyof ReloadSpec)[];
const SEALED_STATUS = [
  'outcome',
  'message',
  'startedAt',
  'finishedAt',
  'waves',
  'podCounts',
  'pods',
  'heard',
  'historyLimit',
  'previous',
] as const satisfies readonly (keyof ReloadStatus)[];

/** The digest of a rollout's record. It covers the digest of the record before, so that each of them vouches for all that are older. */
export function sealOf({ metadata, spec }: Pick<Reload, 'metadata' | 'spec'>, status: ReloadStatus): string {
  const record = [
    metadata.namespace,
    metadata.name,
    ...SEALED_SPEC.map((field) => [field, spec[field]]),
    ...SEALED_STATUS.map((field) => [field, status[field]]),
  ];
  return hash('sha256', JSON.stringify(record, inOrder), 'hex');
}

/** The API server may give the fields of an object in another order. */
function inOrder(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
