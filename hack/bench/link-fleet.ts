import type { Kube } from '../../lib/kube/client.ts';
import { each, type MadeUpPod, makeNamespace, makePod, tokenOf } from './made-up-pods.ts';
import type { Dial } from './sidecar.ts';
import { type Crowd, createCrowd } from './sidecar-crowd.ts';

/** Many made-up pods on the real API server, and a session for each over TLS with the pod-bound token that its kubelet would mount. */
export type LinkFleet = Pick<Crowd, 'count' | 'beginAnew' | 'close'> & {
  /** Makes pods up to so many; their sidecars are not there yet. */
  readonly grow: (pods: number) => Promise<void>;
  /** Dials until so many are connected. */
  readonly connect: (pods: number, link: string) => Promise<void>;
};

const LABELS = { app: 'web' };

export async function createLinkFleet(kube: Kube, namespace: string): Promise<LinkFleet> {
  await makeNamespace(kube, namespace);
  const pods: MadeUpPod[] = [];
  const crowd = createCrowd();
  let dialled = 0;

  return {
    grow: async (targetPods) => {
      const names = Array.from({ length: targetPods - pods.length }, (_, i) => `web-${pods.length + i}`);
      pods.push(...(await each(names, (name) => makePod(kube, namespace, name, LABELS))));
    },
    connect: async (targetPods, link) => {
      const path = `/api/v1/namespaces/${namespace}/configmaps/fleetreload-ca`;
      const ca = (await kube.get<{ readonly data: Readonly<Record<string, string>> }>(path))?.data['ca.crt'] ?? '';
      const dials = await each(pods.slice(dialled, targetPods), async (pod): Promise<Dial> => {
        return { operator: link, token: await tokenOf(kube, pod), ca };
      });
      dialled = targetPods;
      await crowd.connect(dials);
    },
    count: crowd.count,
    beginAnew: crowd.beginAnew,
    close: crowd.close,
  };
}
