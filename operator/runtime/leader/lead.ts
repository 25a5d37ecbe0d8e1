import { setTimeout as sleep } from 'node:timers/promises';
import type { Ack } from '../../../lib/protocol/protocol.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import { pathOf } from '../../../lib/kube/paths.ts';
import { CA_CONFIG_MAP } from '../../../lib/pki/authority.ts';
import type { LinkPod } from '../../link/authenticate.ts';
import type { Slots } from '../../webhook/slots/slots.ts';
import type { Listener } from '../watches/watch-objects.ts';
import type { Watches } from '../watches/watches.ts';
import { createCaPublisher } from './ca.ts';
import { createLeadership, type Leadership, type LeadershipOptions } from './leadership.ts';

type LeadOptions = Pick<LeadershipOptions, 'kube' | 'namespace' | 'rights' | 'metrics' | 'messages' | 'traces' | 'log'> & {
  /** The operator's own pod, which gets the leader label. With null, no pod is labelled. */
  readonly podName: string | null;
  /** Returns null, or the reason why the write was refused. */
  readonly publishCa: (namespace: string) => Promise<string | null>;
};

type Begin = Pick<LeadershipOptions, 'transitions' | 'watches' | 'link' | 'sources' | 'revisions' | 'election'>;

/** Forwards events to the current Leadership. While another replica leads, events are dropped: a new Leadership starts from the watches. */
type Lead = {
  readonly listener: Listener;
  readonly linkChanged: (address: string) => void;
  readonly acked: (pod: LinkPod, ack: Ack, askedAt: number | undefined) => void;
  /** The bundle of CAs that pods should trust has changed. */
  readonly caChanged: () => void;
  readonly begin: (options: Begin) => void;
  readonly end: () => Promise<void>;
  /** Removes the leader label. Call this after the Lease is released: other replicas check the Lease when our pod changes. */
  readonly resign: () => Promise<void>;
  /** The slots for new pods. Null while another replica leads. */
  readonly slots: () => Slots | null;
};

/** The pause before another try to set the label. */
const LABEL_RETRY_MS = 2_000;
/** The interval for checking that the pod watch shows the label. */
const LABEL_POLL_MS = 20;

export function createLead({ podName, publishCa, ...options }: LeadOptions): Lead {
  const { kube, namespace: own, metrics, log } = options;
  let leadership: Leadership | null = null;
  let watches: Watches | null = null;
  let hasLed = false;
  const ca = createCaPublisher({
    write: publishCa,
    versionOf: (namespace) => watches?.versionOf('ConfigMap', namespace, CA_CONFIG_MAP) ?? null,
    log,
  });

  return {
    listener: {
      policyTouched: (key) => leadership?.touch(key),
      policySelects: (key) => leadership?.reclaim(namespaceIn(key)),
      policyGone: (key, uid) => {
        const [namespace = '', policy = ''] = key.split('/');
        metrics.gone(namespace, policy);
        leadership?.forgetPolicy(key, uid);
        leadership?.reclaim(namespace);
      },
      podGone: (pod) => leadership?.forgetPod(pod),
      podUnclaimed: (pod) => leadership?.forgetPod(pod),
      podDetachedOrHeld: (key) => leadership?.podDetachedOrHeld(key),
      // A freeze of the operator's own namespace is one of the cluster.
      freezeChanged: (namespace) => leadership?.touchAll(namespace === own ? null : namespace),
    },
    linkChanged: (address) => leadership?.linkChanged(address),
    acked: (pod, ack, askedAt) => leadership?.acked(pod, ack, askedAt),
    caChanged: () => {
      ca.forget();
      leadership?.touchAll(null);
    },
    begin: (begun) => {
      log.info({ epoch: begun.transitions }, 'leading');
      metrics.leads(true);
      hasLed = true;
      ({ watches } = begun);
      leadership = createLeadership({ ...options, ...begun, publishCa: ca.publish });
      if (podName !== null) void keepLabelling(leadership, podName);
    },
    end: async () => {
      log.info({}, 'leading no more');
      metrics.leads(false);
      const last = leadership;
      leadership = null;
      await last?.end();
      metrics.forget();
    },
    resign: async () => {
      if (podName === null || !hasLed) return;
      await labelPod(kube, own, podName, null).catch((error: unknown) =>
        log.debug({ message: String(error) }, 'the leader label was not taken off'),
      );
    },
    slots: () => leadership?.slots ?? null,
  };

  /** Retries until the label is set, or the leadership ends. */
  async function keepLabelling(during: Leadership, name: string): Promise<void> {
    while (leadership === during) {
      try {
        const isNew = !isLabelled(name);
        await takeLeaderLabel(kube, own, name);
        if (isNew && options.rights.namespaces === null) await untilLabelled(during, name);
        return;
      } catch (error) {
        log.warn({ message: String(error) }, 'the leader label could not be set: sidecars may not find this pod yet');
        await sleep(LABEL_RETRY_MS);
      }
    }
  }

  /** The pod watch delivers changes in order. So when it shows our label, it has delivered every change by the previous leader. */
  async function untilLabelled(during: Leadership, name: string): Promise<void> {
    while (leadership === during && !isLabelled(name)) await sleep(LABEL_POLL_MS);
    if (leadership === during) during.caughtUp();
  }

  function isLabelled(name: string): boolean {
    return watches?.pods.get(`${own}/${name}`)?.labels[LEADER_LABEL] !== undefined;
  }
}

function namespaceIn(key: string): string {
  return key.slice(0, key.indexOf('/'));
}

/** The Service that sidecars dial selects the pod with this label. */
const LEADER_LABEL = 'fleetreload.dev/leader';
const PODS = { apiVersion: 'v1', plural: 'pods' };

/** Puts the label on our own pod, and takes it off every other one: a leader that was killed could not do that itself. */
async function takeLeaderLabel(kube: Pick<Kube, 'list' | 'patch'>, namespace: string, podName: string): Promise<void> {
  const query = { labelSelector: LEADER_LABEL };
  const takeOthersOff = async () => {
    const { items } = await kube.list<{ metadata: { name: string } }>(pathOf(PODS, { namespace }), { query });
    const others = items.filter(({ metadata }) => metadata.name !== podName);
    await Promise.all(others.map(({ metadata }) => labelPod(kube, namespace, metadata.name, null).catch(ignoreGone)));
  };
  await Promise.all([labelPod(kube, namespace, podName, 'true'), takeOthersOff()]);
}

async function labelPod(kube: Pick<Kube, 'patch'>, namespace: string, name: string, value: 'true' | null): Promise<void> {
  await kube.patch(pathOf(PODS, { namespace, name }), { metadata: { labels: { [LEADER_LABEL]: value } } }, 'merge');
}

/** A pod that is gone has no label. */
function ignoreGone(error: unknown): void {
  if ((error as { status?: number }).status !== 404) throw error;
}
