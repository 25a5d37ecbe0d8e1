/**
 * Groups what the policies of a fleet have recorded into commits, for `get` and the dashboard. With
 * own values that is a guess, so no command selects by it: see change-address.ts. The functions
 * here are pure.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isOpenFailure, isUnderWay, listedAs, readsListed } from '../../lib/model/fleet.ts';
import type { Millis } from '../../lib/model/policy.ts';
import { earliest } from '../../lib/model/words.ts';
import {
  formatReader,
  formatScope,
  hasAddress,
  listAddresses,
  listChanges,
  type PolicyChange,
} from './change-address.ts';
import {
  type ChangeProgress,
  describeProgress,
  findRevert,
  NOT_RECEIVED,
  type ProgressState,
  rankState,
} from './change-progress.ts';

/** Different contents of a source count as one commit if they arrive within this time. */
const SAME_COMMIT_MS = 10 * 60_000;

export type ChangeGroup = {
  /**
   * Together they select all of `changes`. The one that selects most comes first. A button must act
   * on one address, through `selectChange`.
   */
  readonly addresses: readonly string[];
  readonly fleet: string;
  /** As the fleet lists it. */
  readonly source: string;
  readonly changes: readonly PolicyChange[];
  /** All policies that read the source, with or without the change. */
  readonly readers: readonly ReloadPolicy[];
};

/** Returns the groups that the address touches, or else all current groups. */
export function groupChanges(
  policies: readonly ReloadPolicy[],
  address?: string,
): readonly ChangeGroup[] {
  const recorded = listChanges(policies);
  const reverts = new Set(recorded.map(({ policy, change }) => findRevert(policy, change)));
  const all = recorded.filter(({ change }) => !reverts.has(change));
  const scopesByAddress = Map.groupBy(
    recorded.flatMap((it) =>
      listAddresses(it.change).map((key) => ({ key, scope: formatScope(it) })),
    ),
    ({ key }) => key,
  );
  const isWanted = (it: PolicyChange) =>
    address === undefined ? isCurrent(it) : hasAddress(it, address);

  return [...Map.groupBy(all, formatScope)].flatMap(([scope, ofSource]) => {
    const [first] = ofSource;
    if (first === undefined) return [];
    const { fleet } = first;
    const source = listedAs(first.change);
    const readers = selectReaders(policies, fleet, source);
    const qualify = (key: string) =>
      scopesByAddress.get(key)?.some((it) => it.scope !== scope) ? `${key}@${scope}` : key;
    return splitIntoCommits(ofSource)
      .filter((changes) => changes.some(isWanted))
      .map((changes) => {
        const addresses = chooseAddresses(changes).map(qualify);
        return { addresses, fleet, source, changes, readers };
      });
  });
}

/** The policies of a fleet that read one of its listed sources. */
export function selectReaders(policies: readonly ReloadPolicy[], fleet: string, source: string) {
  return policies.filter(({ status }) => {
    const record = status?.memory?.fleet;
    return record?.name === fleet && readsListed(record, source);
  });
}

/** The change still matters, or the policy's sources have not been edited since. */
function isCurrent({ change, policy }: PolicyChange): boolean {
  const latest = findRevert(policy, change) ?? change;
  const isLive = latest.revision === policy.status?.sourceRevision;
  return isLive || isUnderWay(latest) || isOpenFailure(latest);
}

/**
 * Equal content or an equal name is one commit. Other content joins the commit that arrived just
 * before it, unless both have a name, or one policy has seen both in the same source.
 */
function splitIntoCommits(changes: readonly PolicyChange[]): readonly (readonly PolicyChange[])[] {
  const commits: PolicyChange[][] = [];
  const hasName = (some: readonly PolicyChange[]) => some.some((it) => it.change.name !== null);
  for (const same of joinEqualChanges(changes)) {
    const last = commits.at(-1) ?? [];
    const readers = new Set(last.map(formatReader));
    const isSoonAfter = findArrival(same) - findArrival(last) <= SAME_COMMIT_MS;
    const isOther =
      (hasName(same) && hasName(last)) || same.some((it) => readers.has(formatReader(it)));
    if (last.length > 0 && isSoonAfter && !isOther) last.push(...same);
    else commits.push([...same]);
  }
  return commits;
}

