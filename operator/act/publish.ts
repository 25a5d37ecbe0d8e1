import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Container } from '../../lib/kube/containers.ts';
import { millis } from '../../crds/duration.ts';
import { targetOf, handleToWire } from '../../crds/handles/handle.ts';
import { accessToWire } from '../../crds/access.ts';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import type { Attempt, Handle, Verify } from '../../lib/protocol/protocol.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Observed } from '../observe/observe.ts';
import type { Plan } from '../plan/situation.ts';
import { enclosedOf, pathOfSource, type RevisionContent, sizeOf } from '../../lib/sources/content.ts';
import { traceparentOf } from '../report/traces/pod-spans.ts';
import type { Context } from '../runtime/context.ts';

/** What is written in one go, in bytes: all of it is kept, some three times over, until the last pod has its part. */
const AT_ONCE_BYTES = 8 * 1024 * 1024;
/** Of an assignment, beside the files in it. */
const ASSIGNMENT_BYTES = 1024;

/** States what every connected pod should run. Saying it again costs nothing. */
export async function publish(
  { policy, pods, addresses, contents, situation }: Observed,
  { assignments, progress }: Pick<Plan, 'assignments' | 'progress'>,
  { link, lead, pods: present, traces }: Pick<Context, 'link' | 'lead' | 'pods' | 'traces'>,
): Promise<void> {
  const { spec } = policy;
  const connected = new Set(situation.pods.filter((pod) => pod.link.kind === 'connected').map(({ uid }) => uid));
  const toSend = assignments.filter(({ uid }) => connected.has(uid));
  const assigned = new Set(toSend.map(({ uid }) => uid));
  // Who is away hears what the reconcile after its return decides, and not what an earlier one did.
  for (const [uid, address] of addresses) if (!assigned.has(uid)) link.withdraw(address);
  const policyHandle = handleOf(spec);
  const handleFor = (pod: Pod, attempt: Attempt) =>
    traces === null || spec.handle.http === undefined
      ? policyHandle
      : withHeader(
          policyHandle,
          'traceparent',
          traceparentOf({ uid: policy.metadata.uid, pods: pods.size, waves: progress.waves, pod }, attempt),
        );
  const timeoutMs = millis(spec.handle.timeout);
  const named = sourcesOf(spec.sources).map(pathOfSource);
  // A source that was taken out of the policy is part of the stable revision still.
  const sourcesIn = (content: RevisionContent) => [...new Set([...named, ...content.sources.map(pathOfSource)])];
  // Who goes back to stable has its files on the disk.
  const enclosedIn = (content: RevisionContent) => (content.name === progress.candidate ? (enclosedOf(content) ?? undefined) : undefined);
  // Once for all its pods: there are thousands, in every reconcile.
  const known = new Map(contents.map((content) => [content.name, { content, sources: sourcesIn(content), enclosed: enclosedIn(content) }]));
  let written = 0;
  for (const { uid, revision, attempt } of toSend) {
    if (written > AT_ONCE_BYTES) {
      await nextTurn();
      if (!lead.isLeading()) return;
      written = 0;
    }
    const payload = known.get(revision);
    const pod = pods.get(uid);
    const address = addresses.get(uid);
    if (
      payload === undefined ||
      pod === undefined ||
      address === undefined ||
      !isUnchanged(pod, present.get(`${pod.namespace}/${pod.name}`))
    )
      continue;
    const { content, sources, enclosed } = payload;
    const { containerId, appRuns } = appOf(pod, spec);
    const handle = handleFor(pod, attempt);
    written += ASSIGNMENT_BYTES + (enclosed === undefined ? 0 : sizeOf(content));
    link.assign(
      address,
      { revision, content: content.content, attempt, sources, files: content.files, enclosed, handle, timeoutMs, containerId, appRuns },
      content.bytes,
    );
  }
}

/** Since the reconcile looked, it may have gone, or have been taken out of the policy: then it must not be told anything any more. */
function isUnchanged({ uid, labels }: Pod, now: Pod | undefined): boolean {
  return now?.uid === uid && (now.labels === labels || isDeepStrictEqual(now.labels, labels));
}

/** The container that the handle is for; without a name, any of the app's. */
export function appOf(
  { containers, nativeSidecars = [] }: Pod,
  { handle }: ReloadPolicySpec,
): { readonly containerId: string | null; readonly appRuns: boolean } {
  const name = targetOf(handle)?.container;
  if (name === undefined) return { containerId: null, appRuns: containers.some(({ id }) => id !== null) };
  const isMatch = (container: Container) => container.name === name;
  const found = containers.find(isMatch) ?? nativeSidecars.find(isMatch);
  // A name that no container has is a mistake in the policy, and not an app that will start on these files.
  return { containerId: found?.id ?? null, appRuns: found === undefined || found.id !== null };
}

/** What a sidecar is told of the policy's handle. */
export function handleOf({ handle, sources }: ReloadPolicySpec): Handle {
  return { ...handleToWire(handle), verify: verifyFrame(handle.verify, sources) };
}

/** A header that the policy has itself stays as it is. */
function withHeader(handle: Handle, name: string, value: string | null): Handle {
  const headers = (handle['headers'] ?? []) as readonly { readonly name: string; readonly value: string }[];
  if (value === null || headers.some((header) => header.name.toLowerCase() === name)) return handle;
  return { ...handle, headers: [...headers, { name, value }] };
}

function verifyFrame(verify: ReloadPolicySpec['handle']['verify'], sources: ReloadPolicySpec['sources']): Verify | null {
  if (verify?.workers) return { kind: 'workers' };
  if (!verify?.http) return null;
  const { port, path, jsonPath, equals } = verify.http;
  const source = sourcesOf(sources).find(({ name }) => name === equals?.source);
  return {
    kind: 'http',
    port,
    path,
    jsonPath: jsonPath ?? null,
    equals:
      equals === undefined ? null : source && equals.key !== undefined ? { source: pathOfSource(source), key: equals.key } : 'Revision',
    access: accessToWire(verify.http),
  };
}
