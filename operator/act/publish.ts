/**
 * Sends each pod's sidecar its assignment: the revision to run, and the handle that says how to
 * reload the app.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { accessToWire } from '../../crds/access.ts';
import { millis } from '../../crds/duration.ts';
import { checkOf, handleToWire, targetContainer } from '../../crds/handles/handle.ts';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import type { Plan } from '../../lib/model/situation.ts';
import { findVerifiedSource } from '../../lib/policy/planned-policy.ts';
import {
  type Assign,
  type Handle,
  isRollback,
  OPEN_REQUEST_MS,
  type Verify,
  WITH_CHECK,
} from '../../lib/protocol/protocol.ts';
import { MAX_READ_WATCH_MS, MIN_READ_WATCH_MS } from '../../lib/protocol/reads.ts';
import {
  enclosedOf,
  pathOfSource,
  type RevisionContent,
  sizeOf,
} from '../../lib/sources/content.ts';
import { isObject } from '../../lib/text/json.ts';
import type { Container } from '../../lib/workloads/containers.ts';
import { digestCommand } from '../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { Observed } from '../observe/observe.ts';
import { isYetToBeReady } from '../plan/pods/index.ts';
import type { ActContext } from './act-context.ts';

/**
 * Publishing yields to the event loop after this many bytes. Until it yields, the written bytes
 * stay in memory about three times over.
 */
const MAX_BYTES_BEFORE_YIELD = 1024 * 1024;
/** The approximate size of an assignment without its files. */
const ASSIGNMENT_BYTES = 1024;

/** Sends every connected pod its assignment. Repeating an assignment has no effect. */
export async function publish(
  { policy, pods, addresses, contents, situation }: Observed,
  { assignments, progress }: Pick<Plan, 'assignments' | 'progress'>,
  { link, lead, podOf }: Pick<ActContext, 'link' | 'lead' | 'podOf'>,
): Promise<void> {
  const { spec } = policy;
  // A disconnected pod must not get an old assignment when it returns. The next reconcile decides
  // its revision.
  const disconnected = uidsOf(situation.pods.filter((pod) => pod.link.kind !== 'connected'));
  const toSend = assignments.filter(({ uid }) => addresses.has(uid) && !disconnected.has(uid));
  // A pod has at most one assignment, so equal counts mean that no sidecar is left over.
  if (toSend.length < addresses.size) {
    const assigned = uidsOf(toSend);
    for (const [uid, address] of addresses) if (!assigned.has(uid)) link.withdraw(address);
  }
  const handleFor = createHandleChooser(spec, progress.stable);
  const container = targetContainer(spec.handle);
  const timeLimits = findTimeLimits(spec);
  const policySources = sourcesOf(spec.sources).map(pathOfSource);
  // A source that was removed from the policy is still part of the stable revision.
  const sourcesIn = (content: RevisionContent) => [
    ...new Set([...policySources, ...content.sources.map(pathOfSource)]),
  ];
  // Small files travel inside the assignment, but only the candidate's. A pod that goes back to
  // stable has those files on its disk.
  const enclosedIn = (content: RevisionContent) =>
    content.name === progress.candidate ? (enclosedOf(content) ?? undefined) : undefined;
  // This is computed once for each revision, because there may be thousands of pods.
  const payloads = new Map(
    contents.map((content) => [
      content.name,
      { content, sources: sourcesIn(content), enclosed: enclosedIn(content) },
    ]),
  );
  const probesOf = createProbeReader(handleOf(spec));
  const neverReady = uidsOf(situation.pods.filter(isYetToBeReady));
  let bytesWritten = 0;
  let last: Omit<Assign, 'type' | 'epoch'> | undefined;
  for (const { uid, revision, attempt, isGoingBack } of toSend) {
    if (bytesWritten > MAX_BYTES_BEFORE_YIELD) {
      await nextTurn();
      if (!lead.isLeading()) return;
      bytesWritten = 0;
    }
    const payload = payloads.get(revision);
    const pod = pods.get(uid);
    const address = addresses.get(uid);
    if (payload === undefined || pod === undefined || address === undefined) continue;
    if (!isUnchanged(pod, podOf(uid))) continue;
    const { content, sources, enclosed } = payload;
    bytesWritten += ASSIGNMENT_BYTES + (enclosed === undefined ? 0 : sizeOf(content));
    const app = {
      handle: handleFor(pod, { revision, attempt, isGoingBack }),
      ...appOf(pod, container),
      isYetToBeReady: neverReady.has(uid) || undefined,
      isGoingBack,
      probes: probesOf(pod),
    };
    // The link keeps each assignment, so pods with equal ones share the object.
    if (last?.revision !== revision || last.attempt !== attempt || !isSameApp(last, app))
      last = {
        revision,
        content: content.content,
        attempt,
        sources,
        files: content.files,
        enclosed,
        ...timeLimits,
        ...app,
      };
    link.assign(address, last, content.bytes);
  }
}