/** Oldest first. A name that one tenant copies must not join two changes of the other tenants. */
function joinEqualChanges(changes: readonly PolicyChange[]): readonly (readonly PolicyChange[])[] {
  const oldestFirst = changes.toSorted((a, b) => a.change.arrivedAt - b.change.arrivedAt);
  const byAddress = Map.groupBy(oldestFirst, ({ change }) => listAddresses(change)[0]);
  const byContents = Map.groupBy(byAddress.values(), (same) =>
    [...new Set(same.map(({ change }) => change.id))].toSorted().join(),
  );
  return [...byContents.values()].map((groups) => groups.flat());
}

function findArrival(changes: readonly PolicyChange[]): Millis {
  return earliest(changes.map(({ change }) => change.arrivedAt)) ?? 0;
}

/** A name that only one tenant has written must not become the address of everybody's change. */
function chooseAddresses(changes: readonly PolicyChange[]): readonly string[] {
  const pairs = changes.flatMap((it) => listAddresses(it.change).map((key) => ({ key, it })));
  const widestFirst = [...Map.groupBy(pairs, ({ key }) => key)].toSorted(
    ([, a], [, b]) => b.length - a.length,
  );
  const left = new Set(changes);
  return widestFirst
    .filter(([, selected]) => selected.filter(({ it }) => left.delete(it)).length > 0)
    .map(([key]) => key);
}

/** One namespace. Its state, `why` and `since` are those of its first policy. */
export type Cell = ChangeProgress & {
  readonly namespace: string;
  /** The worst comes first. `address` selects the policy's change, and is null without one. */
  readonly policies: readonly (ChangeProgress & {
    readonly name: string;
    readonly address: string | null;
  })[];
};

/** Counts namespaces. `failed` includes aborts, undos and second tries. */
export type Counts = Readonly<
  Record<'total' | 'done' | 'running' | 'waiting' | 'stopped' | 'failed' | 'withdrawn', number>
>;

export type StageView = {
  /** A number, or `last`. */
  readonly stage: string;
  /** The worst comes first. */
  readonly cells: readonly Cell[];
  readonly counts: Counts;
};

export type GroupView = Pick<ChangeGroup, 'addresses' | 'fleet' | 'source'> & {
  /** The first of `addresses`. With own values and no name, it selects only a part of the group. */
  readonly address: string;
  readonly state:
    | 'Failed'
    | 'Aborted'
    | 'Undone'
    | 'Stopped'
    | 'Reverting'
    | 'Running'
    | 'Waiting'
    | 'Replaced'
    | 'Reverted'
    | 'Done';
  /** Such as `8 namespaces: 1 rolled back, 5 stopped, 2 done`. */
  readonly summary: string;
  readonly counts: Counts;
  /** When the first namespace got the change. */
  readonly startedAt: Millis;
  /** When the last namespace got its result. Null unless `isFinished`. */
  readonly finishedAt: Millis | null;
  /** Nothing is moving or waiting, and no failure is open. */
  readonly isFinished: boolean;
  readonly stages: readonly StageView[];
};

const GROUP_ORDER = ['Failed', 'Aborted', 'Undone', 'Stopped', 'Reverting', 'Running', 'Waiting'];

/** Failures come first, and finished changes last. Otherwise the newest comes first. */
export function viewGroups(groups: readonly ChangeGroup[]): readonly GroupView[] {
  const rank = (it: GroupView) =>
    it.isFinished ? GROUP_ORDER.length : GROUP_ORDER.indexOf(it.state);
  return groups.map(viewGroup).toSorted((a, b) => rank(a) - rank(b) || b.startedAt - a.startedAt);
}

function viewGroup(group: ChangeGroup): GroupView {
  const { addresses, fleet, source, changes } = group;
  const stages = viewStages(group);
  const cells = stages.flatMap((it) => it.cells);
  const parts = cells.flatMap((it) => it.policies);
  const isFinished = parts.every((it) => it.isOver);
  return {
    address: addresses[0] ?? '',
    addresses,
    fleet,
    source,
    state: findGroupState(parts),
    summary: summarize(cells),
    counts: countCells(cells),
    startedAt: findArrival(changes),
    finishedAt: isFinished ? Math.max(...parts.map(({ since }) => since ?? 0)) : null,
    isFinished,
    stages,
  };
}

