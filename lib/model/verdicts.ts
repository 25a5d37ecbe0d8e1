/**
 * A verdict says whether a pod runs the edit, lacks it, or is unknown, and why.
 * operator/plan/pods/verdict.ts gives it. The phase, the counts, the exit code of `wait`, `status`
 * and the page read this table, and decide nothing themselves.
 */

type VerdictState = 'Runs' | 'Lacks' | 'Unknown';

/** What a verdict means for a policy whose rollout has nothing left to do. */
export type VerdictEffect =
  /** The policy is Paused until a person restarts the pods. */
  | 'RestartNeeded'
  /** The verdict is about to change, so the policy is Progressing. */
  | 'Loading'
  /** The policy stays Healthy, and says so. */
  | 'Unconfirmed'
  /** The phase and the message stay. The planner's reasons or `Protected` have the cause. */
  | 'None';

type Row = {
  readonly state: VerdictState;
  readonly effect: VerdictEffect;
  /** More evidence is about to come, so `wait` keeps waiting. */
  readonly isPending?: true;
  /** No wave has tried the edit, so `wait` reports the pods as not protected. */
  readonly isUnjudged?: true;
  /** `wait` needs both the flag for pods that lack an edit, and that for unknown pods. */
  readonly isAlsoUnknown?: true;
  /** Completes "2 of 3 pods …". `about` names the keys or the source. */
  readonly say: (about: string) => string;
};

/** The most serious verdict is first. */
export const VERDICTS = {
  Unread: {
    state: 'Lacks',
    effect: 'RestartNeeded',
    say: (keys) => `have not read the new ${keys}, which the app read at its start`,
  },
  OldVariable: {
    state: 'Lacks',
    effect: 'RestartNeeded',
    say: (source) => `started before the last edit of ${source}, and read it only at their start`,
  },
  OldVariableAndUnknown: {
    state: 'Lacks',
    effect: 'RestartNeeded',
    isAlsoUnknown: true,
    say: (source) =>
      `started before the last edit of ${source}, and are not known to run their other config`,
  },
  LeftoverPin: {
    state: 'Lacks',
    effect: 'RestartNeeded',
    say: () => 'are still pinned to a copy that no edit reaches',
  },
  NextStart: {
    state: 'Lacks',
    effect: 'RestartNeeded',
    say: () => 'get the edit only at their next start',
  },
  Loading: {
    state: 'Lacks',
    effect: 'Loading',
    isPending: true,
    say: (keys) => `have yet to read the new ${keys}`,
  },
  OtherRevision: { state: 'Lacks', effect: 'None', say: () => 'run another revision' },
  LiveEdit: {
    state: 'Unknown',
    effect: 'Unconfirmed',
    isUnjudged: true,
    say: (source) => `get the last edit of ${source} from the kubelet, without waves or gates`,
  },
  Unmanaged: {
    state: 'Unknown',
    effect: 'None',
    isUnjudged: true,
    say: () => 'take no part in rollouts',
  },
  MayBeOlder: {
    state: 'Unknown',
    effect: 'None',
    isUnjudged: true,
    say: () => 'read the live objects, and started before the last edit',
  },
  AwaitingReport: {
    state: 'Unknown',
    effect: 'None',
    isPending: true,
    say: () => 'have yet to report to the new leader',
  },
  NoReport: {
    state: 'Unknown',
    effect: 'Unconfirmed',
    say: () => 'have a sidecar that does not report',
  },
  AwaitingLogLine: {
    state: 'Unknown',
    effect: 'Loading',
    isPending: true,
    say: () => 'have yet to log the line of verify.log',
  },
  Complained: {
    state: 'Unknown',
    effect: 'Unconfirmed',
    say: () => 'have an edit that the app has complained about in its log',
  },
  LogUnreadable: {
    state: 'Unknown',
    effect: 'Unconfirmed',
    say: () => 'have a log that the operator could not search for verify.log',
  },
  NoLogLine: {
    state: 'Unknown',
    effect: 'Unconfirmed',
    say: () => 'have not logged the line of verify.log',
  },
  SharedMount: {
    state: 'Unknown',
    effect: 'Unconfirmed',
    say: () => 'mount the files in several containers, so a read may not be that of the app',
  },
  NotSeenRead: {
    state: 'Unknown',
    effect: 'Unconfirmed',
    say: (keys) => `were not seen to read ${keys ? `the new ${keys}` : 'the edit'}`,
  },
  Unchecked: {
    state: 'Unknown',
    effect: 'Unconfirmed',
    say: () => 'have read the edit, but an app can ignore a file that is not valid',
  },
  ReadAndValid: {
    state: 'Runs',
    effect: 'None',
    say: () => 'have read the edit, which is known to be valid',
  },
  Confirmed: { state: 'Runs', effect: 'None', say: () => 'have confirmed the reload' },
  Started: { state: 'Runs', effect: 'None', say: () => 'started on it' },
} as const satisfies Record<string, Row>;

export type VerdictCode = keyof typeof VERDICTS;

/** The pods that have one verdict, as `status.verdicts` lists them. */
export type VerdictGroup = {
  readonly reason: string;
  readonly state: VerdictState;
  readonly pods: number;
  /** The first pods by name. Pods that run the edit are not named. */
  readonly names?: readonly string[] | undefined;
  readonly message: string;
  /** What a person can do about it. */
  readonly next?: string | undefined;
};

/** A newer operator may have written a code that this version lacks. Its state still counts. */
export function traitsOfVerdict({ reason, state }: Pick<VerdictGroup, 'reason' | 'state'>) {
  const row: Omit<Row, 'say'> = Object.hasOwn(VERDICTS, reason)
    ? VERDICTS[reason as VerdictCode]
    : { state, effect: 'None' };
  return row;
}

export function countPodsIn(groups: readonly VerdictGroup[], wanted: VerdictState): number {
  return groups.reduce((sum, { state, pods }) => sum + (state === wanted ? pods : 0), 0);
}
