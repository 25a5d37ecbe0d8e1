import type { ReasonCode } from './reasons.ts';

/**
 * The reasons by which a person, a window, a freeze, a fleet or a neighbour holds an edit. Such a
 * hold outlasts the leader: no new pod gets the edit, and Kubernetes does not finish its release.
 */
export const HOLDS: readonly ReasonCode[] = [
  'PolicyPaused',
  'Frozen',
  'WindowClosed',
  'AwaitingApproval',
  'AwaitingGateFix',
  'HeldByUndo',
  'BringsBackUndone',
  'RefusedElsewhere',
  'RepeatWaits',
  'Suspected',
  'Undecided',
  'AwaitingTurn',
  'AwaitingStage',
  'AwaitingArrival',
  'AwaitingFleetTurn',
  'AwaitingFleetLimit',
  'StageHasNoPods',
];