function viewStages({ addresses, changes, readers }: ChangeGroup): readonly StageView[] {
  const changesByPolicy = Map.groupBy(changes, ({ policy }) => policy);
  const worstFirst = (a: ChangeProgress, b: ChangeProgress) =>
    rankState(a.state) - rankState(b.state);
  const viewPolicy = (policy: ReloadPolicy) => {
    // A pattern can match several sources of one policy.
    const [worst = { ...NOT_RECEIVED, address: null }] = (changesByPolicy.get(policy) ?? [])
      .map((it) => ({
        ...describeProgress(policy, it.change),
        address: addresses.find((address) => hasAddress(it, address)) ?? null,
      }))
      .toSorted(worstFirst);
    return { name: policy.metadata.name, ...worst };
  };
  const viewCell = ([namespace, inNamespace]: [string, ReloadPolicy[]]): Cell => {
    const policies = inNamespace.map(viewPolicy).toSorted(worstFirst);
    const { state, reason, why, since, isOver } = policies[0] ?? NOT_RECEIVED;
    return { namespace, state, reason, why, since, isOver, policies };
  };

  const members = new Set([...readers, ...changesByPolicy.keys()]);
  return [...Map.groupBy(members, ({ status }) => status?.memory?.fleet?.stage ?? null)]
    .toSorted(([a], [b]) => (a ?? Number.MAX_VALUE) - (b ?? Number.MAX_VALUE))
    .map(([stage, inStage]) => {
      const cells = [...Map.groupBy(inStage, ({ metadata }) => metadata.namespace)]
        .map(viewCell)
        .toSorted(
          (a, b) =>
            worstFirst(a, b) || a.namespace.localeCompare(b.namespace, 'en', { numeric: true }),
        );
      return { stage: String(stage ?? 'last'), cells, counts: countCells(cells) };
    });
}

function findGroupState(parts: readonly ChangeProgress[]): GroupView['state'] {
  const open = parts.filter(({ isOver }) => !isOver);
  const has = (some: readonly ChangeProgress[], ...states: readonly ProgressState[]) =>
    some.some(({ state }) => states.includes(state));
  if (has(open, 'Failed', 'RolledBack', 'Retrying')) return 'Failed';
  if (has(open, 'Reverting')) return 'Reverting';
  if (has(open, 'Aborted')) return 'Aborted';
  if (has(open, 'Undone')) return 'Undone';
  // A fix runs in the namespace that has failed, while the others are still stopped.
  if (has(open, 'Running')) return 'Running';
  if (has(open, 'Stopped')) return 'Stopped';
  if (open.length > 0) return 'Waiting';
  if (parts.some(({ reason }) => reason === 'Replaced')) return 'Replaced';
  return has(parts, 'Done') ? 'Done' : 'Reverted';
}

/** For each state: its count, and its words in a summary. */
const COUNTED: Readonly<Record<ProgressState, readonly [keyof Counts, string]>> = {
  Failed: ['failed', 'failed'],
  RolledBack: ['failed', 'rolled back'],
  Retrying: ['failed', 'trying again'],
  Aborted: ['failed', 'aborted'],
  Undone: ['failed', 'undone'],
  Stopped: ['stopped', 'stopped'],
  Reverting: ['running', 'reverting'],
  Paused: ['waiting', 'paused'],
  Running: ['running', 'running'],
  Waiting: ['waiting', 'waiting'],
  Withdrawn: ['withdrawn', 'withdrawn'],
  Done: ['done', 'done'],
  NotReceived: ['total', 'without it'],
};

function countCells(cells: readonly Cell[]): Counts {
  const counts = { total: 0, done: 0, running: 0, waiting: 0, stopped: 0, failed: 0, withdrawn: 0 };
  for (const { state } of cells) counts[COUNTED[state][0]] += 1;
  return { ...counts, total: cells.length };
}

function summarize(cells: readonly Cell[]): string {
  const parts = [...Map.groupBy(cells, ({ state }) => state)]
    .toSorted(([a], [b]) => rankState(a) - rankState(b))
    .map(([state, same]) => `${same.length} ${COUNTED[state][1]}`);
  return `${cells.length} ${cells.length === 1 ? 'namespace' : 'namespaces'}: ${parts.join(', ')}`;
}
