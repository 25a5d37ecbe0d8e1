import type { Kube } from '../../../lib/kube/client.ts';
import { pathOf } from '../../../lib/kube/paths.ts';
import { createQueue, type Time } from '../../../lib/kube/queue.ts';
import type { Log } from '../../../lib/process/process.ts';

type Pod = { readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] } };

type Options = {
  readonly kube: Pick<Kube, 'list'>;
  /** The operator's own. */
  readonly namespace: string;
  readonly onTurn: () => void;
  readonly log: Pick<Log, 'warn' | 'info'>;
  readonly time?: Time;
};

export type WebhookPods = {
  /** No pod of the webhook is Ready: new pods come without a sidecar or a pin, and read the live objects. */
  readonly areAway: () => boolean;
  readonly stop: () => Promise<void>;
};

const EVERY_MS = 10_000;
const LABELS = { labelSelector: 'app.kubernetes.io/name=fleet-reload-webhook' };

/** Looks after the webhook's own pods. They count as away at the second look: an upgrade may leave none for a moment. */
export function createWebhookPods({ kube, namespace, onTurn, log, time }: Options): WebhookPods {
  let looksWithout = 0;
  const areAway = () => looksWithout >= 2;
  const queue = createQueue({
    workers: 1,
    ...(time !== undefined && { time }),
    work: async (key) => {
      const before = areAway();
      const { items } = await kube.list<Pod>(pathOf({ apiVersion: 'v1', plural: 'pods' }, { namespace }), { query: LABELS });
      looksWithout = items.some(isReady) ? 0 : looksWithout + 1;
      queue.addAfter(key, EVERY_MS);
      if (areAway() === before) return;
      log.info({ namespace }, areAway() ? 'no pod of the webhook is Ready: new pods read the live objects' : 'the webhook is back');
      onTurn();
    },
    onError: (_, error) => log.warn({ namespace, message: String(error) }, 'whether the webhook is there is not known: looking again'),
  });
  queue.add('webhook');
  return { areAway, stop: queue.stop };
}

function isReady({ status }: Pod): boolean {
  return status?.conditions?.some((it) => it.type === 'Ready' && it.status === 'True') ?? false;
}
