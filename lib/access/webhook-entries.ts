/**
 * The entries of our MutatingWebhookConfiguration. Each has a random path, which the operator
 * writes. Tenants cannot read the configuration, so a request with such a path comes from the API
 * server. See docs/design/decisions/0024-the-webhook-is-separate.md.
 */

import type { V1MutatingWebhook } from '@kubernetes/client-node';
import type { ApiJson } from '../kube/api-types.ts';
import { type KubeObject, pathOf } from '../kube/client.ts';

export const WEBHOOK_CONFIGURATIONS = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  plural: 'mutatingwebhookconfigurations',
};

/** The fields of a MutatingWebhookConfiguration that are read. */
export type WebhookConfiguration = KubeObject & {
  readonly webhooks?: readonly ApiJson<Pick<V1MutatingWebhook, 'name' | 'clientConfig'>>[];
};

/**
 * The first word of each entry's name:
 * - `inject`, `reinject`: the first and the repeated review of a new pod.
 * - `hold`, `refused-generation`: a controller writes a ReplicaSet or deletes a pod.
 * - `probe`: a dry run tests whether the API server reaches us.
 */
const ENTRIES = ['inject', 'reinject', 'hold', 'refused-generation', 'probe'] as const;
export type WebhookEntry = (typeof ENTRIES)[number];

/** The list that has only this configuration. RBAC allows no other. */
export function selectConfiguration(name: string) {
  return {
    path: pathOf(WEBHOOK_CONFIGURATIONS),
    query: { fieldSelector: `metadata.name=${name}` },
  };
}

/** An entry without a path is left out, because any client could call it. */
export function entriesByPath({
  webhooks = [],
}: WebhookConfiguration): ReadonlyMap<string, WebhookEntry> {
  const entries = new Map<string, WebhookEntry>();
  for (const { name, clientConfig } of webhooks) {
    const entry = ENTRIES.find((it) => name.startsWith(`${it}.`));
    const path = clientConfig.service?.path;
    if (entry !== undefined && path !== undefined) entries.set(path, entry);
  }
  return entries;
}
