import { signalTarget } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { policiesSelecting, provingPolicy, sidecarOf, conflictWith } from '../../lib/inject/claim.ts';
import { appsOf, RUN_AS_USER } from '../../lib/inject/identity.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { allContainers, type PodManifest } from '../../lib/inject/pod-spec.ts';
import { REVISION_ANNOTATION } from '../../lib/inject/pin.ts';
import { INJECT_LABEL, SLOT_ANNOTATION, UNPINNABLE_ANNOTATION } from '../../lib/kube/pod-marks.ts';
import { type RawPod, stripPod } from '../../lib/kube/pods.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { PodReport } from '../cluster/sidecar-log.ts';
import type { Finding } from './finding.ts';

const SIDECAR = 'it has the sidecar';

/**
 * Checks one pod against each policy that selects it. `report` returns a sidecar's report, or the error of reading its log. `isLabelled`
 * says whether the Namespace has the inject label, and is null if the user may not read the Namespace.
 */
export function checkPod(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
  report: (sidecar: string) => PodReport | string,
  isLabelled: boolean | null = null,
): readonly Finding[] {
  const claims = policiesSelecting(pod.metadata?.labels ?? {}, policies);
  const selected = 'a policy selects the pod';
  if (claims.length === 0) return [{ title: selected, problem: `none does: give it the labels of a policy's spec.targets.selector` }];
  const seen = stripPod(pod as unknown as RawPod);
  const ofEach = claims.flatMap((policy, i) => {
    const { name } = policy.metadata;
    const conflict = claims.slice(0, i).flatMap((older) => conflictWith(older, policy, [seen]) ?? [])[0];
    if (conflict !== undefined) return [{ title: `policy ${name} has its own part of the pod`, problem: conflict }];
    const findings = checkPodForPolicy({ pod, policy, claims, sidecar: sidecarOf(policy)(seen), report, isLabelled });
    return claims.length === 1 ? findings : findings.map((it) => ({ ...it, title: `${name}: ${it.title}` }));
  });
  if (seen.isHeld) {
    const name = provingPolicy(pod.metadata?.labels ?? {}, policies)?.metadata.name ?? claims[0]?.metadata.name;
    const problem = `it waits for the first pod of its release: see until when, and what to do, by get ${name}`;
    return [
      { title: selected, problem: null },
      { title: 'it may start', problem },
    ];
  }
  return [{ title: selected, problem: null }, ...ofEach];
}

type PodFacts = {
  readonly pod: PodManifest;
  readonly policy: ReloadPolicy;
  /** All policies that select the pod. */
  readonly claims: readonly ReloadPolicy[];
  /** The name of the policy's sidecar in the pod. */
  readonly sidecar: string | null;
  readonly report: (sidecar: string) => PodReport | string;
  readonly isLabelled: boolean | null;
};

function checkPodForPolicy({ pod, policy, claims, sidecar, report, isLabelled }: PodFacts): readonly Finding[] {
  if (policy.spec.handle.restart !== undefined) return checkRestartedPod(pod as unknown as RawPod, isLabelled);
  // The other checks need the sidecar.
  if (sidecar === null) return [explainMissingSidecar(pod, policy, claims)];
  const target = signalTarget(policy.spec.handle);
  return [
    { title: SIDECAR, problem: null },
    ...(target === null ? [] : [checkTargetContainer(pod, target), checkProcessNamespace(pod), checkUsers(pod, sidecar, target)]),
    ...checkReport(report(sidecar), policy, sidecar),
  ];
}

function explainMissingSidecar(pod: PodManifest, policy: ReloadPolicy, claims: readonly ReloadPolicy[]): Finding {
  const each = injectEach(pod, claims, { image: 'sidecar', operator: 'fleet-reload:8443' });
  const injection = each.find((it) => it.kind !== 'none' && it.policy === policy.metadata.name) ?? each[0];
  if (injection.kind !== 'injected') return { title: SIDECAR, problem: injection.message };
  const problem =
    pod.metadata?.labels?.[INJECT_LABEL] === 'true'
      ? 'nothing hinders it any more: let its controller make the pod again, kubectl rollout restart'
      : `nothing hinders it: label the pod template ${INJECT_LABEL}: "true", unless the namespace has this label, and let its controller make the pod again`;
  return { title: SIDECAR, problem };
}

function checkProcessNamespace({ spec }: PodManifest): Finding {
  const problem = spec.shareProcessNamespace
    ? null
    : 'a signal cannot reach the app: set spec.shareProcessNamespace: true in the pod template';
  return { title: 'its containers see each other', problem };
}

type Target = NonNullable<ReturnType<typeof signalTarget>>;

function checkTargetContainer(pod: PodManifest, { handle, by, process, container }: Target): Finding {
  const title = `it has what is told by ${by}: ${process}${container === undefined ? '' : ` in container ${container}`}`;
  const names = appsOf(pod).map(({ name }) => name);
  const isThere = container === undefined || names.includes(container);
  return { title, problem: isThere ? null : `it has ${names.join(', ')}: let spec.handle.${handle}.container be one of them` };
}

/** A process can signal only processes of the same user. Root is the exception: injection gives a root sidecar the capability. */
function checkUsers(pod: PodManifest, name: string, { container }: Target): Finding {
  const title = 'the sidecar may signal the app';
  const ofPod = pod.spec.securityContext?.runAsUser;
  const sidecar = allContainers(pod).find((it) => it.name === name)?.securityContext?.runAsUser ?? ofPod;
  const appUser = appsOf(pod).find((it) => container === undefined || it.name === container)?.securityContext?.runAsUser ?? ofPod;
  if (sidecar === 0) return { title, problem: null };
  // The annotation states the user of the app's image.
  const app = appUser ?? annotatedUser(pod);
  if (app === undefined)
    return { title, problem: "only the app's image says which that is: set runAsUser in the pod's securityContext", unknown: true };
  if (sidecar === app) return { title, problem: null };
  return {
    title,
    problem: `the sidecar runs as ${sidecar ?? "its image's user"}, the app as ${app}: set one runAsUser in the pod's securityContext`,
  };
}

