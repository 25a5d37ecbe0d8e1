/**
 * Connects the parts that every replica runs (watches, the sidecars' port) to the Leadership, which
 * exists only while this replica leads. It also labels the leader's pod, so that the Service routes
 * sidecars to that pod.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type KubeObject, PODS, pathIn, pathOf } from '../../../lib/kube/client.ts';
import { nullIf } from '../../../lib/kube/errors.ts';
import type { Ack } from '../../../lib/protocol/protocol.ts';
import { CA_CONFIG_MAP } from '../../../lib/workloads/pod-marks.ts';
import type { LinkPod } from '../../link/token-review.ts';
import type { Listener } from '../watches/watch-tools.ts';
import type { Watches } from '../watches/watches.ts';
import { createCaPublisher } from './ca.ts';
import type { LeadershipOptions } from './leader-context.ts';
import { createLeadership, type Leadership } from './leadership.ts';

type LeadOptions = Omit<LeadershipOptions, keyof BeginOptions> & {
  /** The operator's own pod, which gets the leader label. With null, no pod is labelled. */
  readonly podName: string | null;
};

type BeginOptions = Pick<
  LeadershipOptions,
  'transitions' | 'watches' | 'link' | 'sources' | 'revisions' | 'election' | 'webhookToken'
>;

/** The Service that sidecars dial selects the pod with this label. */
const LEADER_LABEL = 'fleetreload.dev/leader';
/** The pause before another try to set the label. */
const LABEL_RETRY_MS = 2_000;
/** The interval for checking that the pod watch shows the label. */
const LABEL_POLL_MS = 20;

/**
 * Forwards events to the current Leadership. While another replica leads, events are dropped: a new
 * Leadership starts from the watches.
 */
export function createLead({ podName, publishCa, ...options }: LeadOptions) {
  const { kube, namespace: operatorNamespace, metrics, log } = options;
  let leadership: Leadership | null = null;
  /** Null until this replica leads for the first time. */
  let watches: Watches | null = null;
  const caPublisher = createCaPublisher({
    write: publishCa,
    versionOf: (namespace) => watches?.versionOf('ConfigMap', namespace, CA_CONFIG_MAP) ?? null,
    log,
  });

  return {
    listener: {
      policyTouched: (key) => leadership?.policyTouched(key),
      policySelects: (key) => leadership?.policySelects(key),
      policyGone: (key, uid) => {
        // A former leader still has the policy's counters.
        const [namespace = '', policy = ''] = key.split('/');
        metrics.gone(namespace, policy);
        leadership?.policyGone(key, uid);
      },
      protectionChanged: (namespace) => leadership?.protectionChanged(namespace),
      copiesChanged: (namespace) => leadership?.copiesChanged(namespace),
      rightsChanged: (namespace) => leadership?.rightsChanged(namespace),
      podGone: (pod) => leadership?.podGone(pod),
      podDetached: (key) => leadership?.podDetached(key),
      freezeChanged: (namespace) => leadership?.freezeChanged(namespace),
    } satisfies Listener,
    linkChanged: (address: string) => leadership?.linkChanged(address),
    acked: (pod: LinkPod, ack: Ack) => leadership?.acked(pod, ack),
    /** The bundle of CAs that pods should trust has changed. */
    caChanged: () => {
      caPublisher.forget();
      leadership?.enqueueAll(null);
    },
    begin: (beginOptions: BeginOptions) => {
      log.info({ epoch: beginOptions.transitions }, 'leading');
      metrics.leads(true);
      ({ watches } = beginOptions);
      leadership = createLeadership({
        ...options,
        ...beginOptions,
        publishCa: caPublisher.publish,
      });
      if (podName !== null) void keepLabelling(leadership, podName);
    },
    end: async () => {
      log.info({}, 'stopped leading');
      metrics.leads(false);
      const endedLeadership = leadership;
      leadership = null;
      await endedLeadership?.end();
      metrics.forget();
    },
    /**
     * Removes the leader label. Call this after the Lease is released: other replicas check the
     * Lease when our pod changes.
     */
    resign: async () => {
      if (podName === null || watches === null) return;
      await labelPod(podName, null).catch((error: unknown) =>
        log.debug({ message: String(error) }, 'the leader label could not be removed'),
      );
    },
    /** The slots for new pods. Null while another replica leads. */
    slots: () => leadership?.slots ?? null,
    deferMs: (namespace: string, workload: string) => leadership?.deferMs(namespace, workload) ?? 0,
  };

  /** Retries until the label is set, or the leadership ends. */
  async function keepLabelling(ownLeadership: Leadership, name: string): Promise<void> {
    while (leadership === ownLeadership) {
      try {
        const wasUnlabelled = !hasLeaderLabel(name);
        await takeLeaderLabel(name);
        // The pod watch surely includes our own pod only if it covers all namespaces. A label that
        // was there before proves nothing.
        if (wasUnlabelled && options.rights.namespaces === null)
          await waitUntilWatchShowsLabel(ownLeadership, name);
        return;
      } catch (error) {
        log.warn(
          { message: String(error) },
          'the leader label could not be set: sidecars may not find this pod yet',
        );
        await sleep(LABEL_RETRY_MS);
      }
    }
  }

  /**
   * The pod watch delivers changes in order. So when it shows our label, it has delivered every
   * change by the previous leader.
   */
  async function waitUntilWatchShowsLabel(ownLeadership: Leadership, name: string): Promise<void> {
    while (leadership === ownLeadership && !hasLeaderLabel(name)) await sleep(LABEL_POLL_MS);
    if (leadership === ownLeadership) ownLeadership.caughtUp();
  }

  function hasLeaderLabel(name: string): boolean {
    return watches?.pods.get(`${operatorNamespace}/${name}`)?.labels[LEADER_LABEL] !== undefined;
  }

  /**
   * Puts the label on our own pod, and takes it off every other one: a leader that was killed could
   * not do that itself.
   */
  async function takeLeaderLabel(ownName: string): Promise<void> {
    const query = { labelSelector: LEADER_LABEL };
    const unlabelOtherPods = async () => {
      const { items } = await kube.list<KubeObject>(pathIn(PODS, operatorNamespace), { query });
      const others = items.map(({ metadata }) => metadata.name).filter((it) => it !== ownName);
      await Promise.all(others.map((name) => labelPod(name, null).catch(nullIf('NotFound'))));
    };
    await Promise.all([labelPod(ownName, 'true'), unlabelOtherPods()]);
  }

  async function labelPod(name: string, value: 'true' | null): Promise<void> {
    const path = pathOf(PODS, { namespace: operatorNamespace, name });
    await kube.patch(path, { metadata: { labels: { [LEADER_LABEL]: value } } }, 'merge');
  }
}
