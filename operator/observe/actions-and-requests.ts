/**
 * Reads what people write on Reload objects. An action steers the running rollout: abort, pause, promote or approve. A request asks for a revision: a
 * retry, or a Reload that a person created.
 */

import { Reload, type ReloadStatus } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { CACHED_METADATA } from '../../lib/policy/read-policy.ts';
import { pickFields } from '../../lib/text/json.ts';
import type { RevisionRequest, Revision, Attribution, Actions } from '../../lib/model/situation.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { byAge, keptRevisions, reloadsOf, rolloutOf } from '../../lib/policy/policy-reloads.ts';
import { latestEdit } from '../../lib/sources/source-cache.ts';

/** A message lists at most this many revisions. */
const MAX_NAMED_REVISIONS = 5;
/** The name and the uid are cut to these lengths, so that they fit into the status together with the longest reason. */
const NAME_MAX = 60;
const UID_MAX = 8;

/** Returns the policy's unanswered requests for a revision, oldest first. `statusOf` returns the newest known status of a Reload. */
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

/** The Reload has no request, or its request was answered. A retry with another reason is a new request. */
export function isAnswered(reload: Reload, { answer, outcome }: ReloadStatus): boolean {
  const { metadata, spec } = reload;
  if (metadata.deletionTimestamp !== undefined) return true;
  // A Reload without a rollout number was created by a person, and is a request itself.
  if (rolloutOf(reload) === null) return answer !== undefined || outcome !== undefined;
  if (spec.retry === undefined) return true;
  return (
    answer !== undefined &&
    (answer.reason ?? null) === readAttribution(reload, 'retry', spec.retry).reason
  );
}

/**
 * The name of a request, as the status records it: `web-undo-x7k2p (5c1b2c3d)`, or `web-7 (0d9a8b7c): the disk is larger now`. It includes the uid, because a
 * recreated Reload is a new request. A retry includes its reason, because one Reload can be retried several times.
 */
export function requestName(reload: Reload): string {
  const { metadata, spec } = reload;
  const name = `${metadata.name.slice(0, NAME_MAX)} (${metadata.uid.slice(0, UID_MAX)})`;
  return spec.retry === undefined
    ? name
    : `${name}: ${readAttribution(reload, 'retry', spec.retry).reason ?? ''}`;
}

/** Renders a request name for people: `Reload web-undo-x7k2p`, or `the retry on Reload web-7 (the disk is larger now)`. */
export function sayRequest(request: string): string {
  const [, name = request, reason] = /^(\S+) \(\S+\)(?:: (.*))?$/s.exec(request) ?? [];
  return reason === undefined
    ? `Reload ${name}`
    : `the retry on Reload ${name}${reason === '' ? '' : ` (${reason})`}`;
}

function readRequest(reload: Reload, kept: readonly Revision[]): RevisionRequest {
  const { spec } = reload;
  const { revision } = spec;
  const rollout = rolloutOf(reload);
  if (rollout !== null && spec.retry) {
    const { by, reason } = readAttribution(reload, 'retry', spec.retry);
    return {
      reload: requestName(reload),
      kind: 'retry',
      revision,
      rollout,
      by,
      reason: reason ?? '',
      missing: null,
    };
  }
  const { by, reason } = readAttribution(reload, 'revision', { by: spec.by, reason: spec.reason });
  const missing = kept.includes(revision) ? null : notKept(revision, kept);
  return {
    reload: requestName(reload),
    kind: 'goTo',
    revision,
    rollout: null,
    by,
    reason: reason ?? '',
    missing,
  };
}

function notKept(revision: Revision, kept: readonly Revision[]): string {
  const more =
    kept.length > MAX_NAMED_REVISIONS ? `, and ${kept.length - MAX_NAMED_REVISIONS} more` : '';
  return `revision ${revision} is not kept: ${kept.length === 0 ? 'none is' : `the available revisions are ${kept.slice(0, MAX_NAMED_REVISIONS).join(', ')}${more}`}`;
}

/** The fields of a Reload's spec that a person writes. `revision` and `retry` are requests, and the others are actions. */
type UserField = 'abort' | 'pause' | 'promote' | 'approve' | 'retry' | 'revision';

/**
 * Reads the actions on the policy's Reload. Null if the Reload is missing or belongs to another policy. Names can collide: a request of `web` and rollout 2 of
 * `web-1` may both be `web-1-2`.
 */
export function readActions(reload: Reload | undefined, policy: string): Actions | null {
  if (reload === undefined || reload.spec.policy !== policy) return null;
  const { abort, pause, promote, approve } = reload.spec;
  return {
    abort: abort ? readAttribution(reload, 'abort', abort) : null,
    pause: pause ? readAttribution(reload, 'pause', pause) : null,
    promote: promote
      ? { ...readAttribution(reload, 'promote', promote), wave: promote.wave ?? null }
      : null,
    approve: approve
      ? { ...readAttribution(reload, 'approve', approve), wave: approve.wave }
      : null,
  };
}

/** Reads the author and the reason of a field. The author is `by`, which admission has verified. Without `by`, it is the field manager. */
export function readAttribution(
  { metadata }: Reload,
  field: UserField,
  { by, reason }: { readonly by?: string | undefined; readonly reason?: string | undefined },
): Attribution {
  return {
    by: oneLine(by ?? '') || lastWriter(metadata, field),
    reason: oneLine(reason ?? '') || null,
  };
}

/** Whether this entry of managedFields covers the field. */
function ownsField(
  fieldsV1: Readonly<Record<string, unknown>> | undefined,
  field: UserField,
): boolean {
  const spec = fieldsV1?.['f:spec'];
  return typeof spec === 'object' && spec !== null && `f:${field}` in spec;
}

function lastWriter({ managedFields = [] }: Reload['metadata'], field: UserField): string {
  const writes = managedFields.filter(
    ({ fieldsV1, manager }) => manager !== undefined && ownsField(fieldsV1, field),
  );
  const manager = latestEdit(writes)?.manager;
  return manager === undefined ? 'unknown' : `field manager ${oneLine(manager)}`;
}

const USER_FIELDS: readonly UserField[] = [
  'abort',
  'pause',
  'promote',
  'approve',
  'retry',
  'revision',
];

const CACHED_STATUS = [
  'outcome',
  'actions',
  'answer',
  'templates',
  'change',
  'awaitsApproval',
  'undoneIn',
  'messages',
  'digest',
] as const;

/** A Reload normally has a few field managers, but its writer can list thousands. */
const MAX_MANAGERS = 32;

/** Parses a Reload, and keeps only the fields that the operator reads. Throws if the object does not match the schema. */
export function stripReload(raw: unknown): Reload {
  const { apiVersion, kind, metadata, spec, status } = Reload.parse(raw);
  const writtenFields = USER_FIELDS.filter(
    (field) => spec[field] !== undefined && (field !== 'revision' || spec.rollout === undefined),
  );
  const managedFields = (metadata.managedFields ?? [])
    .slice(-MAX_MANAGERS)
    .flatMap(({ manager, time, fieldsV1 }) => {
      const owned = writtenFields.filter((field) => ownsField(fieldsV1, field));
      return owned.length === 0
        ? []
        : [
            {
              manager,
              time,
              fieldsV1: { 'f:spec': Object.fromEntries(owned.map((field) => [`f:${field}`, {}])) },
            },
          ];
    });
  return {
    apiVersion,
    kind,
    metadata: {
      ...pickFields(metadata, CACHED_METADATA),
      ...(managedFields.length > 0 && { managedFields }),
    },
    spec,
    ...(status !== undefined && { status: pickFields(status, CACHED_STATUS) }),
  };
}
