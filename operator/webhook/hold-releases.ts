/**
 * A release is a new pod template of a Deployment. With `releases: Canary`, its first pod starts alone.
 * The other pods wait at a scheduling gate until the leader finds that pod healthy. They must not wait for long while there is no leader.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { HELD_LABEL, TEMPLATE_HASH, WAVE_GATE } from '../../lib/kube/pod-marks.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import { templateOf } from '../../lib/kube/workloads.ts';
import type { Clock, Log } from '../../lib/process/process.ts';
import { identify, provesReleases, provingPolicy } from '../../lib/inject/claim.ts';
import type { PodManifest } from '../../lib/inject/pod-spec.ts';
import type { AskHold } from './slots/ask-slot.ts';

/**
 * Returns a function that asks the leader whether a new pod must wait for the first pod of its release.
 * If the leader does not answer, the policy's status decides. After two minutes without a leader, only pods of a failed release wait.
 */
export function createHolding(
  askHold: AskHold,
  nobodyLeads: () => boolean,
): (pod: PodManifest, policies: readonly ReloadPolicy[], isHurried?: boolean) => Promise<boolean> {
  return async ({ metadata = {}, spec }, policies, isHurried = false) => {
    const policy = provingPolicy(identify(metadata), policies);
    const template = templateOf(metadata);
    // The API server refuses a pod that has both a node and a scheduling gate.
    if (policy === null || template === null || spec.nodeName !== undefined || !isOfDeployment(metadata)) return false;
    const answer = await askHold({ policy: policy.metadata.uid, template, ...(isHurried && { isHurried }) });
    if (answer !== 'away') return answer;
    return unpassedReleases(policy).some((release) => release.template === template && (release.state === 'Failed' || !nobodyLeads()));
  };
}

/** Adds our scheduling gate, and the label by which waiting pods are found. */
export function heldPod(pod: PodManifest): PodManifest {
  const { metadata, spec } = pod;
  const otherGates = (spec.schedulingGates ?? []).filter(({ name }) => name !== WAVE_GATE);
  return {
    ...pod,
    metadata: { ...metadata, labels: { ...metadata?.labels, [HELD_LABEL]: 'true' } },
    spec: { ...spec, schedulingGates: [...otherGates, { name: WAVE_GATE }] },
  };
}

function isOfDeployment({ ownerReferences = [] }: NonNullable<PodManifest['metadata']>): boolean {
  return ownerReferences.some(({ kind, controller }) => kind === 'ReplicaSet' && controller === true);
}

/** The releases whose first pod has not passed: it is still tested, or has failed. */
function unpassedReleases({ status }: ReloadPolicy) {
  return (status?.releases ?? []).filter(({ state }) => state !== 'Passed');
}

type FreeingOptions = {
  readonly askHold: AskHold;
  readonly policies: () => readonly ReloadPolicy[];
  readonly kube: Pick<Kube, 'remove'>;
  readonly clock: Pick<Clock, 'now' | 'after'>;
  readonly log: Pick<Log, 'info' | 'warn'>;
};

const FREE_FAILED_MESSAGE = 'pods that wait for a release could not be freed yet';
const POLL_MS = 10_000;
/** A normal leader change takes much less time. */
const LEADERLESS_MS = 120_000;

/**
 * Deletes the waiting pods after two minutes without a leader. No node runs them yet, and their ReplicaSet creates pods that do not wait.
 * The deletion is by label, so the webhook needs no right to read pods. Pods of a failed release keep waiting.
 */
export function freeWhileNobodyLeads({ askHold, policies, kube, clock, log }: FreeingOptions): {
  readonly nobodyLeads: () => boolean;
  readonly stop: () => void;
} {
  /** Namespaces are remembered, because a policy may be deleted while its pods still wait. */
  const namespaces = new Set<string>();
  let leaderlessSince: number | null = null;
  let isStopped = false;
  let cancel = clock.after(POLL_MS, poll);
  const nobodyLeads = () => leaderlessSince !== null && clock.now() >= leaderlessSince + LEADERLESS_MS;
  return {
    nobodyLeads,
    stop: () => {
      isStopped = true;
      cancel();
    },
  };

  function poll(): void {
    void pollOnce()
      .catch((error: unknown) => log.warn({ message: String(error) }, FREE_FAILED_MESSAGE))
      .then(() => {
        if (!isStopped) cancel = clock.after(POLL_MS, poll);
      });
  }

  async function pollOnce(): Promise<void> {
    const canaryPolicies = policies().filter(provesReleases);
    for (const { metadata } of canaryPolicies) namespaces.add(metadata.namespace);
    if (namespaces.size === 0) return;
    // A question without a template only tests whether a leader answers.
    const hasLeader = (await askHold({ policy: '', template: null })) !== 'away';
    leaderlessSince = hasLeader ? null : (leaderlessSince ?? clock.now());
    if (!nobodyLeads()) return;
    for (const namespace of namespaces) {
      const failedReleases = canaryPolicies
        .filter(({ metadata }) => metadata.namespace === namespace)
        .flatMap(unpassedReleases)
        .filter(({ state }) => state === 'Failed');
      // The ReplicaSet `web-5d9c7b` of `Deployment web` has the template hash `5d9c7b`.
      const failedHashes = failedReleases.map(({ owner, template }) => template.slice(owner.replace('Deployment ', '').length + 1));
      const labelSelector = [HELD_LABEL, ...(failedHashes.length > 0 ? [`${TEMPLATE_HASH} notin (${failedHashes.join(',')})`] : [])].join(
        ',',
      );
      // A refusal in one namespace does not stop the others.
      await kube.remove(pathOf({ apiVersion: 'v1', plural: 'pods' }, { namespace }), {}, { query: { labelSelector } }).then(
        () => log.info({ namespace }, 'the operator has no leader: new pods no longer wait for the first pod of their release'),
        (error: unknown) => log.warn({ namespace, message: String(error) }, FREE_FAILED_MESSAGE),
      );
    }
  }
}
