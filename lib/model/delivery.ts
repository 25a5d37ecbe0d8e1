/**
 * A delivery is the way in which an edit of a ConfigMap or Secret (a source) reaches the pods of a
 * workload whose policy is generated, or has no handle.
 * - `Watch`: the sidecar updates the files, and the app notices the change.
 * - `Reload`: the sidecar updates the files, and notifies the app.
 * - `Restart`: the pods are replaced in waves.
 * - `NextStart`: the next pod to start gets the edit.
 * - `Live`: the edit arrives as it would without Fleet Reload.
 */

export const DELIVERIES = ['Watch', 'Reload', 'Restart', 'NextStart', 'Live'] as const;
export type Delivery = (typeof DELIVERIES)[number];

/** The reasons not to restart a workload's serving pods for an edit. */
export const HARMS = {
  OnDelete: 'its update strategy is OnDelete',
  OnlyPodStops: 'its only pod would stop before the next one starts',
  OnlyPodHoldsState: 'its only pod holds state',
  StatefulSet: 'it is a StatefulSet',
  HoldsState: 'its program holds state',
  DataInEmptyDir: 'its pods may keep data in an emptyDir or an ephemeral volume',
  NotEvictable: 'its pods are marked with safe-to-evict "false" or do-not-disrupt',
  NoneUnavailable: 'it has maxUnavailable 0, and we cannot add a pod to it',
  OtherOwner: 'only their own controller may replace its pods',
  NextStartAsked: 'its annotation asks for NextStart',
  InvalidAnnotation: 'one of its annotations is not valid',
} as const;
export type Harm = keyof typeof HARMS;

/** Why the sidecar cannot deliver a source. The source is then Live, or Restart with Auto. */
export const SIDECAR_OBSTACLES = {
  SidecarHostPid: 'the sidecar cannot be added to a pod with hostPID',
  SidecarWindows: 'the sidecar does not run on Windows',
  SidecarGvisor: 'the sidecar does not start in gVisor',
  SidecarDns: 'the sidecar cannot find the operator with this dnsPolicy',
  SidecarMemory: 'a LimitRange allows less memory than the sidecar needs',
  SidecarProjection: 'the sidecar cannot fill a projected volume that has other content, too',
  SidecarVolumeField: 'the volume has a field that the sidecar does not know',
  SidecarReadOnce:
    'the source is also read by subPath or as a variable, which the sidecar cannot update',
  NoHandle:
    'the policy has no handle, and none can be chosen: its workloads differ or have other owners, or a second policy selects them',
} as const;

/** Why a source has its delivery. "It" is the workload. */
export const DELIVERY_REASONS = {
  ...HARMS,
  Annotated: 'its annotation says so',
  Auto: 'it has Auto, so its pods are replaced only if the app does not read an edit',
  ReloaderContainer: 'a reloader container mounts the source',
  ProgramWatches: 'the program watches these files',
  ReloaderAnnotation: 'it asks Reloader for a restart',
  Certificate: 'the kubelet keeps certificates and renewed files up to date',
  KeepsChanging: 'the source changed faster than it could roll out',
  TooFastForAuto:
    'the source changed faster than pods can be replaced, so Auto no longer replaces them for it',
  SidecarFailed: 'it has Auto, but its pods have started only without the sidecar',
  Replaceable: 'no state is known in its pods',
  ReadAtStart: 'the next pod reads the source, and edits of other sources must not wait for that',
  AskedAtStart:
    'its annotation asks for NextStart, and edits of other sources must not wait for the next pod',
  SecretAtStart:
    'its pods are not replaced for edits, and a pin would keep an old value when a container restarts',
  NotConfig: 'the source is a credential, a lock, or belongs to a controller',
  Unseen: 'the operator may not read Secrets',
  Missing: 'the Secret does not exist',
  UnknownStrategy: 'Fleet Reload does not know its update strategy',
  TooLarge:
    'its pod spec has more than 10000 fields and list items, or a mount path of over 4096 characters',
  ...SIDECAR_OBSTACLES,
} as const;
export type DeliveryReason = keyof typeof DELIVERY_REASONS;

export type SourceDelivery = {
  /** Such as `ConfigMap/web`. */
  readonly source: string;
  readonly delivery: Delivery;
  readonly reason: DeliveryReason;
};

/**
 * The pods read the source live, so no wave tests its edits. Certificates and sources that are not
 * config are live on purpose. A Secret that we cannot see has its own gap, `SecretsUnseen`.
 */
export function isUnprotected({
  delivery,
  reason,
}: Record<'delivery' | 'reason', string>): boolean {
  return delivery === 'Live' && !['Unseen', 'Certificate', 'NotConfig'].includes(reason);
}

export function needsSidecar({ delivery }: Pick<SourceDelivery, 'delivery'>): boolean {
  return delivery === 'Watch' || delivery === 'Reload';
}

export function isNextStartAsked({ delivery, reason }: SourceDelivery): boolean {
  return reason === 'AskedAtStart' || (delivery === 'NextStart' && reason === 'Annotated');
}

/** `source` has the reason `KeepsChanging`. */
export function sayHowToUndoLive(source: string): string {
  return `to roll out ${source} in waves again, add ${source}=Restart to the workload's annotation fleetreload.dev/delivery, and run kubectl reload pin`;
}

export const ANNOTATE_AUTO = 'annotate the workload with fleetreload.dev/delivery=Auto';

const HOW_TO_RELOAD =
  'annotate the workload with fleetreload.dev/delivery=Reload if its profile has a signal, or write a policy with a handle that reloads';

/** What decides the advice about files that the app is not known to have loaded. */
export type ReloadSetup = {
  readonly isGenerated: boolean;
  readonly isAuto: boolean;
  readonly harm: string | undefined;
  /** The signal of the handle, if it sends one. */
  readonly signal?: string | undefined;
};

/** Null if the policy has Auto, or if its pods must not be replaced. */
export function sayHowToGetAuto({ isGenerated, isAuto, harm }: ReloadSetup): string | null {
  if (isAuto || harm !== undefined) return null;
  // The operator would overwrite an edit of a generated policy. It knows no harm of a written one.
  return isGenerated ? ANNOTATE_AUTO : 'set handle.restartOn.auto if the pods are safe to replace';
}

/** A profile's signal is known to be right. That of a person may be one that reopens the logs. */
export function doubtSignal({ isGenerated, signal }: ReloadSetup): string | null {
  return isGenerated || signal === undefined ? null : `${signal} may be the wrong signal`;
}

/** How later edits get a file to an app that has not read it. Null if nothing is to be changed. */
export function adviseOnUnread(setup: ReloadSetup): string | null {
  const doubt = doubtSignal(setup);
  const remedy = setup.harm === undefined ? sayHowToGetAuto(setup) : HOW_TO_RELOAD;
  if (doubt === null) return remedy && `for later edits, ${remedy}`;
  const otherwise = remedy && `. If the app reads such a file only at its start, ${remedy}`;
  return `${doubt}, so check handle.signal${otherwise ?? ''}`;
}

/** Returns the text for a code. An unknown code, as from a newer operator, is returned as it is. */
export function sayDeliveryReason(reason: string): string {
  return DELIVERY_REASONS[reason as DeliveryReason] ?? reason;
}