function annotatedUser({ metadata }: PodManifest): number | undefined {
  const text = metadata?.annotations?.[RUN_AS_USER]?.split(':')[0];
  return text === undefined ? undefined : Number(text);
}

function checkReport(report: PodReport | string, policy: ReloadPolicy, sidecar: string): readonly Finding[] {
  const [connected, applied, files] = [
    'its sidecar is connected',
    'it applied what it was asked last',
    'its files are those that it should run',
  ];
  if (typeof report === 'string') return [{ title: connected, problem: report, unknown: true }];
  const { running, trouble, refused, answered, asked } = report;
  if ([running, asked, refused, trouble].every((it) => it === null))
    return [
      { title: connected, problem: 'its sidecar has said nothing of late: see whether it runs by kubectl describe pod', unknown: true },
    ];
  const isRefused = refused !== null && refused.attempt === asked?.attempt;
  const before = refused !== null && !isRefused ? `; before that it refused ${refused.revision}: ${oneLine(refused.message)}` : '';
  const answer: Finding = {
    title: applied + before,
    problem: isRefused ? `it refused ${refused.revision}: ${refused.message}` : answered ? null : `${asked?.revision} is under way`,
  };
  const isAnswer = asked !== null || refused !== null;
  return [{ title: connected, problem: trouble }, ...(isAnswer ? [answer] : []), checkFiles(files, report, policy, sidecar)];
}

/** Compares the revision in the sidecar's log with the policy's status. The files themselves are not read. */
function checkFiles(title: string, { running, asked }: PodReport, { metadata, status = {} }: ReloadPolicy, sidecar: string): Finding {
  const { stableRevision, candidateRevision } = status;
  if (running === null)
    return { title, problem: `the end of its log does not say which they are: see all of it by kubectl logs -c ${sidecar}`, unknown: true };
  const { revision } = running;
  if (revision === stableRevision) return { title: `${title}: ${revision}, which is stable`, problem: null };
  if (revision === candidateRevision) return { title: `${title}: ${revision}, the candidate`, problem: null };
  if (stableRevision === undefined)
    return { title: `${title}: ${revision}`, problem: `${metadata.name} has no stable yet: see why by get ${metadata.name}` };
  const isOnItsWay = asked !== null && [stableRevision, candidateRevision].includes(asked.revision);
  const next = isOnItsWay ? `it is asked for ${asked.revision}` : `it is not asked yet: see what holds it by get ${metadata.name}`;
  return { title, problem: `they are ${revision}, and stable is ${stableRevision}; ${next}` };
}

const PINNED = 'its config is pinned';
const LABELLED = `it takes part by the label ${INJECT_LABEL}`;
/** Argo Rollouts puts this label on its pods. */
const ROLLOUT = 'rollouts-pod-template-hash';

/** Checks a pod whose policy has `handle.restart`. */
function checkRestartedPod(pod: RawPod, isLabelled: boolean | null): readonly Finding[] {
  const { annotations = {} } = pod.metadata;
  if (annotations[SLOT_ANNOTATION] !== undefined)
    return [checkOwner(pod), { title: `${PINNED} to revision ${annotations[REVISION_ANNOTATION]}`, problem: null }];
  const unpinnable = annotations[UNPINNABLE_ANNOTATION];
  if (unpinnable !== undefined) return [checkOwner(pod), { title: PINNED, problem: unpinnable }];
  const label = checkLabel(pod, isLabelled);
  // A missing pin is no problem: the next rollout replaces the pod with a pinned one.
  const live = 'it reads the live objects until the next rollout: it was made before its policy, or the webhook did not answer';
  return [checkOwner(pod), label, ...(label.problem === null ? [{ title: live, problem: null }] : [])];
}

function checkOwner(pod: RawPod): Finding {
  const title = 'its owner makes a successor';
  const { owner, isDetached } = stripPod(pod);
  if (isDetached) return { title: `${title}: this pod leaves when that is Ready`, problem: null };
  if (owner !== null) return { title: `${title}: ${owner}`, problem: null };
  const controller = pod.metadata.ownerReferences?.find((it) => it.controller === true);
  if (controller === undefined) return { title, problem: 'no controller makes it again: let a Deployment make it' };
  const name = pod.metadata.labels?.[ROLLOUT] === undefined ? `${controller.kind} ${controller.name}` : 'an Argo Rollout';
  return {
    title,
    problem: `it is of ${name}, and only pods of a Deployment, a StatefulSet or a DaemonSet are replaced: it keeps its config until it ends`,
  };
}

function checkLabel({ metadata }: RawPod, isLabelled: boolean | null): Finding {
  const own = metadata.labels?.[INJECT_LABEL];
  if (own === 'false') return { title: LABELLED, problem: 'its own is "false": remove it from the pod template' };
  if (own === 'true' || isLabelled === true) return { title: LABELLED, problem: null };
  if (isLabelled === null)
    return { title: LABELLED, problem: 'you may not read the labels of its namespace, and the pod has none', unknown: true };
  return {
    title: LABELLED,
    problem: `neither the pod nor its namespace has it: kubectl label namespace ${metadata.namespace} ${INJECT_LABEL}=true`,
  };
}
