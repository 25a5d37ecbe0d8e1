import type { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { isIPv6 } from 'node:net';

/** The API server's address, and our login. */
export type Credentials = {
  readonly server: URL;
  /** The pod's own namespace, or that of the kubeconfig's context. */
  readonly namespace: string;
  /** Reads the current token or certificate. The client calls it regularly, because both are rotated. */
  readonly read: () => Promise<Credential>;
};

export type Credential = {
  /** `authorization`, or none with a client certificate. */
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: Tls;
};

export type Tls = {
  readonly ca?: string | Buffer;
  readonly cert?: string | Buffer;
  readonly key?: string | Buffer;
  readonly servername?: string;
  readonly rejectUnauthorized?: boolean;
};

const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/** Uses the first that exists: the given kubeconfig, $KUBECONFIG, the pod's ServiceAccount, ~/.kube/config. Throws if there is none. */
export async function findCredentials(kubeconfig: string | undefined, env: NodeJS.ProcessEnv): Promise<Credentials> {
  const named = kubeconfig || env['KUBECONFIG'];
  if (!named && env['KUBERNETES_SERVICE_HOST']) return serviceAccount(env);
  if (!named && !existsSync(`${homedir()}/.kube/config`)) {
    throw new Error('no API server found: set KUBECONFIG to a kubeconfig file, or run in a pod with a ServiceAccount token');
  }
  return loadKubeconfig(kubeconfig);
}

/** `folder` has the kubelet's files token, ca.crt and namespace. */
export async function serviceAccount(env: NodeJS.ProcessEnv, folder = ACCOUNT): Promise<Credentials> {
  const host = env['KUBERNETES_SERVICE_HOST'] ?? '';
  return {
    server: new URL(`https://${isIPv6(host) ? `[${host}]` : host}:${env['KUBERNETES_SERVICE_PORT'] ?? '443'}`),
    namespace: (await readFile(`${folder}/namespace`, 'utf8')).trim(),
    read: async () => {
      const [token, ca] = await Promise.all([readFile(`${folder}/token`, 'utf8'), readFile(`${folder}/ca.crt`)]);
      return { headers: { authorization: `Bearer ${token.trim()}` }, tls: { ca } };
    },
  };
}

/**
 * Loads a context of a kubeconfig. It may use a token, a client certificate or an exec plugin. Throws if the context is unusable.
 * `file` defaults to $KUBECONFIG or ~/.kube/config, and `context` to the current context.
 */
export async function loadKubeconfig(file?: string, context?: string): Promise<Credentials> {
  const config = await readKubeconfig(file);
  const names = config.getContexts().map(({ name }) => name);
  if (context && !names.includes(context))
    throw new Error(`the kubeconfig has no context '${context}': it has ${names.join(', ') || 'none'}`);
  if (context) config.setCurrentContext(context);
  const cluster = config.getCurrentCluster();
  if (!cluster)
    throw new Error(
      `the kubeconfig has no cluster for its current-context '${config.getCurrentContext()}'; set one with: kubectl config use-context`,
    );
  if (cluster.proxyUrl) throw new Error(`the kubeconfig's cluster '${cluster.name}' has a proxy-url, which is not supported`);
  return {
    server: new URL(cluster.server),
    namespace: config.getContextObject(config.getCurrentContext())?.namespace ?? 'default',
    read: () => readCredential(config),
  };
}

export async function readKubeconfig(file?: string) {
  // The package is loaded only here. It takes 50 MB, and a pod does not need it.
  const { KubeConfig } = await import('@kubernetes/client-node/dist/config.js');
  const config = new KubeConfig();
  if (file) config.loadFromFile(file);
  else config.loadFromDefault();
  return config;
}

async function readCredential(config: KubeConfig): Promise<Credential> {
  const options: Tls & { headers?: Record<string, string>; auth?: string } = {};
  await config.applyToHTTPSOptions(options as Parameters<KubeConfig['applyToHTTPSOptions']>[0]);
  const { ca, cert, key, servername, rejectUnauthorized, headers, auth } = options;
  return {
    headers: { ...(auth && { authorization: `Basic ${Buffer.from(auth).toString('base64')}` }), ...headers },
    tls: {
      ...(ca && { ca }),
      ...(cert && { cert }),
      ...(key && { key }),
      ...(servername && { servername }),
      ...(rejectUnauthorized !== undefined && { rejectUnauthorized }),
    },
  };
}
