/**
 * What each reason code means, and what to do, for docs/reference/conditions.md. The type
 * demands an entry for a new code.
 */

import type { FINDINGS } from '../../lib/model/public-status.ts';
import type { ReasonCode } from '../../lib/model/reasons.ts';

const FOLLOW_FLEET =
  'No action is needed. `kubectl reload get -A` shows the fleet. If the edit cannot wait, `kubectl reload retry NAME` starts it now.';
const FIX_OR_RETRY =
  '[Fix the edit, or retry it](../operations/troubleshooting.md#an-edit-failed).';
const SEE_NEXT = 'The rest of the message explains why.';

export const ADVICE: Readonly<Record<ReasonCode, string>> = {
  PodRefused: `The app rejected the edit, or the sidecar could not confirm the reload. The message has [the error](../operations/troubleshooting.md#a-reload-fails). ${FIX_OR_RETRY}`,
  PodLost:
    'A pod with the edit stopped answering, or was evicted. Check its node and its limits with `kubectl describe pod POD`. If the edit is not the cause, [retry it](../operations/troubleshooting.md#an-edit-failed).',
  PodRestarted: `A container restarted with the edit. Read \`kubectl logs POD --previous\`. ${FIX_OR_RETRY}`,
  PodNotReady: `A pod with the edit is not Ready. Read its log, and check its readiness probe. If the app needs longer to reload, raise \`handle.timeout\`. ${FIX_OR_RETRY}`,
  GateFailed: `The message names the gate and its result. If the gate is wrong, correct the policy. ${FIX_OR_RETRY}`,
  WorseThanBefore: `The pods have been performing much worse since the change, and no healthy stable pod was left for comparison. They are rolled back, unless that would stop a single replica or start an old image. In that case, revert the change or accept it with \`kubectl reload promote\`. If the rollback does not help, the change is tried once more.`,
  DeadlineExceeded:
    'The rollout made no progress within `spec.deadline`. The message says what it was waiting for. Fix that, then [retry the edit](../operations/troubleshooting.md#an-edit-failed).',
  Aborted: 'Someone aborted the rollout. Revert the edit, which is still in the source.',
  Undone:
    'Someone rolled back to an earlier revision. Revert the edit, which is still in the source.',
  PodsNotBack:
    'These pods may still be running the bad edit. Follow [FleetReloadRollbackFailed](../operations/troubleshooting.md#fleetreloadrollbackfailed).',
  PreflightFailed:
    'The edit did not reach any pod. Fix the source or `spec.preflight`. `kubectl logs job/POLICY-preflight` has the output of a command; delete that Job to check again.',
  WindowInvalid:
    'An entry in `spec.windows` is invalid, which blocks all edits. Run `kubectl reload lint` to find it.',
  RefusedEditLive:
    'Follow [FleetReloadRefusedEditLive](../operations/troubleshooting.md#fleetreloadrefusededitlive).',
  TemplateRefused:
    'A [release](../guides/pipelines.md#releases) failed, and the old pods are still serving. `kubectl reload get NAME` shows the command that rolls it back. **Do not delete the policy first: Kubernetes would roll the template out.**',
  RestartHeld:
    'A `kubectl rollout restart` does not complete while the sources have a refused edit, so that a pipeline also fails when it runs again. Fix or revert the edit. If the pods need their restart now, run the command in the message: [they then start with the last good config](../guides/pipelines.md#if-a-release-fails).',
  RevisionRefused: `The source still contains content that failed. ${FIX_OR_RETRY}`,
  NoStable:
    'The first config of this policy failed, so there is nothing to roll back to. Fix the source.',

  Unmanaged:
    'These pods get each edit directly. Follow [FleetReloadUnmanagedPods](../operations/troubleshooting.md#fleetreloadunmanagedpods).',
  BudgetExhausted:
    'Repair pods that are not Ready, add a replica, or relax the budget. One replica with `minAvailable: 1` never allows an eviction.',
  FleetStopped:
    '`kubectl reload get -A` shows where the change failed. Fix or revert the source. If the change is right, retry it there.',
  FleetSourceFailed:
    '`kubectl reload get -A` shows where the source has failed. A revert or a successful fix there ends this hold. To let single tenants fail, raise `fleet.maxFailures`.',
  StageHeld:
    '`kubectl reload get -A` shows what the earlier stage is waiting for. End the wait there, or revert the source here, too.',
  FleetUnusable: "Correct the namespace's label or the ReloadClass, as the message says.",
  RefusedElsewhere:
    'Fix the source, or retry the edit in the other policy. If only that app is fragile, `kubectl reload retry` on the waiting policy lets it go on alone.',
  TryingEarlierFiles:
    '[The first start on an edit](../guides/rollouts.md#the-first-start) has failed, and one pod is showing whether the edit is the cause. `kubectl logs POD --previous` has the error. No action is needed, unless the pod needs a person to become Ready, as a sealed Vault does.',
  AwaitingSecondStart:
    'No action is needed. If [the next start](../guides/rollouts.md#the-first-start) fails too, the edit is rolled back.',
  FirstStartFailed:
    'The edit is the likely cause, and we may not replace a pod to [make sure](../guides/rollouts.md#the-first-start). If you see the mistake, fix the source. Otherwise delete the pod that the message names.',
  AwaitingScaleUp:
    'The workload is scaled to zero, so the policy is Healthy. To check the edit now, scale the workload up.',
  AwaitingNextStart:
    'No action is needed if the edit can wait. Otherwise, delete the pod when a restart is safe. The phase remains Healthy in the meantime.',
  AdoptedLive:
    'No action is needed. If new pods have the sidecar, check that a NetworkPolicy lets them reach the operator.',
  PolicyPaused: 'To continue, remove `spec.paused`.',
  WorkloadPaused:
    'No pod of a paused Deployment is replaced for an edit. To continue, run `kubectl rollout resume deployment/NAME`.',
  RolloutPaused: 'Check with the person who paused it, then run `kubectl reload resume POLICY`.',
  SwitchedOff:
    'Nothing is protected, and the rest of the status is out of date. Run `kubectl reload on NAMESPACE`: see [Off and on](../operations/leaving.md#off-and-on).',
  Frozen:
    "The namespace is frozen. To lift the freeze, run `kubectl reload unfreeze NAMESPACE`. A cluster-wide freeze is set on the operator's namespace.",
  WindowClosed: 'Wait, or change `spec.windows`. `undo` and `retry` do not wait for a window.',
  AwaitingApproval:
    'Check the pods that have the edit. Then run `kubectl reload approve POLICY`, or `abort`.',
  RenewalUnapproved:
    'Run `kubectl reload approve POLICY` before the old value expires. To let renewals skip approvals, set `renewalApproval: Skip` in the policy or its class.',
  CannotRollBack:
    'No earlier state is known to be better. Read the log of a failing pod, and fix the cause. If the pods on the stable revision were already crashing, the rollback waits until one of them is Ready. `kubectl reload abort` rolls back immediately, unless the old value of a Secret is revoked.',
  NewImageStays:
    'The pipeline was green, and may have migrated the data. Release a fix, or go back if the old image can read the data: run `helm rollback`, or `kubectl rollout undo`. The rollout continues if the pods recover.',
  BringsBackUndone:
    'Remove that change from the source. If you want the change, run `kubectl reload approve POLICY`.',
  AwaitingDecision:
    'The rollout failed with `onFailure: Pause`, so its pods keep the edit. `abort` rolls back. **`promote` rolls the failed edit out to more pods.**',
  AwaitingGateFix:
    'A gate cannot be measured. Correct the gate, or the Secret that the message names. A corrected Secret can take two minutes to reach a sidecar. The canary keeps the edit meanwhile. `kubectl reload promote POLICY` skips the gate, and `abort` rolls back.',
  WebhookBlocked:
    'Follow [FleetReloadWebhookUnreachable](../operations/troubleshooting.md#fleetreloadwebhookunreachable).',
  WebhookDown:
    'New pods are not protected, and rollouts that replace pods wait. Follow [FleetReloadWebhookUnreachable](../operations/troubleshooting.md#fleetreloadwebhookunreachable).',
  ObservingPinnedPods:
    'These pods are older than `mode: Observe`, and keep their config. Run `kubectl rollout restart` when that is safe. Their successors read your sources directly, even with a refused edit.',
  WebhookUnreachable: 'Repair the webhook. The rollout continues when a new pod gets a pin.',
  PodUnpinnable:
    'The webhook cannot pin a new pod, for the reason in the message. Often the pod reads keys that `spec.sources[].keys` leaves out. Fix that, and delete the pod.',
  NoRoom:
    'The nodes or a quota have no room for an extra pod, and the Deployment is not allowed to lose one. The old pods keep serving. Add a node, raise the quota, or set `maxUnavailable: 1` in its strategy. For a single replica under a generated policy, then run `kubectl rollout restart`. See [nodes](../operations/failures.md).',
  LoginFailed:
    'A sidecar cannot log in to its app. Correct the Secret, or repair the token server. The pod tries again every 15 s, and the edit is not refused. If the app needs an edit to accept the handle\'s login, set `handle.restartOn.keys` to `["*"]`, so that the fix replaces the pods. See [Logins](../guides/logins.md#if-a-login-fails).',
  PodsWait:
    'A pod cannot be created, started or replaced. Run `kubectl describe` on the pod or workload in the message. Common causes are a quota, a missing image, a dead node, and the strategy `OnDelete`.',
  StableLost:
    'Nothing, unless the edit fails. Then fix the source, or write back what the pods run. See [edits that nobody has seen](../operations/failures.md#stable-is-what-the-pods-serve).',
  SecretRevoked:
    'The Secret was deleted, has an urgent edit, or differs from what a restored policy found. New pods get the Secret as it is now. If they fail, write a value that works into it. See [After a leak](../guides/secrets.md#after-a-leak).',
  SourceMissing:
    'A source does not exist, and pods keep their config. Create it, correct its name in `spec.sources`, or mark it `optional`.',
  SourceTooLarge:
    'The sources exceed [a limit](../operations/limits.md#size-limits). Remove content, or list only the needed objects in `spec.sources`.',
  RevisionsTooLarge:
    'The revisions of this namespace exceed [their memory](../operations/limits.md#size-limits). Abort paused rollouts, and revert refused edits.',
  MakingRoom:
    "No action is needed. The edit adds many keys, and a sidecar's volumes cannot grow. The pods are replaced in waves, on the stable config, and then reload the edit.",
  PodsTooSmall:
    "The edit adds many keys, and a sidecar's volumes cannot grow. These pods hold state, or have no controller, so only a person restarts them. Delete them one by one, or run `kubectl rollout restart`. The edit follows when all pods are new.",
  RightMissing:
    'The namespace lacks [the label](../guides/protect.md#the-label), or is in the Helm value `excludedNamespaces`. Alternatively, the operator is not allowed to read [Secrets](../operations/install.md#secrets) here, or the [Nodes](../operations/install.md#some-namespaces-only) for `waves[].spread`. Grant the permission, or change the policy.',
  ClassUnusable:
    "The policy's class is missing or wrong, or the policy differs from [a binding class](../guides/classes.md#make-a-class-binding). No edit rolls out. See `kubectl get reloadclasses`.",
  PolicyTooLarge:
    'The spec or its selector exceeds [a limit](../operations/limits.md#size-limits). Shorten it. Until then, edits wait, and new pods get the stable config. If the spec is too large even without `gates` and `preflight`, new pods read the sources directly, and the message says so.',
  SecretsUnreadable:
    'The namespace has the label, but the RoleBinding `fleet-reload-protected` is missing or has no effect. Until it works, this policy neither rolls out nor rolls back. Look for `a RoleBinding could not be written` in the log of the operator. Allow the RoleBinding in the quota or admission policy that refuses it, or [repair the release](../operations/install.md#repair-the-release).',
  StateUnreadable:
    'A newer operator wrote the status, or someone edited it. Rollouts are halted, new pods start on stable, and a new pod template gets no waves. After ten minutes, a release that was moving continues without waves. Install the newer version again. Or remove the memory: `kubectl patch rp POLICY --subresource=status --type=merge -p \'{"status":{"memory":null}}\'`. The stable and the refused revisions are kept, but the operator forgets which pod templates have failed, so revert those first.',
  RevisionGone:
    'A copy of a revision was deleted or changed, so a rollback may fail. [Restore the copy](../operations/troubleshooting.md#a-copy-is-gone).',
  RevisionNotKept:
    'The operator cannot create its copy of a revision, or somebody has replaced that copy. Fix the [quota](../operations/limits.md#quotas) or admission rule in the message, or delete the copy that does not match. The Helm value `copyLabels` adds any labels that a rule requires.',
  PolicyConflict:
    'An older policy manages the same pods or volume, so this policy does nothing. Merge the two, or give each app its own volume.',
  HeldByUndo:
    'Someone undid this content. Revert it in the source, or [retry it](../operations/troubleshooting.md#an-edit-failed).',

  AwaitingSources:
    "The policy is new. If this persists, read [the operator's log](../operations/troubleshooting.md#the-operator-logs-an-error).",
  AwaitingReports:
    'The leader has changed. If this lasts over a minute, see [FleetReloadNoLeader](../operations/troubleshooting.md#fleetreloadnoleader).',
  AwaitingPods: 'Wait. `kubectl reload get POLICY` lists the pods.',
  AwaitingFirstPod: 'Start the app, or correct `spec.targets`.',
  NoPodReady:
    'Run `kubectl describe pod POD`. If pods are Ready, [their sidecars are not connected](../operations/troubleshooting.md#a-sidecar-is-not-connected).',
  AwaitingProbes:
    'A reloaded pod stays Ready until its probe has failed `failureThreshold` times. Wait, or run `kubectl reload promote POLICY`. A shorter `periodSeconds` shortens the wait.',
  AwaitingReadinessGate:
    'The controller of a readiness gate, such as a load balancer, may need that long to notice a bad edit. Only the first wave waits for it. Wait, or run `kubectl reload promote POLICY`.',
  AwaitingReads:
    'The app read these files at its start, and has not read their new content. An app that polls needs only time. Otherwise [`Auto`](../guides/protect.md#reload-if-it-can) replaces the pods. Without it, the edit goes on after the bake, and the status says [`RestartNeeded`](#restartneeded).',
  ProvingFiles:
    'With `Auto`, the other pods reload after this bake. With `handle.check` or `verify.log`, no pod is replaced.',
  ReplacingUnread:
    'With `Auto`, an edit replaces the pods that do not read it. `kubectl reload get` says how each key arrived.',
  AwaitingReloadAndProbes:
    'Without `handle.verify`, the app may serve its old config until `handle.timeout`. Wait, or run `kubectl reload promote POLICY`. To shorten the wait, set `handle.verify`.',
  Watching:
    'The change is live, and you can apply the next one. `kubectl reload wait POLICY` waits for the result.',
  Baking: 'Wait, or run `kubectl reload promote POLICY` to skip this bake and its gates.',
  BakingSecondTry:
    'The first try failed late, so the canary [bakes longer](rollout-cases.md#failures). If the edit was at fault, revert it. If it was not, `kubectl reload promote` skips the wait.',
  OnePodFailed:
    'One pod among many has failed in the last bake, so the other pods are watched for longer. Read the log of that pod. Delete the pod if it only needs a restart, or run `kubectl reload abort` if the edit is at fault.',
  PodRestarting: 'The policy allows this restart. The pod fails if it does not become Ready again.',
  PodsNotReady: 'Repair these pods, and the rollout continues.',
  ReleaseInProgress: 'Wait. If this persists, run `kubectl describe` on the workload.',
  AwaitingStablePods:
    'The second try starts automatically, unless a pause, freeze or window holds it. The wait is as long as the first bake, and at least 30s. A suspected edit does not wait. Repair pods that are not Ready.',
  AppliedAgain: 'Wait. See [failures](rollout-cases.md#failures).',
  RepeatWaits: 'Wait, or run `kubectl reload retry` if the cause is fixed.',
  PodsBehind:
    'These pods missed the rollout. They catch up when they are Ready and connected, and nothing holds the policy. Run `kubectl reload doctor POD`.',
  RevisionWaits: SEE_NEXT,
  RevisionComesNext: SEE_NEXT,
  RevisionComesAfter: 'With `onNewRevision: Finish`, the current rollout finishes first.',
  JustBegun: 'The newer edit will start in a few seconds.',
  AwaitingTemplate: 'This takes two seconds.',
  AwaitingEdit: 'This takes under three seconds.',
  AwaitingQuiet: 'The wait ends after `trigger.maxWait` at the latest.',
  AwaitingInterval: 'Wait, or lower that interval.',
  AwaitingArgo: 'If the Rollout is paused, promote or abort it with `kubectl argo rollouts`.',
  AwaitingStage: FOLLOW_FLEET,
  AwaitingFleetTurn: FOLLOW_FLEET,
  AwaitingFleetLimit: FOLLOW_FLEET,
  PodSpecWaits:
    'To release the new image alone, revert the source in the same release. Meanwhile, CronJobs read the edit: their new image may need it.',
  AwaitingArrival:
    'Deliver the change to the earlier stage. If each tenant has its own values, write the commit into the annotation `fleetreload.dev/change` of the source.',
  StageHasNoPods:
    'Scale the earlier stage up, so that it can try the change. To stop the change, revert it.',
  AwaitingTurn: 'If this persists, check the other policy.',
  PromotionHeld: 'Promote does not skip a pause, a freeze or a closed window.',
  RenewalComesAfter: 'Wait. See [renewed Secrets](../guides/secrets.md#renewals).',
  RenewalWaits: '`trigger.renewalInterval` sets this wait.',
  CatchingUp:
    'Wait. The change became stable while Fleet Reload was unavailable or [off](../operations/leaving.md#after-on). If it is bad, the waves stop, and you have to revert it.',
  Unpinning:
    'Wait. The new pods read the source directly. The condition `Protected` says how to undo that.',
  Pinning:
    'Someone ran `kubectl reload pin`, pods started while the webhook was unavailable, or the sidecars need another size, for an edit with many keys or for an autoscaler. Wait.',
  Leaving: 'Wait. See [leaving](../operations/leaving.md#leave).',
  PreflightRunning:
    'Preflight is checking the edit. Its Job is created only while the app has a pod.',
  GateUnknown:
    "A gate has no result yet. If this persists, try its query or URL yourself. A NetworkPolicy or a mesh may be blocking the operator's access to the gate's port.",
  SourcesWentBack: 'Someone reverted the edit, which ended its rollout.',
  SourcesFailedBefore: `The rollout has ended. ${FIX_OR_RETRY}`,
  Overtaken: 'Nothing to do. The next change follows.',
  GoingBack: 'The rollback is running. `kubectl reload get POLICY` shows which pods are back.',
  Suspected:
    'A pod with the edit had more [errors](../guides/gates.md#the-gate-errors), and was rolled back. The edit is automatically tried on another pod.',
  Undecided:
    'A pod failed, but the edit may not be the cause. The edit gets a second try. Look for a cause that all pods share.',
  AppStarting:
    'A signal could end an app that is starting, so the app is told later. Usually you need to do nothing. If the message names a process, a signal or a port that the app will never have, correct `handle`. Otherwise the edit fails five minutes after the start of the container.',
  NoSignalHandler:
    'The signal would end the app, so it is not sent. Look up the signal in the manual of the app, and correct `handle.signal`. Some apps install their handler after they are Ready, so the edit fails only five minutes after the start of the container.',
  CanaryInBackOff:
    'The kubelet waits up to five minutes before it restarts a container that has crashed several times. To skip that wait, delete the pod.',
  CanaryReloading:
    'Wait. The pod fails if it does not serve again within `handle.timeout`, and the time that its readiness probe needs.',
  CanaryNotReady:
    'Wait if the app starts slowly. Otherwise revert the edit, or run `kubectl reload abort POLICY`.',
  CanaryFailing: 'Read `kubectl logs POD --previous` now: a rollback deletes the pod.',
  NoWaves:
    'All pods change at the pace of their workload, and a failure may not be rolled back. Monitor the app.',
  Unclassified: 'Another version of the operator wrote this reason. Read the message.',

  UpToDate: 'Nothing to do.',
  Succeeded: 'The message says what the last wave checked.',
  Adopted: 'A new policy adopted the current content as stable.',
  AdoptedUnproved: 'A new policy adopted the current content as stable.',
  AdoptedRelease:
    'Check the app yourself, because no gate has judged this release. `kubectl reload pin` protects its pods again.',
  AdoptedAgain: 'The policy was restored or created again, and found its stable revision.',
  Observing:
    'Nothing is stopped or rolled back. See [observing](../guides/classes.md#observe-only).',
  Left: 'Run `kubectl delete rp POLICY`.',
};

