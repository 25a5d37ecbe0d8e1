import { targetOf } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { claimsOf, provingPolicy, sidecarOf, conflictWith } from '../../lib/inject/claim.ts';
import { appsOf, RUN_AS_USER } from '../../lib/inject/identity.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { allContainers, type PodManifest } from '../../lib/inject/pod-spec.ts';
import { REVISION_ANNOTATION } from '../../lib/inject/pin.ts';
import { INJECT_LABEL, SLOT_ANNOTATION, UNPINNABLE_ANNOTATION } from '../../lib/kube/pod-marks.ts';
import { type RawPod, stripPod } from '../../lib/kube/pods.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { Words } from '../cluster/sidecar-log.ts';
import type { Finding } from './finding.ts';

const SIDECAR = 'it has the sidecar';

/**
 * What the sidecars of a pod need, and what they said last. `words`: of that container, a sentence where its log cannot be read. `isLabelled`: its Namespace has the label; null
 * where nobody may look.
 */
export function podFindings(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
  words: (sidecar: string) => Words | string,
  isLabelled: boolean | null = null,
): readonly Finding[] {
  const mine = claimsOf(pod.metadata?.labels ?? {}, policies);
  const selected = 'a policy selects the pod';
  if (mine.length === 0) return [{ what: selected, wrong: `none does: give it the labels of a policy's spec.targets.selector` }];
  const seen = stripPod(pod as unknown as RawPod);
  const ofEach = mine.flatMap((policy, i) => {
    const { name } = policy.metadata;
    const conflict = mine.slice(0, i).flatMap((older) => conflictWith(older, policy, [seen]) ?? [])[0];
    if (conflict !== undefined) return [{ what: `policy ${name} has its own part of the pod`, wrong: conflict }];
    const findings = findingsFor({ pod, policy, mine, sidecar: sidecarOf(policy)(seen), words, isLabelled });
    return mine.length === 1 ? findings : findings.map((it) => ({ ...it, what: `${name}: ${it.what}` }));
  });
  if (seen.isHeld) {
    const name = provingPolicy(pod.metadata?.labels ?? {}, policies)?.metadata.name ?? mine[0]?.metadata.name;
    const wrong = `it waits for the first pod of its release: see until when, and what to do, by get ${name}`;
    return [
      { what: selected, wrong: null },
      { what: 'it may start', wrong },
    ];
  }
  return [{ what: selected, wrong: null }, ...ofEach];
}

type Looked = {
  readonly pod: PodManifest;
  readonly policy: ReloadPolicy;
  /** All that select the pod. */
  readonly mine: readonly ReloadPolicy[];
  /** The policy's container there. */
  readonly sidecar: string | null;
  readonly words: (sidecar: string) => Words | string;
  readonly isLabelled: boolean | null;
};

function findingsFor({ pod, policy, mine, sidecar, words, isLabelled }: Looked): readonly Finding[] {
  if (policy.spec.handle.restart !== undefined) return restartFindings(pod as unknown as RawPod, isLabelled);
  // Without it there is nothing else to be seen: what it needs comes with it.
  if (sidecar === null) return [withoutSidecar(pod, policy, mine)];
  const target = targetOf(policy.spec.handle);
  return [
    { what: SIDECAR, wrong: null },
    ...(target === null ? [] : [reached(pod, target), processesOf(pod), userOf(pod, sidecar, target)]),
    ...wordsOf(words(sidecar), policy, sidecar),
  ];
}

function withoutSidecar(pod: PodManifest, policy: ReloadPolicy, mine: readonly ReloadPolicy[]): Finding {
  const each = injectEach(pod, mine, { image: 'sidecar', operator: 'fleet-reload:8443' });
  const injection = each.find((it) => it.kind !== 'none' && it.policy === policy.metadata.name) ?? each[0];
  if (injection.kind !== 'injected') return { what: SIDECAR, wrong: injection.message };
  const wrong =
    pod.metadata?.labels?.[INJECT_LABEL] === 'true'
      ? 'nothing hinders it any more: let its controller make the pod again, kubectl rollout restart'
      : `nothing hinders it: label the pod template ${INJECT_LABEL}: "true", unless the namespace has this label, and let its controller make the pod again`;
  return { what: SIDECAR, wrong };
}

function processesOf({ spec }: PodManifest): Finding {
  const wrong = spec.shareProcessNamespace
    ? null
    : 'a signal cannot reach the app: set spec.shareProcessNamespace: true in the pod template';
  return { what: 'its containers see each other', wrong };
}

type Target = NonNullable<ReturnType<typeof targetOf>>;

function reached(pod: PodManifest, { handle, by, process, container }: Target): Finding {
  const what = `it has what is told by ${by}: ${process}${container === undefined ? '' : ` in container ${container}`}`;
  const names = appsOf(pod).map(({ name }) => name);
  const isThere = container === undefined || names.includes(container);
  return { what, wrong: isThere ? null : `it has ${names.join(', ')}: let spec.handle.${handle}.container be one of them` };
}

/** A signal reaches a process of the same user only, unless it comes from root, to whom injection gives the capability for it. */
function userOf(pod: PodManifest, name: string, { container }: Target): Finding {
  const what = 'the sidecar may signal the app';
  const ofPod = pod.spec.securityContext?.runAsUser;
  const sidecar = allContainers(pod).find((it) => it.name === name)?.securityContext?.runAsUser ?? ofPod;
  const told = appsOf(pod).find((it) => container === undefined || it.name === container)?.securityContext?.runAsUser ?? ofPod;
  if (sidecar === 0) return { what, wrong: null };
  // Who says it by the annotation knows the image.
  const app = told ?? annotatedIn(pod);
  if (app === undefined)
    return { what, wrong: "only the app's image says which that is: set runAsUser in the pod's securityContext", unknown: true };
  if (sidecar === app) return { what, wrong: null };
  return {
    what,
    wrong: `the sidecar runs as ${sidecar ?? "its image's user"}, the app as ${app}: set one runAsUser in the pod's securityContext`,
  };
}

