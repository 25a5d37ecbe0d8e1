/** Finds the API server and our login with `@kubernetes/client-node`, in a pod or a kubeconfig. */

import { existsSync } from 'node:fs';
import type { AgentOptions } from 'node:https';
import { homedir } from 'node:os';
import type { DispatcherOptions, KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { RequestContext } from '@kubernetes/client-node/dist/gen/http/http.js';

/** The API server's address, and our login. */
export type Credentials = {
  readonly server: URL;
  /** The pod's own namespace, or that of the kubeconfig's context. */
  readonly namespace: string;
  /**
   * Reads the current token or certificate. The client calls it regularly, because both are
   * rotated.
   */
  readonly read: () => Promise<Credential>;
};

export type Credential = {
  /** `authorization`, or none with a client certificate. */
  readonly headers: Readonly<Record<string, string>>;
  /** The certificates and the proxy. The proxy's address may contain a password. */
  readonly route: DispatcherOptions;
};

/**
 * Uses the first that exists: the given kubeconfig, $KUBECONFIG, the pod's ServiceAccount,
 * ~/.kube/config. Throws if there is none.
 */
export async function findCredentials(kubeconfig?: string): Promise<Credentials> {
  const named = kubeconfig || process.env['KUBECONFIG'];
  if (!named && process.env['KUBERNETES_SERVICE_HOST']) return loadServiceAccount();
  if (!named && !existsSync(`${homedir()}/.kube/config`))
    throw new Error(
      'no API server found: set KUBECONFIG to a kubeconfig file, or run in a pod with a ServiceAccount token',
    );
  return loadKubeconfig(kubeconfig);
}

/** The kubelet's files are in `root`/var/run/secrets. Throws if the pod has none. */
export async function loadServiceAccount(root = ''): Promise<Credentials> {
  // A KubeConfig keeps its token for a minute, even after a 401. So each read gets a new one.
  const load = async () => {
    const config = await createKubeConfig();
    config.loadFromCluster(root);
    return config;
  };
  const config = await load();
  if (config.getContexts()[0]?.namespace === undefined)
    throw new Error('the pod has no ServiceAccount token: set automountServiceAccountToken: true');
  return { ...toCredentials(config), read: async () => readCredential(await load()) };
}

/**
 * Loads a context of a kubeconfig. It may use a token, a client certificate or an exec plugin.
 * Throws if the context is unusable. `file` defaults to $KUBECONFIG or ~/.kube/config, and
 * `context` to the current context.
 */
export async function loadKubeconfig(file?: string, context?: string): Promise<Credentials> {
  const config = await readKubeconfig(file);
  const names = config.getContexts().map(({ name }) => name);
  if (context && !names.includes(context))
    throw new Error(
      `the kubeconfig has no context '${context}': it has ${names.join(', ') || 'none'}`,
    );
  if (context) config.setCurrentContext(context);
  return toCredentials(config);
}

export async function readKubeconfig(file?: string): Promise<KubeConfig> {
  const config = await createKubeConfig();
  if (file) config.loadFromFile(file);
  else config.loadFromDefault();
  return config;
}

async function createKubeConfig(): Promise<KubeConfig> {
  // Outside of a bundle, this file loads the models of all kinds. Most tests never need it.
  const { KubeConfig } = await import('@kubernetes/client-node/dist/config.js');
  return new KubeConfig();
}

/** The credentials of the current context. Throws if it has no cluster. */
export function toCredentials(config: KubeConfig): Credentials {
  const cluster = config.getCurrentCluster();
  if (!cluster)
    throw new Error(
      `the kubeconfig has no cluster for its current-context '${config.getCurrentContext()}'; set one with: kubectl config use-context`,
    );
  return {
    server: new URL(cluster.server),
    namespace: config.getContextObject(config.getCurrentContext())?.namespace?.trim() ?? 'default',
    read: () => readCredential(config),
  };
}

async function readCredential(config: KubeConfig): Promise<Credential> {
  const tls: Pick<AgentOptions, 'ca' | 'cert' | 'key'> = {};
  await config.applyToHTTPSOptions(tls);
  // This request is never sent. It only collects the headers.
  const request = new RequestContext('https://kubernetes', 'GET');
  await config.applySecurityAuthentication(request);
  const headers = request.getHeaders();
  // The error of `fetch` for such a header would quote the token.
  if (Object.values(headers).some((value) => /[\0\r\n]/.test(value.trim())))
    throw new Error('the token has a line break');
  return { headers, route: config.createDispatcherOptions(config.getCurrentCluster(), tls) };
}
