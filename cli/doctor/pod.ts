// The checks of `kubectl reload doctor POD`. Each check returns a finding: its title says what
// should be true, and its `problem` says what to change. In these texts, "it" is the pod.

import { signalTarget } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { conflictWith, identify, policiesSelecting, sidecarOf } from '../../lib/inject/claim.ts';
import { appsOf, RUN_AS_USER } from '../../lib/inject/identity.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { REVISION_ANNOTATION } from '../../lib/inject/pin.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import { findAddedContainers } from '../../lib/workloads/pod-additions.ts';
import {
  INJECT_LABEL,
  optInCommand,
  PROTECT_LABEL,
  SLOT_ANNOTATION,
  UNPINNABLE_ANNOTATION,
} from '../../lib/workloads/pod-marks.ts';
import { allContainers, type PodManifest } from '../../lib/workloads/pod-spec.ts';
import { type RawPod, stripPod } from '../../lib/workloads/pods.ts';
import type { PodReport } from '../cluster/sidecar-log.ts';
import { DRY_RUN_INJECTION } from '../manifests/files.ts';
import { checkPolicy, type Finding, failed, passed, undecided } from './checks.ts';

const HAS_SIDECAR_TITLE = 'it has the sidecar';

/**
 * Checks one pod against each policy that selects it. `getReport` returns the state from a
 * sidecar's log, or the error of reading the log. `isNamespaceLabelled` says whether the Namespace
 * has opted in, and is null if the user may not read the Namespace.
 */
export function checkPod(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
  getReport: (sidecar: string) => PodReport | Problem,
  isNamespaceLabelled: boolean | null = null,
): readonly Finding[] {
  const selectingPolicies = policiesSelecting(identify(pod.metadata), policies);
  const selectedTitle = 'a policy selects the pod';
  if (selectingPolicies.length === 0)
    return [
      failed(
        selectedTitle,
        'none does: see spec.targets of the policies, and kubectl reload status',
      ),
    ];
  const rawPod = pod as unknown as RawPod;
  const strippedPod = stripPod(rawPod);
  // A policy either replaces pods (`handle.restart`) or reloads them through a sidecar.
  const checkForPolicy = (policy: ReloadPolicy): readonly Finding[] => {
    if (policy.spec.handle.restart !== undefined)
      return [checkOwner(rawPod), ...checkPin(rawPod, isNamespaceLabelled)];
    const sidecar = sidecarOf(policy)(strippedPod);
    if (sidecar === null)
      return [explainMissingSidecar(pod, policy, selectingPolicies, isNamespaceLabelled)];
    const target = signalTarget(policy.spec.handle);
    return [
      passed(HAS_SIDECAR_TITLE),
      ...(target === null ? [] : checkSignal(pod, sidecar, target)),
      ...checkReport(getReport(sidecar), policy, sidecar),
    ];
  };
  const policyFindings = selectingPolicies.flatMap((policy, i) => {
    const { name } = policy.metadata;
    // The policies are sorted oldest first. In a conflict, the older policy wins.
    const conflict = selectingPolicies
      .slice(0, i)
      .flatMap((older) => conflictWith(older, policy, [strippedPod]) ?? [])[0];
    if (conflict !== undefined)
      return [failed(`policy ${name} has its own part of the pod`, conflict)];
    const findings = checkForPolicy(policy);
    return selectingPolicies.length === 1
      ? findings
      : findings.map((it) => ({ ...it, title: `${name}: ${it.title}` }));
  });
  return [passed(selectedTitle), ...policyFindings, ...selectingPolicies.map(checkPolicy)];
}

/**
 * Tries the injection on a copy of the pod, with placeholder options, to learn whether the webhook
 * would refuse the pod now.
 */
function explainMissingSidecar(
  pod: PodManifest,
  policy: ReloadPolicy,
  selectingPolicies: readonly ReloadPolicy[],
  isNamespaceLabelled: boolean | null,
): Finding {
  const injections = injectEach(pod, selectingPolicies, DRY_RUN_INJECTION);
  const injection =
    injections.find((it) => it.kind !== 'none' && it.policy === policy.metadata.name) ??
    injections[0];
  if (injection.kind !== 'injected') return failed(HAS_SIDECAR_TITLE, injection.message);
  const problem =
    isNamespaceLabelled === true
      ? `nothing prevents it now: kubectl reload pin ${policy.metadata.name} replaces the pod if that is safe`
      : `nothing prevents it: label the namespace with ${PROTECT_LABEL}=manual, unless it has this label, and recreate the pod`;
  return failed(HAS_SIDECAR_TITLE, problem);
}