/**
 * Advice for the codes that describe the pods outside of a rollout. These codes (see
 * lib/model/public-status.ts) have no message in lib/model/reasons.ts.
 */
export const ADVICE_ON_PODS: Readonly<
  Record<Exclude<(typeof FINDINGS)[number], ReasonCode> | 'Protected', string>
> = {
  PodsFailing:
    'At least a tenth of the pods are crashing repeatedly or are no longer Ready, or half of them have [crashed after a rollout](rollout-cases.md#failures-after-a-success). The operator does not act on this. During the first minute of new pods, the phase is `Progressing`. If the last edit is the cause, run `kubectl reload undo POLICY`.',
  NoPodServing:
    'The workloads want pods, but none is Ready. This is normal while the first pods are starting. If it lasts, run `kubectl describe` on a pod, or on the workload if it has none.',
  AwaitingRestart:
    'A container crashed on an earlier revision, and has not been Ready on the present one yet. The kubelet waits up to five minutes before a restart. To skip that wait, delete the pod.',
  UnknownStrategy:
    'A workload has an update strategy that this version does not know, so its new templates are left to Kubernetes. Use `RollingUpdate` to get waves.',
  Outage:
    'Pods on stable are also failing a gate. Repair the app or its dependency, or correct the gate.',
  PodsMayBeOlder:
    'Pods without a pin started before the last edit. `kubectl reload pin POLICY` replaces them in waves.',
  SecretsUnseen:
    'Pods read Secrets that the operator is not allowed to read. [Grant the permission](../operations/install.md#secrets), or list the other sources in `spec.sources`.',
  PodsUnpinned:
    'Pods read the live sources, so a bad edit reaches them. Run `kubectl reload pin POLICY` before the next edit.',
  ReadsLive:
    'Edits arrive as they would without Fleet Reload. `kubectl reload status` gives the reason for each source.',
  SourceReadLive:
    'Edits of one source arrive as they would without Fleet Reload, because the sidecar cannot deliver it, or because it [keeps changing](../reference/delivery-cases.md#sources-that-keep-changing). The other sources are protected. [Choose its delivery yourself](../guides/protect.md#choose-it-yourself): `Restart` protects it, and `Live` accepts the gap.',
  InvalidDelivery:
    'Correct the annotation or field that the message names. No serving pod is replaced while an annotation is invalid. A live source that a binding class forbids rolls out in waves.',
  SidecarMissing:
    'The kubelet delivers edits to these pods. Restart them when it is safe, so that they get the sidecar.',
  StartedBeforeEdit:
    'The pods started before the last edit of a source. You have chosen `NextStart` for that source, or your policy does not roll it out. Restart them when that is safe.',
  RestartNeeded:
    'Pods lack the edit, and only a restart brings it to them. The [verdict](#verdicts) says why, and the message ends with the command. `Ready` stays `True`, so that Helm, Flux and Argo CD go on, unless a written policy has a handle that reloads. `kubectl reload wait` exits with 8.',
  Loading:
    'The rollout has ended, and the apps may yet read the files or log the line of `verify.log`. They have `handle.timeout` for that, and with `fileWatch` at least 70 s.',
  Unconfirmed:
    'The pods have the new files, but nothing shows that their apps run them. The [verdict](#verdicts) names the missing evidence. `kubectl reload wait` exits with 3.',
  PinLeftOver:
    'The delivery has changed to one without restarts. Older pods still have a pin, and do not receive edits. Delete them when a restart is safe, or run `kubectl rollout restart`. To have pods replaced for each edit, annotate the workload with `fleetreload.dev/delivery=Restart`.',
  WorkloadMissing:
    'Create the workload, or correct `spec.targets`. The policy stays `Healthy`, because Argo CD, Flux or Helm may be waiting for it before they apply the workload.',
  CommandOutdated:
    'The command is a part of the pod, so only a new pod gets a changed one. Until then, edits and rollbacks use the `handle.exec` that each pod has. A pod without one refuses them. A pod without the present `handle.check` refuses edits, and one without the command of `gates.exec` pauses their rollout. Run `kubectl reload pin`.',
  HandleUnusable:
    'The sidecar cannot find or signal the process, the process ignores the signal or has no handler for it, nothing listens on the port, the pod has not mounted a [login](../guides/logins.md), or the container lacks the program of `handle.exec` or `handle.check`. Correct `spec.handle`, or the app. For a new login, run `kubectl rollout restart`. For a generated policy, choose another [delivery](deliveries.md#how-the-delivery-is-chosen). The reason clears by itself.',
  NoPods: 'The selector matches no pod. Correct `spec.targets`, unless the app is scaled to zero.',
  NoReadinessProbe:
    'These pods are Ready as long as they run, so only a crash, a refusal or a gate stops a bad edit. Add a `readinessProbe` to the app. Rollouts, `kubectl reload wait` and `kubectl reload pin` work without one.',
  Protected: 'Every pod is pinned or has the sidecar, and the operator sees the sources.',
};