function findTimeLimits({ handle, waves }: ReloadPolicySpec) {
  const timeoutMs = millis(handle.timeout);
  const mayPoll = handle.fileWatch !== undefined && handle.verify?.http !== undefined;
  const mayAnswerLate = (handle.http !== undefined || mayPoll) && timeoutMs < OPEN_REQUEST_MS;
  // The first wave waits for a read for at most its bake.
  const awaitsReadsMs = Math.max(millis(waves[0]?.bake ?? '0s'), timeoutMs, MIN_READ_WATCH_MS);
  return {
    timeoutMs,
    watchReadsMs: Math.min(Math.ceil(awaitsReadsMs), MAX_READ_WATCH_MS),
    ...(mayAnswerLate && { openRequestMs: OPEN_REQUEST_MS }),
  };
}

type AppFields = Pick<
  Assign,
  'handle' | 'containerId' | 'appRuns' | 'isYetToBeReady' | 'isGoingBack' | 'probes'
>;

function isSameApp(a: AppFields, b: AppFields): boolean {
  return (
    a.handle === b.handle &&
    a.containerId === b.containerId &&
    a.appRuns === b.appRuns &&
    a.isYetToBeReady === b.isYetToBeReady &&
    a.isGoingBack === b.isGoingBack &&
    a.probes === b.probes
  );
}

/**
 * A rollback is not checked. A pod that is older than the check refuses edits, but it must still be
 * able to reach stable.
 */
function createHandleChooser(spec: ReloadPolicySpec, stable: string | null) {
  const handle = handleOf(spec);
  const { check } = handle;
  if (check === undefined) return () => handle;
  const unchecked = handleOf({ ...spec, handle: { ...spec.handle, check: undefined } });
  return (pod: Pod, assign: Pick<Assign, 'revision' | 'attempt' | 'isGoingBack'>): Handle => {
    const lacksCheck = !pod.commands?.includes(check.digest);
    const skipsCheck = isRollback(assign) || (lacksCheck && assign.revision === stable);
    return skipsCheck ? unchecked : handle;
  };
}

/**
 * Pods with equal readiness probes get the same list. The sidecar needs none if `verify` confirms
 * each reload. One that compares a key confirms only the edits of that key.
 */
function createProbeReader({ verify }: Handle): (pod: Pod) => Assign['probes'] {
  const comparesKey = verify?.kind === 'http' && isObject(verify.equals);
  const needsProbes = verify === null || comparesKey;
  const parsed = new Map<string, Assign['probes']>();
  return ({ probeRequests: json }) => {
    if (json === undefined || !needsProbes) return undefined;
    if (!parsed.has(json)) parsed.set(json, JSON.parse(json));
    return parsed.get(json);
  };
}

function uidsOf(pods: readonly { readonly uid: string }[]): ReadonlySet<string> {
  return new Set(pods.map(({ uid }) => uid));
}

/**
 * The pod still exists and has the same labels. A pod that has left the policy since it was
 * observed must get no assignment.
 */
function isUnchanged({ uid, labels }: Pod, current: Pod | undefined): boolean {
  return (
    current?.uid === uid && (current.labels === labels || isDeepStrictEqual(current.labels, labels))
  );
}

/**
 * Finds the container that the handle names. Without a name, `appRuns` is true if any app container
 * runs.
 */
export function appOf(
  { containers, nativeSidecars = [] }: Pod,
  name: string | undefined,
): Pick<Assign, 'containerId' | 'appRuns'> {
  if (name === undefined)
    return { containerId: null, appRuns: containers.some(({ id }) => id !== null) };
  const isMatch = (container: Container) => container.name === name;
  const found = containers.find(isMatch) ?? nativeSidecars.find(isMatch);
  // An unknown container name is a mistake in the policy. It must not look like an app that has yet
  // to start.
  return { containerId: found?.id ?? null, appRuns: found === undefined || found.id !== null };
}

/** Converts the policy's handle to the form that the sidecar receives. */
export function handleOf(spec: ReloadPolicySpec): Handle {
  const { handle } = spec;
  const wire = { ...handleToWire(handle), verify: verifyToWire(spec) };
  const command = checkOf(handle);
  if (command === null) return wire;
  const check = { container: command.container, digest: digestCommand(command) };
  return { ...wire, kind: `${wire.kind}${WITH_CHECK}`, check };
}

/** A sidecar cannot read the app's log, so the operator checks `verify.log`. */
function verifyToWire(spec: ReloadPolicySpec): Verify | null {
  const { verify } = spec.handle;
  if (verify?.workers) return { kind: 'workers' };
  if (!verify?.http) return null;
  const { port, path, jsonPath, equals } = verify.http;
  const source = findVerifiedSource(spec);
  const expected =
    source && equals?.key !== undefined
      ? { source: pathOfSource(source), key: equals.key }
      : 'Revision';
  const access = accessToWire(verify.http);
  return {
    kind: 'http',
    port,
    path,
    jsonPath: jsonPath ?? null,
    equals: equals === undefined ? null : expected,
    access,
  };
}