function checkSignal(pod: PodManifest, sidecar: string, target: SignalTarget): readonly Finding[] {
  const problem = pod.spec.shareProcessNamespace
    ? null
    : 'a signal cannot reach the app: set spec.shareProcessNamespace: true in the pod template';
  const sharing = { title: 'its containers share a process namespace', problem };
  return [...checkTargetContainer(pod, target), sharing, checkUsers(pod, sidecar, target)];
}

type SignalTarget = NonNullable<ReturnType<typeof signalTarget>>;

/**
 * Checks that the pod has the container that the policy sends its signal to. Only the sidecar can
 * see the process, and the policy's status has its result.
 */
function checkTargetContainer(
  pod: PodManifest,
  { handle, container }: SignalTarget,
): readonly Finding[] {
  if (container === undefined) return [];
  const names = appsOf(pod).map(({ name }) => name);
  const problem = names.includes(container)
    ? null
    : `it has ${names.join(', ')}: set spec.handle.${handle}.container to one of them`;
  return [{ title: `it has the container ${container}`, problem }];
}

/**
 * A process can signal only processes of the same user. Root is the exception: injection gives a
 * root sidecar the capability.
 */
function checkUsers(pod: PodManifest, sidecarName: string, { container }: SignalTarget): Finding {
  const podUser = pod.spec.securityContext?.runAsUser;
  const sidecarUser =
    allContainers(pod).find((it) => it.name === sidecarName)?.securityContext?.runAsUser ?? podUser;
  const added = findAddedContainers(pod);
  const app = appsOf(pod).find((it) =>
    container === undefined ? !added.has(it.name) : it.name === container,
  );
  // The annotation states the user of the app's image.
  const appUser = app?.securityContext?.runAsUser ?? podUser ?? annotatedUser(pod);
  if (sidecarUser === 0 && appUser === undefined)
    return undecided(
      'its sidecar runs as root',
      "the pod names no user, so the app may be root too. If its image has another user, set runAsUser in the pod's securityContext",
    );
  if (sidecarUser === 0) return passed('its sidecar runs as root');
  const title = `its sidecar has the user of ${app ? `container ${app.name}` : 'the pod'}`;
  if (appUser === undefined)
    return undecided(
      title,
      "only the app's image says which that is: set runAsUser in the pod's securityContext",
    );
  if (sidecarUser === appUser) return passed(title);
  const mismatch = `the sidecar runs as ${sidecarUser ?? "its image's user"}, the app as ${appUser}`;
  return failed(title, `${mismatch}: set one runAsUser in the pod's securityContext`);
}

function annotatedUser({ metadata }: PodManifest): number | undefined {
  const text = metadata?.annotations?.[RUN_AS_USER]?.split(':')[0];
  return text === undefined ? undefined : Number(text);
}

/**
 * Makes up to three findings from the sidecar's log: the connection to the operator, the result of
 * the last assignment, and the running revision. `trouble` says why the sidecar is disconnected or
 * waits for files.
 */
function checkReport(
  report: PodReport | Problem,
  policy: ReloadPolicy,
  sidecar: string,
): readonly Finding[] {
  const title = "its sidecar's log shows no trouble";
  if (report instanceof Problem) return [undecided(title, report.message)];
  const { running, trouble, refused, isAcknowledged, assignment } = report;
  if ([running, assignment, refused, trouble].every((it) => it === null))
    return [
      undecided(
        title,
        'its sidecar has logged nothing recently: check that it is running with kubectl describe pod',
      ),
    ];
  const isRefused = refused !== null && refused.attempt === assignment?.attempt;
  const earlierRefusal =
    refused !== null && !isRefused
      ? `; before that it refused ${refused.revision}: ${oneLine(refused.message)}`
      : '';
  const pending = isAcknowledged ? null : `${assignment?.revision} is under way`;
  const assignmentFinding: Finding = {
    title: `it applied its latest assignment${earlierRefusal}`,
    problem: isRefused ? `it refused ${refused.revision}: ${refused.message}` : pending,
  };
  const hasAssignment = assignment !== null || refused !== null;
  return [
    { title, problem: trouble },
    ...(hasAssignment ? [assignmentFinding] : []),
    checkFiles(report, policy, sidecar),
  ];
}

