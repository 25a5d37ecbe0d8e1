import { Reload, type ReloadStatus } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { RevisionRequest, Revision, Attribution, Actions } from '../plan/situation.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { byAge, keptRevisions, reloadsOf, rolloutOf } from '../../lib/policy/policy-reloads.ts';

/** A reason has room for so many names of revisions. */
const MAX_NAMED_REVISIONS = 5;
/** So much of a name and of a uid, that the longest reason beside them still fits into status. */
const NAME_MAX = 60;
const UID_MAX = 8;

/** Requests for a revision of the policy that have no answer yet, oldest first. `statusOf` is what is known of a Reload's status. */
export function openRequests(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  statusOf: (reload: Reload) => ReloadStatus,
): readonly RevisionRequest[] {
  const open = reloadsOf(policy, reloads).filter((reload) => !isAnswered(reload, statusOf(reload)));
  if (open.length === 0) return [];
  const kept = keptRevisions(policy, reloads);
  return open.toSorted(byAge).map((reload) => readRequest(reload, [...kept.keys()]));
}

/** It asks for nothing, or was answered. A retry that says another reason is another request. */
function isAnswered(reload: Reload, { answer, outcome }: ReloadStatus): boolean {
  const { metadata, spec } = reload;
  if (metadata.deletionTimestamp !== undefined) return true;
  if (rolloutOf(reload) === null) return answer !== undefined || outcome !== undefined;
  if (spec.retry === undefined) return true;
  return answer !== undefined && (answer.reason ?? null) === readAttribution(reload, 'retry', spec.retry).reason;
}

/**
 * What the planner knows a request by, and status remembers: its Reload's name and the beginning of its uid, since one that is made again under that
 * name is another request; of a retry with its reason, since there may be another one on the same Reload.
 * `web-undo-x7k2p (5c1b2c3d)`, `web-7 (0d9a8b7c): the disk is larger now`.
 */
export function requestName(reload: Reload): string {
  const { metadata, spec } = reload;
  const name = `${metadata.name.slice(0, NAME_MAX)} (${metadata.uid.slice(0, UID_MAX)})`;
  return spec.retry === undefined ? name : `${name}: ${readAttribution(reload, 'retry', spec.retry).reason ?? ''}`;
}

/** The same for people: `Reload web-undo-x7k2p`; `the retry on Reload web-7 (the disk is larger now)`. */
export function sayRequest(request: string): string {
  const [, name = request, reason] = /^(\S+) \(\S+\)(?:: (.*))?$/s.exec(request) ?? [];
  return reason === undefined ? `Reload ${name}` : `the retry on Reload ${name}${reason === '' ? '' : ` (${reason})`}`;
}

function readRequest(reload: Reload, kept: readonly Revision[]): RevisionRequest {
  const { spec } = reload;
  const { revision } = spec;
  const rollout = rolloutOf(reload);
  if (rollout !== null && spec.retry) {
    const { by, reason } = readAttribution(reload, 'retry', spec.retry);
    return { reload: requestName(reload), kind: 'retry', revision, rollout, by, reason: reason ?? '', missing: null };
  }
  const { by, reason } = readAttribution(reload, 'revision', { by: spec.by, reason: spec.because });
  const missing = kept.includes(revision) ? null : notKept(revision, kept);
  return { reload: requestName(reload), kind: 'goTo', revision, rollout: null, by, reason: reason ?? '', missing };
}

function notKept(revision: Revision, kept: readonly Revision[]): string {
  const more = kept.length > MAX_NAMED_REVISIONS ? `, and ${kept.length - MAX_NAMED_REVISIONS} more` : '';
  return `revision ${revision} is not kept: ${kept.length === 0 ? 'none is' : `kept are ${kept.slice(0, MAX_NAMED_REVISIONS).join(', ')}${more}`}`;
}

/** Fields of a Reload's spec that a person writes. `revision` is a request's own; the others are actions. */
type UserField = 'abort' | 'pause' | 'promote' | 'approve' | 'retry' | 'revision';

/**
 * What the policy's Reload asks for; null where there is none: then nothing is new, and nothing is taken back. A request of `web` may be named `web-1-2`, as
 * is rollout 2 of `web-1`.
 */
export function readActions(reload: Reload | undefined, policy: string): Actions | null {
  if (reload === undefined || reload.spec.policy !== policy) return null;
  const { abort, pause, promote, approve } = reload.spec;
  return {
    abort: abort ? readAttribution(reload, 'abort', abort) : null,
    pause: pause ? readAttribution(reload, 'pause', pause) : null,
    promote: promote ? { ...readAttribution(reload, 'promote', promote), wave: promote.wave ?? null } : null,
    approve: approve ? { ...readAttribution(reload, 'approve', approve), wave: approve.wave } : null,
  };
}

/** `by`: the user where the write names one, which admission has compared with who wrote it; else whose write it was, by the API server's own notes. */
export function readAttribution(
  { metadata }: Reload,
  field: UserField,
  { by, reason }: { readonly by?: string | undefined; readonly reason?: string | undefined },
): Attribution {
  return { by: oneLine(by ?? '') || lastWriter(metadata, field), reason: oneLine(reason ?? '') || null };
}

/** Whether the entry of managedFields is of a write to that field. */
function ownsField(fieldsV1: Readonly<Record<string, unknown>> | undefined, field: UserField): boolean {
  const spec = fieldsV1?.['f:spec'];
  return typeof spec === 'object' && spec !== null && `f:${field}` in spec;
}

function lastWriter({ managedFields = [] }: Reload['metadata'], field: UserField): string {
  const writes = managedFields.filter(({ fieldsV1, manager }) => manager !== undefined && ownsField(fieldsV1, field));
  const [last] = writes.toSorted((a, b) => ((a.time ?? '') < (b.time ?? '') ? 1 : -1));
  return last?.manager === undefined ? 'unknown' : `field manager ${oneLine(last.manager)}`;
}

const USER_FIELDS: readonly UserField[] = ['abort', 'pause', 'promote', 'approve', 'retry', 'revision'];

/** A Reload has a few managers. Its writer can list thousands. */
const MAX_MANAGERS = 32;

/** What the operator keeps of a Reload. How its waves went is for people: it is written once, and never read back. */
export function stripReload(raw: unknown): Reload {
  const { apiVersion, kind, metadata, spec, status } = Reload.parse(raw);
  const { name, namespace, uid, resourceVersion, creationTimestamp, deletionTimestamp } = metadata;
  const present = USER_FIELDS.filter((field) => spec[field] !== undefined && (field !== 'revision' || spec.rollout === undefined));
  const managedFields = (metadata.managedFields ?? []).slice(-MAX_MANAGERS).flatMap(({ manager, time, fieldsV1 }) => {
    const owned = present.filter((field) => ownsField(fieldsV1, field));
    return owned.length === 0
      ? []
      : [{ manager, time, fieldsV1: { 'f:spec': Object.fromEntries(owned.map((field) => [`f:${field}`, {}])) } }];
  });
  return {
    apiVersion,
    kind,
    metadata: {
      name,
      namespace,
      uid,
      resourceVersion,
      creationTimestamp,
      deletionTimestamp,
      ...(managedFields.length > 0 && { managedFields }),
    },
    spec,
    ...(status !== undefined && {
      status: {
        outcome: status.outcome,
        heard: status.heard,
        answer: status.answer,
        templates: status.templates,
        ...(status.messages && { messages: status.messages }),
        ...(status.digest !== undefined && { digest: status.digest }),
      },
    }),
  };
}