function annotatedIn({ metadata }: PodManifest): number | undefined {
  const text = metadata?.annotations?.[RUN_AS_USER]?.split(':')[0];
  return text === undefined ? undefined : Number(text);
}

function wordsOf(words: Words | string, policy: ReloadPolicy, sidecar: string): readonly Finding[] {
  const [connected, applied, files] = [
    'its sidecar is connected',
    'it applied what it was asked last',
    'its files are those that it should run',
  ];
  if (typeof words === 'string') return [{ what: connected, wrong: words, unknown: true }];
  const { running, trouble, refused, answered, asked } = words;
  if ([running, asked, refused, trouble].every((it) => it === null))
    return [{ what: connected, wrong: 'its sidecar has said nothing of late: see whether it runs by kubectl describe pod', unknown: true }];
  const isRefused = refused !== null && refused.attempt === asked?.attempt;
  const before = refused !== null && !isRefused ? `; before that it refused ${refused.revision}: ${oneLine(refused.message)}` : '';
  const answer: Finding = {
    what: applied + before,
    wrong: isRefused ? `it refused ${refused.revision}: ${refused.message}` : answered ? null : `${asked?.revision} is under way`,
  };
  const isAnswer = asked !== null || refused !== null;
  return [{ what: connected, wrong: trouble }, ...(isAnswer ? [answer] : []), filesOf(files, words, policy, sidecar)];
}

/** By its log, and by what the operator assigns: who may look into the pod sees them in the folder itself. */
function filesOf(what: string, { running, asked }: Words, { metadata, status = {} }: ReloadPolicy, sidecar: string): Finding {
  const { stableRevision, candidateRevision } = status;
  if (running === null)
    return { what, wrong: `the end of its log does not say which they are: see all of it by kubectl logs -c ${sidecar}`, unknown: true };
  const { revision } = running;
  if (revision === stableRevision) return { what: `${what}: ${revision}, which is stable`, wrong: null };
  if (revision === candidateRevision) return { what: `${what}: ${revision}, the candidate`, wrong: null };
  if (stableRevision === undefined)
    return { what: `${what}: ${revision}`, wrong: `${metadata.name} has no stable yet: see why by get ${metadata.name}` };
  const isOnItsWay = asked !== null && [stableRevision, candidateRevision].includes(asked.revision);
  const next = isOnItsWay ? `it is asked for ${asked.revision}` : `it is not asked yet: see what holds it by get ${metadata.name}`;
  return { what, wrong: `they are ${revision}, and stable is ${stableRevision}; ${next}` };
}

const PINNED = 'its config is pinned';
const LABELLED = `it takes part by the label ${INJECT_LABEL}`;
/** Argo Rollouts puts it on its pods. */
const ROLLOUT = 'rollouts-pod-template-hash';

/** Of a pod whose policy gives it another revision by replacing it. `isLabelled`: its Namespace has the label; null where nobody may look. */
export function restartFindings(pod: RawPod, isLabelled: boolean | null): readonly Finding[] {
  const { annotations = {} } = pod.metadata;
  if (annotations[SLOT_ANNOTATION] !== undefined)
    return [replacedBy(pod), { what: `${PINNED} to revision ${annotations[REVISION_ANNOTATION]}`, wrong: null }];
  const unpinnable = annotations[UNPINNABLE_ANNOTATION];
  if (unpinnable !== undefined) return [replacedBy(pod), { what: PINNED, wrong: unpinnable }];
  const label = labelOf(pod, isLabelled);
  // The next rollout replaces it, and its successor is pinned.
  const live = 'it reads the live objects until the next rollout: it was made before its policy, or the webhook did not answer';
  return [replacedBy(pod), label, ...(label.wrong === null ? [{ what: live, wrong: null }] : [])];
}

function replacedBy(pod: RawPod): Finding {
  const what = 'its owner makes a successor';
  const { owner, isDetached } = stripPod(pod);
  if (isDetached) return { what: `${what}: this pod leaves when that is Ready`, wrong: null };
  if (owner !== null) return { what: `${what}: ${owner}`, wrong: null };
  const controller = pod.metadata.ownerReferences?.find((it) => it.controller === true);
  if (controller === undefined) return { what, wrong: 'no controller makes it again: let a Deployment make it' };
  const name = pod.metadata.labels?.[ROLLOUT] === undefined ? `${controller.kind} ${controller.name}` : 'an Argo Rollout';
  return {
    what,
    wrong: `it is of ${name}, and only pods of a Deployment, a StatefulSet or a DaemonSet are replaced: it keeps its config until it ends`,
  };
}

function labelOf({ metadata }: RawPod, isLabelled: boolean | null): Finding {
  const own = metadata.labels?.[INJECT_LABEL];
  if (own === 'false') return { what: LABELLED, wrong: 'its own is "false": remove it from the pod template' };
  if (own === 'true' || isLabelled === true) return { what: LABELLED, wrong: null };
  if (isLabelled === null)
    return { what: LABELLED, wrong: 'you may not read the labels of its namespace, and the pod has none', unknown: true };
  return {
    what: LABELLED,
    wrong: `neither the pod nor its namespace has it: kubectl label namespace ${metadata.namespace} ${INJECT_LABEL}=true`,
  };
}
