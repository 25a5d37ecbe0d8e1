/**
 * Groups the policies of a fleet by shared change, for the commands and the dashboard. The
 * functions here are pure.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import {
  isSameChange,
  isUnderWay,
  listedAs,
  readsListed,
  type SharedChange,
} from '../../lib/model/fleet.ts';
import { readReason, sayReasons } from '../../lib/model/reasons.ts';
import { cut, shortenDigests } from '../../lib/text/cut.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { renderTable } from './screen.ts';

export const CHANGE_PREFIX = 'change/';

/** A policy that reads the source. `change` is undefined if the policy has not received it. */
export type GroupMember = {
  readonly policy: ReloadPolicy;
  readonly stage: number | null;
  readonly change: SharedChange | undefined;
};

export type ChangeGroup = {
  /** Such as `change/1a2b3c4d`. */
  readonly address: string;
  readonly fleet: string;
  readonly source: string;
  /** In the order of their stages. */
  readonly members: readonly GroupMember[];
};

/**
 * Returns the changes with that address, or else all current changes, newest first. One name can
 * stand for several changes, as when a commit edits two sources.
 */
export function groupChanges(
  policies: readonly ReloadPolicy[],
  address?: string,
): readonly ChangeGroup[] {
  const records = policies
    .flatMap((policy) => {
      const record = policy.status?.memory?.fleet;
      return record === undefined ? [] : { ...record, policy };
    })
    .toSorted((a, b) => (a.stage ?? Number.MAX_VALUE) - (b.stage ?? Number.MAX_VALUE));
  const isWanted = (change: SharedChange, policy: ReloadPolicy) =>
    address === undefined
      ? isCurrent(change, policy)
      : [change.name, change.id.slice(0, 8)].includes(address.slice(CHANGE_PREFIX.length));
  const wanted = records
    .flatMap(({ name: fleet, changes, policy }) =>
      changes.filter((it) => isWanted(it, policy)).map((it) => ({ ...it, fleet })),
    )
    // A name joins different contents, so a named change stands for its group.
    .toSorted((a, b) => Number(a.name === null) - Number(b.name === null));
  const distinct: typeof wanted = [];
  for (const change of wanted)
    if (!distinct.some((it) => it.fleet === change.fleet && isSameChange(it, change)))
      distinct.push(change);

  return distinct
    .toSorted((a, b) => b.arrivedAt - a.arrivedAt)
    .map((shared) => {
      const { fleet } = shared;
      const source = listedAs(shared);
      const members = records
        .filter((record) => record.name === fleet && readsListed(record, source))
        .map(({ policy, stage, changes }) => {
          return { policy, stage, change: changes.findLast((it) => isSameChange(it, shared)) };
        });
      return { address: formatAddress(shared), fleet, source, members };
    });
}

/** The change is under way, or the policy's sources have not been edited since. */
function isCurrent(change: SharedChange, { status }: ReloadPolicy): boolean {
  return isUnderWay(change) || change.revision === status?.sourceRevision;
}

/** A tenant writes the name, and an admin pastes the address into a shell. */
function formatAddress({ name, id }: SharedChange): string {
  return CHANGE_PREFIX + (name !== null && /^[\w.-]+$/.test(name) ? name : id.slice(0, 8));
}

const STATES = {
  Failed: 'Failed',
  Running: 'Running',
  FailedBefore: 'Failed',
  Retrying: 'Running',
  Waiting: 'Waiting',
  Done: 'Done',
  Unproved: 'Done',
  Withdrawn: 'Withdrawn',
  NotReceived: 'NotReceived',
} as const;

/**
 * The members of a stage with the same state and reason. `policy` and `why` belong to the first
 * one.
 */
type GroupRow = {
  readonly stage: string;
  readonly state: (typeof STATES)[keyof typeof STATES];
  readonly namespaces: readonly string[];
  /** `NAMESPACE/NAME` */
  readonly policy: string;
  readonly why: string;
};

export type GroupView = Omit<ChangeGroup, 'members'> & {
  /** Such as `2 of 8 namespaces done`. */
  readonly summary: string;
  /** No member is running, waiting or failed. */
  readonly isFinished: boolean;
  readonly rows: readonly GroupRow[];
};

/** Unfinished changes come first. */
export function viewGroups(groups: readonly ChangeGroup[]): readonly GroupView[] {
  return groups.map(viewGroup).toSorted((a, b) => Number(a.isFinished) - Number(b.isFinished));
}

function viewGroup({ members, ...group }: ChangeGroup): GroupView {
  const rowsByKey = new Map<string, GroupRow>();
  for (const member of members) {
    const { namespace, name } = member.policy.metadata;
    const stage = String(member.stage ?? 'last');
    const state = STATES[member.change?.state ?? 'NotReceived'];
    const { reason, message } = explainState(member);
    const key = `${stage} ${state} ${reason}`;
    const why = oneLine(shortenDigests(message));
    const row = rowsByKey.get(key) ?? {
      stage,
      state,
      policy: `${namespace}/${name}`,
      why,
      namespaces: [],
    };
    rowsByKey.set(key, { ...row, namespaces: [...new Set(row.namespaces).add(namespace)] });
  }
  const rows = [...rowsByKey.values()];
  const count = (some: readonly GroupRow[]) => new Set(some.flatMap((it) => it.namespaces)).size;
  const done = count(rows) - count(rows.filter(({ state }) => state !== 'Done'));
  const isFinished = !rows.some(({ state }) => ['Failed', 'Running', 'Waiting'].includes(state));
  return { ...group, summary: `${done} of ${count(rows)} namespaces done`, isFinished, rows };
}

function explainState({ policy: { status = {} }, change }: GroupMember) {
  if (change?.state === 'Unproved')
    return { reason: 'Unproved', message: 'no pod was judged on it' };
  const isOpen = change !== undefined && (isUnderWay(change) || change.state === 'Failed');
  if (!isOpen) return { reason: '', message: '' };
  const failure = status.quarantined?.find(({ revision }) => revision === change.revision);
  if (change.state === 'Failed' && failure !== undefined) return failure;
  // `RevisionWaits` only names the revision, which differs in each namespace.
  const reasons = (status.reasons ?? [])
    .flatMap((it) => readReason(it) ?? [])
    .filter(({ reason }) => reason !== 'RevisionWaits');
  return { reason: reasons.map(({ reason }) => reason).join(), message: sayReasons(reasons) };
}

const MAX_GROUPS = 5;
const MAX_NAMES = 3;
const MAX_WHY = 120;

/** Unless `wide` is set, the length does not grow with the number of namespaces. */
export function renderGroups(groups: readonly GroupView[], wide: boolean): string {
  const shown = wide ? groups : groups.slice(0, MAX_GROUPS);
  const texts = shown.map(({ address, source, fleet, summary, isFinished, rows }) => {
    const title = `${address} (${source}, fleet ${fleet}): ${summary}\n`;
    if (isFinished && !wide) return title;
    const cells = rows.map(({ stage, state, namespaces, why }) =>
      wide
        ? [stage, state, namespaces.join(', '), why]
        : [stage, state, sayFirstNames(namespaces), cut(why, MAX_WHY)],
    );
    return title + renderTable(['STAGE', 'STATE', 'NAMESPACES', 'WHY'], cells);
  });
  if (shown.length < groups.length)
    texts.push(`To see all ${groups.length} changes, add -o wide\n`);
  return texts.join('\n');
}

function sayFirstNames(names: readonly string[]): string {
  const more = names.length - MAX_NAMES;
  return names.slice(0, MAX_NAMES).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
