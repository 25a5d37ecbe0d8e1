/**
 * The steps of `make suite NAME=twin` that affect the whole cluster: scaling the operator or the
 * webhook, and upgrading or uninstalling the chart.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Kube } from '../../../../lib/kube/client.ts';
import { applyOperator, CHART, helm, SYSTEM, USUAL_LEASE } from '../../../support/operator.ts';
import { until } from '../../../support/until.ts';
import type { OutageVerb } from '../story/story.ts';
import { isReady, type RawPod } from './objects.ts';

export async function causeOutage(
  kube: Kube,
  verb: OutageVerb,
  argument: string,
): Promise<unknown> {
  switch (verb) {
    case 'operator':
      return await scaleDeployment(kube, 'fleet-reload', Number(argument));
    case 'webhook':
      return await scaleDeployment(kube, 'fleet-reload-webhook', Number(argument));
    case 'upgrade':
      return await helm(
        'upgrade',
        CHART,
        '--reuse-values',
        '--set-string',
        `podAnnotations.at=${Date.now()}`,
      );
    case 'uninstall':
      return await helm('uninstall');
    case 'meet':
      // This step only makes the stories wait for each other: see ../barrier.ts.
      return null;
  }
}

export function restoreInstall(): Promise<void> {
  return applyOperator(USUAL_LEASE);
}

/** Scales one of our Deployments, and waits until it has exactly that many pods, all Ready. */
async function scaleDeployment(kube: Kube, name: string, replicas: number): Promise<void> {
  const path = `/apis/apps/v1/namespaces/${SYSTEM}/deployments/${name}/scale`;
  await kube.patch(path, { spec: { replicas } }, 'merge');
  const query = { labelSelector: `app.kubernetes.io/name=${name}` };
  const isScaled = async () => {
    await sleep(500);
    const { items } = await kube.list<RawPod>(`/api/v1/namespaces/${SYSTEM}/pods`, { query });
    return items.length === replicas && items.every(isReady);
  };
  await until(`${name} has ${replicas} pods`, isScaled, 180_000);
}
