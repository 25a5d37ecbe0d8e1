import path from 'node:path';
import type { Volume } from './files/layout.ts';
import { volumesFrom } from './files/read-volumes.ts';

/** By environment, since a pod's manifest says it. */
export type SidecarOptions = {
  /** FLEETRELOAD_OPERATOR: HOST:PORT of the operator's stream Service. */
  readonly operator: string;
  /** FLEETRELOAD_CONTAINER: its own name, by injection, in a pod with a sidecar for each of several policies. Null: the pod has one. */
  readonly container: string | null;
  /** FLEETRELOAD_VOLUMES, by injection. Null: the folders say it. */
  readonly volumes: readonly Volume[] | null;
  /** FLEETRELOAD_ROOT: where all that follows is mounted, and the volumes. */
  readonly root: string;
  /** `<source>-stable`, mounted by the kubelet. */
  readonly bootstrap: string;
  /** The sidecar's own: it outlives a restart of its container. */
  readonly state: string;
  readonly token: string;
  /** Logins and certificates for requests to the app, by `secrets/NAME/KEY`. */
  readonly logins: string;
  readonly ca: string;
  /** The volume for models that it fetches. */
  readonly models: string;
  /** FLEETRELOAD_HEALTH_PORT. Null: `none`, as injection has it, whose probe asks at a socket. */
  readonly healthPort: number | null;
  /** FLEETRELOAD_OPTIONAL: sources such as `secrets/extra`, separated by commas, without which a pod may boot that was not injected. */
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
