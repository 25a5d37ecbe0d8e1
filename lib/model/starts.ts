/**
 * The planner's input and output for exemptions. Our sidecar, or our pin (a reference to an
 * immutable copy of the config), may keep a workload's pods from starting. An exemption lets the
 * pods of one template start without either. operator/plan/move/exemptions.ts decides.
 */

import type { TargetPod } from './pod.ts';
import type { Millis } from './policy.ts';

/** How the pods of a policy start with its sidecar or pin. */
export type Starts = {
  /** The exemptions in the status. */
  readonly before: readonly Exemption[];
  /** A digest of the policy's handle. */
  readonly handle: string;
  readonly workloads: readonly StartingWorkload[];
  /** The policy replaces pods for each edit. Its pods have a pin, and no sidecar. */
  readonly usesPins: boolean;
  /** When to look again, because the reason for missing pods may be only in an Event. */
  readonly pollAt?: Millis | undefined;
};

/** New pods of an exempt template are unmanaged: they get no sidecar and no pin. */
export type Exemption = {
  /**
   * The ReplicaSet or ControllerRevision, such as `web-5d9c7b`. For another owner: the policy's
   * name.
   */
  readonly template: string;
  /**
   * A digest of the policy's handle. Changing the handle ends the exemption, because pods may be
   * able to start with the new one.
   */
  readonly handle: string;
  /** Of a `NotStarted` exemption: the revisions of stable and of the sources when it began. */
  readonly revisions?: { readonly stable: string | null; readonly live: string | null } | undefined;
  readonly at: Millis;
  /**
   * - `Trying`: the cause of the failure is not known yet.
   * - `Proved`: the sidecar or the pin was the cause.
   * - `Cleared`: neither was. New pods are managed again, and the template is not tried again.
   */
  readonly verdict: 'Trying' | 'Proved' | 'Cleared';
  /**
   * `Refused`: the API server refused managed pods. `NotStarted`: no managed pod started.
   * `NoImage`: the sidecar's image cannot be pulled, or does not run.
   */
  readonly cause: 'Refused' | 'NotStarted' | 'NoImage';
  readonly message: string;
};

/** The facts about a pod that show whether the sidecar or the pin keeps it from starting. */
export type StartingPod = Pick<TargetPod, 'uid' | 'name' | 'bornAt'> & {
  /** The pod has the policy's sidecar or pin. */
  readonly isManaged: boolean;
  /** Null while the pod is not Ready. */
  readonly readySince: Millis | null;
  /** Null while the pod is Ready. */
  readonly unreadySince: Millis | null;
  /** The start of the pod's first container, which may be the sidecar. Null if none has started. */
  readonly begunAt: Millis | null;
  /** The known start times of the container with the most starts, oldest first. */
  readonly starts: readonly Millis[];
  /**
   * Why the pod does not run. Null if it runs, or if its config and its sidecar cannot be the
   * cause.
   */
  readonly trouble: string | null;
  /** The sidecar's own failure, which keeps the pod from being Ready. */
  readonly sidecarFault?: { readonly message: string; readonly isPull: boolean };
  /** The app has run in this pod, and may have state there. Only a person may delete the pod. */
  readonly hasState?: true;
  /** The image has no shell, so our hook for the handle `exec` has ended the container. */
  readonly lacksShell?: true;
};

/** A workload's newest template, and the pods that show how new pods will start. */
export type StartingWorkload = {
  readonly template: string;
  readonly pods: readonly StartingPod[];
  /**
   * Why the API server refuses the workload's pods. Null if it accepts them, or if the sidecar and
   * the pin cannot be the cause.
   */
  readonly refused: { readonly since: Millis; readonly message: string } | null;
};

export type ExemptionPlan = {
  readonly exemptions: readonly Exemption[];
  /**
   * Pods to delete. They do not serve. The exemptions decide whether their successors are managed.
   */
  readonly remove: readonly { readonly uid: string; readonly name: string }[];
  /** A workload runs only without the sidecar, and no pod of its newest template has one. */
  readonly hasSidecarFailed?: true;
  readonly wakeAt: Millis | null;
};
