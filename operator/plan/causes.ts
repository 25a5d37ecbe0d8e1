/**
 * Every change is a rollout: it moves the pods from the stable target to the candidate. A target is a revision, with the pod template that it
 * runs in. Waves, gates, limits and holds are the same for each cause. The tables here have what differs.
 * pods/renewed.ts says when a renewal is due, and that it goes before an edit.
 */

import { isDue, sayRenewal } from './pods/renewed.ts';
import type { NoWaves } from '../../lib/model/progress.ts';
import type {
  Progress,
  Reason,
  Snapshot,
  StartCause,
  TargetPod,
} from '../../lib/model/situation.ts';

type Cause = {
  readonly waitsForWindow: boolean;
  readonly waitsForApproval: boolean;
  /** Pod templates that wait for a rollout join this one. */
  readonly takesTemplates: boolean;
  /** A first suspicion of the gate `errors` is tried once more. */
  readonly getsSecondTry: boolean;
  readonly restart?: Restart;
};

/** Pods are replaced although the revision stays the same. There is no way back: after a failure, the rollout waits until the pods recover. */
export type Restart = {
  /** Whether the pod counts in the waves. */
  readonly concerns: (pod: TargetPod) => boolean;
  /** Whether the pod has yet to be replaced. */
  readonly isBehind: (snapshot: Snapshot, pod: TargetPod) => boolean;
  readonly isWanted: (snapshot: Snapshot) => boolean;
  readonly say: (snapshot: Snapshot) => Reason | null;
};

const EDIT = { waitsForWindow: true, waitsForApproval: true };
const ASKED_FOR = { waitsForWindow: false, waitsForApproval: true };
const URGENT = { waitsForWindow: false, waitsForApproval: false };

/** Of several restarts that are due, the first one in this table begins. */
export const CAUSES: Readonly<Record<StartCause['kind'], Cause>> = {
  /** The sources changed. */
  Edit: { ...EDIT, takesTemplates: true, getsSecondTry: true },
  /** A workload has a new pod template. Its own controller is held to the waves: see releases.ts. */
  Release: { ...EDIT, takesTemplates: true, getsSecondTry: false },
  /** The first try proved nothing, because pods on stable were unhealthy too, or the edit needed a renewal. */
  SecondTry: { ...ASKED_FOR, takesTemplates: true, getsSecondTry: false },
  /** A person asked for a failed revision again. */
  Retry: { ...ASKED_FOR, takesTemplates: true, getsSecondTry: true },
  /** A person asked for another revision than the sources have. */
  Undo: { ...ASKED_FOR, takesTemplates: false, getsSecondTry: false },
  /** The sources or a workload went back to an earlier stable target. There are no waves: see `GoingBack` below. */
  Rollback: { ...URGENT, takesTemplates: true, getsSecondTry: false },
  /** `spec.leave`: pods with a sidecar or a pin are replaced by pods that read the live objects. */
  Leave: {
    ...EDIT,
    takesTemplates: false,
    getsSecondTry: false,
    restart: {
      concerns: () => true,
      isBehind: (_, { managed }) => managed,
      isWanted: ({ isLeaving = false }) => isLeaving,
      say: () => ({ reason: 'Leaving' }),
    },
  },
  /**
   * A machine renewed a source, such as a certificate. It has the waves and gates of an edit, and differs in this:
   * - It waits for no window and no approval, because the old content expires.
   * - Sidecars deliver it as a revision, with the last good edit. Other pods read it live, and are restarted: for them there is no way back.
   * - It goes before an edit that has not begun. It replaces a rollout that stands still.
   * - Restarts begin `RENEWAL_DELAY_MS` after it, and at most once in `trigger.renewalInterval`.
   * - An edit that failed before it gets one more try, because the edit may have needed it.
   */
  Renewal: {
    ...URGENT,
    takesTemplates: false,
    getsSecondTry: false,
    restart: {
      concerns: ({ pin }) => pin?.renewed !== undefined,
      isBehind: isDue,
      isWanted: ({ isLeaving = false }) => !isLeaving,
      say: sayRenewal,
    },
  },
  /** `spec.pin`: pods that read the live objects are replaced by pinned pods. */
  Pin: {
    ...EDIT,
    takesTemplates: false,
    getsSecondTry: false,
    restart: {
      concerns: ({ managed }) => managed,
      isBehind: (_, { managed, pin }) =>
        managed && (pin?.isPinned === false || pin?.mayBeOlder === true),
      isWanted: ({ isPinning = false }) => isPinning,
      say: () => ({ reason: 'Pinning' }),
    },
  },
};

/** The row of the rollout that runs. Between rollouts it is that of an edit. */
export function currentCause({ candidate, startedBy }: Progress): Cause {
  return CAUSES[candidate === null ? 'Edit' : (startedBy?.kind ?? 'Edit')];
}

/** The restart that runs, if the rollout is one. */
export function currentRestart(progress: Progress): Restart | undefined {
  return progress.candidate === progress.stable ? currentCause(progress).restart : undefined;
}

/**
 * Why a rollout, or the release of one workload, has no waves: they could only hurt. All pods then move at the workload's own pace.
 * `goesBack`: a failure is rolled back. Otherwise the pods stay, as they would without us.
 */
export const NO_WAVES = {
  GoingBack: { goesBack: false, words: 'it was stable before' },
  NeverReady: { goesBack: false, words: 'no pod has ever been Ready' },
  Together: { goesBack: true, words: 'a source has together: true' },
  Unhealthy: { goesBack: false, words: 'most pods were unhealthy already' },
  NoPods: { goesBack: false, words: 'it had no pods' },
  Recreate: { goesBack: false, words: 'its strategy is Recreate' },
  Driven: { goesBack: false, words: 'Flagger or Kruise drives it' },
  Unbounded: { goesBack: false, words: 'this policy leaves its templates to Kubernetes' },
} as const satisfies Record<NoWaves, object>;

/** Whether a failure of the rollout is rolled back. Recreate goes back only to the same pod spec: a new version may have changed the data. */
export function hasWayBack({ progress, releases }: Snapshot): boolean {
  const goesBack = (noWaves: NoWaves | null) => noWaves === null || NO_WAVES[noWaves].goesBack;
  const open = releases.filter(({ state }) => state === 'open');
  return (
    currentRestart(progress) === undefined &&
    goesBack(progress.noWaves) &&
    open.every(
      ({ noWaves, isSameSpec }) => goesBack(noWaves) || (noWaves === 'Recreate' && isSameSpec),
    )
  );
}
