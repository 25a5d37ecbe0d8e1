/**
 * Fills in the fields of our MutatingWebhookConfiguration that the chart leaves out: the CA bundle,
 * and a secret path for each entry. Helm and Argo CD ignore fields that they do not set.
 */

import { randomBytes } from 'node:crypto';
import {
  selectConfiguration,
  WEBHOOK_CONFIGURATIONS,
  type WebhookConfiguration,
} from '../../../lib/access/webhook-entries.ts';
import { type Kube, pathOf } from '../../../lib/kube/client.ts';
import { createQueue } from '../../../lib/kube/queue.ts';
import { reflect } from '../../../lib/kube/reflector.ts';
import type { Trusted } from '../../../lib/pki/certificates.ts';
import type { Log } from '../../../lib/process/process.ts';
import type { Syncer, WebhookKeysOptions } from './ca.ts';

type ConfigurationOptions = Pick<WebhookKeysOptions, 'isLeading' | 'signal'> & {
  readonly kube: Pick<Kube, 'list' | 'watch' | 'patch'>;
  /** The name of the MutatingWebhookConfiguration. */
  readonly name: string;
  /** The PEMs to trust now. Null if another tool writes the bundle, such as cert-manager. */
  readonly trusted: (() => Promise<Pick<Trusted, 'bundle'>>) | null;
  readonly log: Log;
};

/** Keeps the fields filled in, also after others remove them or overwrite the bundle. */
export function keepWebhookConfiguration(options: ConfigurationOptions): Syncer {
  const { kube, name, trusted, isLeading, log, signal } = options;
  const queue = createQueue({
    workers: 1,
    work: async () => {
      const bundle = trusted && (await trusted()).bundle;
      const patch = buildConfigurationPatch(configurations.get(name), bundle);
      if (patch.length === 0 || !isLeading()) return;
      await kube.patch(pathOf(WEBHOOK_CONFIGURATIONS, { name }), patch, 'json');
      log.info({ configuration: name }, 'updated the configuration of the webhook');
    },
    onError: (_name, error) =>
      log.warn(
        { configuration: name, message: String(error) },
        'could not update the configuration of the webhook yet',
      ),
  });
  const sync = () => queue.add(name);
  const configurations = reflect<WebhookConfiguration, WebhookConfiguration>({
    kube,
    ...selectConfiguration(name),
    strip: (configuration) => configuration,
    onChange: sync,
    log,
    signal,
  });
  signal.addEventListener('abort', () => void queue.stop(), { once: true });
  return { sync };
}

type PatchOperation = {
  readonly op: 'add' | 'test';
  readonly path: string;
  readonly value: unknown;
};

/**
 * The JSON Patch that adds the missing paths, and sets `bundle` unless it is null. It is empty if
 * there is nothing to write. It fails after a concurrent write.
 */
export function buildConfigurationPatch(
  configuration: WebhookConfiguration | undefined,
  bundle: string | null,
): readonly PatchOperation[] {
  if (configuration === undefined) return [];
  const { metadata, webhooks = [] } = configuration;
  const caBundle = bundle && Buffer.from(bundle).toString('base64');
  const operations: PatchOperation[] = [];
  for (const [i, { clientConfig }] of webhooks.entries()) {
    const set = (field: string, value: string) =>
      operations.push({ op: 'add', path: `/webhooks/${i}/clientConfig/${field}`, value });
    // A webhook that is called by URL is not ours.
    if (clientConfig.service === undefined) continue;
    if (caBundle !== null && clientConfig.caBundle !== caBundle) set('caBundle', caBundle);
    // Entries do not share a secret: one that fails closed shows its URL in errors.
    if (clientConfig.service.path === undefined)
      set('service/path', `/${randomBytes(16).toString('hex')}`);
  }
  if (operations.length === 0) return [];
  return [
    { op: 'test', path: '/metadata/resourceVersion', value: metadata.resourceVersion },
    ...operations,
  ];
}
