/** The leader polls whether the webhook has a Ready pod, and whether the API server reaches it. */

import { probeWebhook } from '../../../lib/access/webhook-probe.ts';
import { findTrueCondition, type Kube, PODS, pathOf } from '../../../lib/kube/client.ts';
import { createQueue, type Time } from '../../../lib/kube/queue.ts';
import type { Log } from '../../../lib/process/process.ts';
import type { RawPod } from '../../../lib/workloads/pods.ts';
import type { WebhookState } from '../../observe/installation/observe-webhook.ts';

type WebhookHealthOptions = {
  readonly kube: Pick<Kube, 'list' | 'create'>;
  /** The operator's own namespace. */
  readonly namespace: string;
  readonly port: number;
  readonly onChange: (state: WebhookState) => void;
  readonly log: Pick<Log, 'warn' | 'info'>;
  readonly time?: Time;
};

type PollResult = { readonly state: WebhookState; readonly message?: string };

const POLL_MS = 10_000;
/** While no pod is Ready, as in an install, the first Ready one should count soon. */
const POLL_WHILE_DOWN_MS = 2_000;
const WEBHOOK_PODS = { labelSelector: 'app.kubernetes.io/name=fleet-reload-webhook' };

/**
 * A state counts after this many polls in a row. An upgrade may leave no pod Ready for a moment,
 * and the Service and the CA bundle may lag behind a new pod.
 */
const POLLS_NEEDED = { reached: 1, down: 2, blocked: 3, unknown: 3 };

export function createWebhookHealth(options: WebhookHealthOptions) {
  const { kube, namespace, port, onChange, log, time } = options;
  const stopping = new AbortController();
  let state: WebhookState | null = null;
  let lastSeen: WebhookState | null = null;
  let pollsInRow = 0;
  /** Concurrent reconciles share one probe. */
  let probe: Promise<boolean> | null = null;
  const queue = createQueue({
    workers: 1,
    time,
    work: async (key) => {
      const result = await pollWebhook(options, stopping.signal);
      if (stopping.signal.aborted) return;
      record(result);
      const staysDown = state === 'down' && result.state === 'down';
      queue.addAfter(key, staysDown ? POLL_WHILE_DOWN_MS : POLL_MS);
    },
    onError: (_, error) =>
      log.warn(
        { namespace, message: String(error) },
        'the pods of the webhook could not be listed: trying again',
      ),
  });
  queue.add('webhook');
  return {
    port,
    state: () => state,
    isAnswering: (): Promise<boolean> => {
      probe ??= probeWebhook(kube, namespace, stopping.signal)
        .catch(() => true)
        .finally(() => (probe = null));
      return probe;
    },
    stop: () => {
      stopping.abort();
      return queue.stop();
    },
  };

  function record(result: PollResult): void {
    pollsInRow = result.state === lastSeen ? pollsInRow + 1 : 1;
    lastSeen = result.state;
    if (result.state === state || pollsInRow < POLLS_NEEDED[result.state]) return;
    ({ state } = result);
    log.info({ ...result, port }, 'the state of the webhook has changed');
    onChange(state);
  }
}

async function pollWebhook(
  { kube, namespace }: WebhookHealthOptions,
  signal: AbortSignal,
): Promise<PollResult> {
  const { items } = await kube.list<RawPod>(pathOf(PODS, { namespace }), { query: WEBHOOK_PODS });
  const hasReadyPod = items.some(({ status }) => findTrueCondition('Ready', status?.conditions));
  if (!hasReadyPod) return { state: 'down' };
  try {
    return { state: (await probeWebhook(kube, namespace, signal)) ? 'reached' : 'blocked' };
  } catch (error) {
    return { state: 'unknown', message: String(error) };
  }
}
