import path from 'node:path';
import type { Volume } from './files/layout.ts';
import { volumesFrom } from './files/read-volumes.ts';

/** The sidecar's settings. They come from environment variables in the pod's manifest. */
export type SidecarOptions = {
  /** FLEETRELOAD_OPERATOR: HOST:PORT of the operator's stream Service. */
  readonly operator: string;
  /** FLEETRELOAD_CONTAINER: the name of this container, in a pod with several sidecars. Null if the pod has only one. */
  readonly container: string | null;
  /** FLEETRELOAD_VOLUMES, which the webhook sets. Null: the volumes are found from the mounted folders. */
  readonly volumes: readonly Volume[] | null;
  /** FLEETRELOAD_ROOT: the parent folder of the volumes, and of all paths below. */
  readonly root: string;
  /** The folder where the kubelet mounts the stable copy of each source. The pod starts with it if the operator does not answer. */
  readonly bootstrap: string;
  /** The folder for the journal. It survives a restart of the container. */
  readonly state: string;
  /** The file with the ServiceAccount token for the operator. */
  readonly token: string;
  /** Logins and certificates for requests to the app, by `secrets/NAME/KEY`. */
  readonly logins: string;
  /** The file with the CA of the operator's certificate. */
  readonly ca: string;
  /** The volume for downloaded models. */
  readonly models: string;
  /** FLEETRELOAD_HEALTH_PORT. Null for `none`, which injected pods use: their probe connects to a Unix socket. */
  readonly healthPort: number | null;
  /** FLEETRELOAD_OPTIONAL, for pods that were not injected: the sources that may be missing at the start, such as `secrets/a,secrets/b`. */
  readonly optional: ReadonlySet<string>;
};

export function optionsFrom(env: Readonly<Record<string, string | undefined>>): SidecarOptions {
  const root = env['FLEETRELOAD_ROOT'] ?? '/fleet';
  const operator = env['FLEETRELOAD_OPERATOR'] ?? 'fleet-reload.fleet-reload-system.svc:8443';
  const port = env['FLEETRELOAD_HEALTH_PORT'] ?? '9902';
  const healthPort = port === 'none' ? null : Number(port);
  if (!/^[^\s/:]+:\d{1,5}$/.test(operator)) throw new Error(`FLEETRELOAD_OPERATOR must be HOST:PORT, not ${JSON.stringify(operator)}`);
  if (healthPort !== null && (!Number.isInteger(healthPort) || healthPort < 0 || healthPort > 65535))
    throw new Error('FLEETRELOAD_HEALTH_PORT must be a port from 0 to 65535, or none');
  return {
    operator,
    container: env['FLEETRELOAD_CONTAINER'] ?? null,
    volumes: env['FLEETRELOAD_VOLUMES'] === undefined ? null : volumesFrom(env['FLEETRELOAD_VOLUMES']),
    root,
    bootstrap: path.join(root, 'bootstrap'),
    state: path.join(root, 'state'),
    token: path.join(root, 'token', 'token'),
    logins: path.join(root, 'logins'),
    ca: path.join(root, 'ca', 'ca.crt'),
    models: path.join(root, 'models'),
    healthPort,
    optional: new Set(
      (env['FLEETRELOAD_OPTIONAL'] ?? '')
        .split(',')
        .map((each) => each.trim())
        .filter((each) => each !== ''),
    ),
  };
}
