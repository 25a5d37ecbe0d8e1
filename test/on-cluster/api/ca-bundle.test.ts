/**
 * Tests how our CA is kept in a webhook configuration that others may also write. The webhook's
 * selector matches no pod, so it is never called.
 */

import { randomBytes } from 'node:crypto';
import { after, afterEach, before, test } from 'node:test';
import { connect, type Kube } from '../../../lib/kube/client.ts';
import { makeAuthority } from '../../../lib/pki/certificates.ts';
import { keepWebhookConfiguration } from '../../../operator/runtime/leader/webhook-configuration.ts';
import { stays } from '../../support/stays.ts';
import { HANG_MS, until } from '../../support/until.ts';

type Configuration = {
  readonly webhooks: readonly { readonly clientConfig: { readonly caBundle?: string } }[];
};

const CONFIGURATIONS = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
const name = `ca-bundle-${randomBytes(4).toString('hex')}`;
const path = `${CONFIGURATIONS}/${name}`;
const [first, second, theirs] = await Promise.all(
  Array.from({ length: 3 }, async () => (await makeAuthority(Date.now())).cert),
);
let kube: Kube;
before(async () => {
  kube = await connect({ version: 'test', timeoutMs: HANG_MS });
});
after(() => kube.close());
afterEach(() => kube.remove(path));

test('our CA is written when the configuration is created, overwritten or recreated', async (t) => {
  aKeeper(t, { bundle: first });
  await createConfiguration();
  await until('it is ours', hasBundle(first));
  await writeBundle(theirs);
  await until('it is ours again', hasBundle(first));
  await kube.remove(path);
  await createConfiguration();
  await until('it is ours in the new one', hasBundle(first));
});

test('both CAs are written during a rotation', async (t) => {
  const { state, keeper } = aKeeper(t, { bundle: first });
  await createConfiguration();
  await until('it is the first', hasBundle(first));
  state.bundle = `${first}${second}`;
  keeper.sync();
  await until('it is both', hasBundle(`${first}${second}`));
});

test('a replica writes nothing until it becomes the leader', async (t) => {
  const { state, keeper } = aKeeper(t, { bundle: first, isLeading: false });
  await createConfiguration();
  await stays('nothing is written', hasBundle(undefined), 500);
  state.isLeading = true;
  keeper.sync();
  await until('it is ours', hasBundle(first));
});

test('an unreadable CA is written as soon as it can be read', async (t) => {
  const { state, logged } = aKeeper(t, { bundle: null });
  await createConfiguration();
  await until('it says so', () =>
    logged.includes('could not update the configuration of the webhook yet'),
  );
  state.bundle = first;
  await until('it is ours', hasBundle(first));
});

type State = { bundle: string | undefined | null; isLeading: boolean };

function aKeeper(t: { readonly after: (run: () => void) => void }, given: Partial<State>) {
  const ending = new AbortController();
  t.after(() => ending.abort());
  const state: State = { bundle: null, isLeading: true, ...given };
  const logged: string[] = [];
  const logMessage = (_fields: object, message: string) => void logged.push(message);
  const keeper = keepWebhookConfiguration({
    kube,
    name,
    trusted: async () => {
      if (typeof state.bundle !== 'string') throw new Error('no answer');
      return { bundle: state.bundle };
    },
    isLeading: () => state.isLeading,
    log: { debug: logMessage, info: logMessage, warn: logMessage, error: logMessage },
    signal: ending.signal,
  });
  return { state, keeper, logged };
}

async function createConfiguration(): Promise<void> {
  await kube.create(CONFIGURATIONS, {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingWebhookConfiguration',
    metadata: { name },
    webhooks: [
      {
        name: 'inject.fleetreload.dev',
        admissionReviewVersions: ['v1'],
        clientConfig: { service: { namespace: 'default', name: 'nobody', path: '/inject' } },
        objectSelector: { matchLabels: { [name]: 'nobody' } },
        rules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
        ],
        failurePolicy: 'Ignore',
        sideEffects: 'None',
      },
    ],
  });
}

async function writeBundle(bundle: string | undefined): Promise<void> {
  const value = Buffer.from(bundle ?? '').toString('base64');
  await kube.patch(
    path,
    [{ op: 'replace', path: '/webhooks/0/clientConfig/caBundle', value }],
    'json',
  );
}

function hasBundle(bundle: string | undefined): () => Promise<boolean> {
  return async () => {
    const caBundle = (await kube.get<Configuration>(path))?.webhooks[0]?.clientConfig.caBundle;
    return (
      (caBundle === undefined ? undefined : Buffer.from(caBundle, 'base64').toString()) === bundle
    );
  };
}