/**
 * Compares the revision in the sidecar's log with the policy's status. The files themselves are not
 * read.
 */
function checkFiles(
  { running, assignment }: PodReport,
  { metadata, status = {} }: ReloadPolicy,
  sidecar: string,
): Finding {
  const title = 'its sidecar has logged the expected revision';
  const { stableRevision, candidateRevision } = status;
  if (running === null)
    return undecided(
      title,
      `the end of its log names none: read the full log with kubectl logs -c ${sidecar}`,
    );
  const { revision } = running;
  if (revision === stableRevision) return passed(`${title}: ${revision}, which is stable`);
  if (revision === candidateRevision) return passed(`${title}: ${revision}, the candidate`);
  const seeDetails = `for details, run kubectl reload get ${metadata.name}`;
  if (stableRevision === undefined)
    return failed(`${title}: ${revision}`, `${metadata.name} has no stable yet: ${seeDetails}`);
  const isAssignedCurrentRevision =
    assignment !== null && [stableRevision, candidateRevision].includes(assignment.revision);
  const nextStep = isAssignedCurrentRevision
    ? `it is assigned ${assignment.revision}`
    : `it has no assignment yet: ${seeDetails}`;
  return failed(title, `it logged ${revision}, and stable is ${stableRevision}; ${nextStep}`);
}

const PINNED_TITLE = 'its config is pinned';

/**
 * Checks a pod whose policy has `handle.restart`. Such a pod has no sidecar. The webhook pins it:
 * the pod refers to immutable copies of one revision in place of the sources. Only a pinned pod has
 * the slot annotation.
 */
function checkPin(pod: RawPod, isNamespaceLabelled: boolean | null): readonly Finding[] {
  const { annotations = {} } = pod.metadata;
  if (annotations[SLOT_ANNOTATION] !== undefined)
    return [passed(`${PINNED_TITLE} to revision ${annotations[REVISION_ANNOTATION]}`)];
  const unpinnable = annotations[UNPINNABLE_ANNOTATION] ?? stripPod(pod).unpinnable;
  if (unpinnable !== undefined) return [failed(PINNED_TITLE, unpinnable)];
  const labelFinding = checkLabel(pod, isNamespaceLabelled);
  if (labelFinding.problem !== null) return [labelFinding];
  // A missing pin does not fail the check: the next rollout replaces the pod with a pinned one.
  const problem =
    'it reads the live objects: it may be older than its policy, or the webhook did not answer';
  return [labelFinding, undecided(PINNED_TITLE, problem)];
}

/**
 * Checks that a controller recreates the pod. A detached pod has been taken out of its ReplicaSet,
 * and serves until its successor is Ready.
 */
function checkOwner(pod: RawPod): Finding {
  const title = 'its owner creates a replacement';
  const { owner, isDetached } = stripPod(pod);
  if (isDetached) return passed(`${title}: this pod is deleted when the replacement is Ready`);
  if (owner !== null) return passed(`${title}: ${owner.key}`);
  const controller = pod.metadata.ownerReferences?.find((it) => it.controller === true);
  if (controller === undefined)
    return failed(title, 'no controller recreates it: run it in a Deployment');
  const name = `${controller.kind} ${controller.name}`;
  const rule = 'pods of such an owner are replaced only if it has a scale subresource';
  return failed(
    title,
    `it belongs to ${name}, and ${rule}: otherwise it keeps its config until it ends`,
  );
}

/** The Namespace opts in, and a pod can opt out. */
function checkLabel({ metadata }: RawPod, isNamespaceLabelled: boolean | null): Finding {
  const title = `it has opted in through the label ${PROTECT_LABEL}`;
  if (metadata.labels?.[INJECT_LABEL] === 'false')
    return failed(
      title,
      `it has the label ${INJECT_LABEL}: "false": remove that from the pod template`,
    );
  if (isNamespaceLabelled === true) return passed(title);
  if (isNamespaceLabelled === null)
    return undecided(title, 'you may not read the labels of its namespace');
  const command = `kubectl ${optInCommand(metadata.namespace ?? '')}`;
  return failed(title, `its namespace has not opted in: ${command}`);
}
