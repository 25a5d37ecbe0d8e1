/**
 * A shop with the annotation `Auto`, for the table of I33. Its app polls `settings`, and reads
 * `port` and the Secret `db` only as it starts. It ignores a value with `bad` in silence, and does
 * not start on one.
 */

import assert from 'node:assert/strict';
import { plugin } from './plugin.ts';
import { askPod, createShop, QUICK, servingTemplate, workloadOf } from './shop.ts';
import type { Stage } from './story.ts';

const SCRIPT = `
  ! grep -q bad /files/settings /files/port || exit 1
  fixed="$(cat /files/port) $(cat /db/password) $level"
  load() {
    now=$(cat /files/settings)
    case $now in *bad* | "$settings") return ;; esac
    settings=$now
    echo -n "$settings $fixed" >/dev/shm/version
    echo settings reloaded
  }
  load
  httpd -p 8080 -h /dev/shm
  while sleep 2; do load; done`;

export const FIRST = { settings: 's1', port: 'p1', password: 'w1', level: 'l1' };
export const DEFAULT_PROBE = { tcpSocket: { port: 8080 } };
export type Values = typeof FIRST;

type Options = {
  readonly kind?: string;
  readonly replicas?: number;
  readonly classSpec?: object;
  /** A written policy has this handle, in place of the annotation. */
  readonly handle?: object;
  /** Replaces the quick readiness probe. */
  readonly probe?: object;
  readonly startSeconds?: number;
  /** The app does not start if a user other than root owns the symlink of its file, as rsync. */
  readonly checksSymlink?: boolean;
  /** False leaves the annotation out. */
  readonly isAuto?: boolean;
};

export async function openAutoShop(stage: Stage, options: Options = {}) {
  const { kind = 'Deployment', replicas = 3, classSpec = QUICK, handle, isAuto = true } = options;
  const shop = await createShop(stage, classSpec);
  const name = `${kind.toLowerCase()}/web`;
  const wait = () =>
    plugin(['wait', name, '-n', stage.namespace, '--timeout=14m'], { maxMs: 900_000 });
  const more = {
    template: buildTemplate(options),
    ...(kind === 'DaemonSet' && { replicas: undefined }),
  };
  const workload = (count: number) => workloadOf('web', { kind, replicas: count, more });
  const policyName = handle ? 'web' : name.replace('/', '-');

  if (isAuto)
    await shop.run('annotate', 'namespace', stage.namespace, 'fleetreload.dev/delivery=Auto');
  await shop.protect();
  const policies = handle ? [buildPolicy(kind, stage.namespace, handle)] : [];
  await shop.apply(...buildSources(FIRST), ...policies, workload(0));
  await shop.wait('a status', () => shop.status(policyName).stableRevision !== undefined);
  await shop.apply(workload(replicas));
  await shop.answers(...Array<string>(replicas).fill(sayValues(FIRST)));

  let values = FIRST;
  return {
    ...shop,
    status: () => shop.status(policyName),
    /** `running` is what the pods themselves answer when the pipeline has ended. */
    async edit(changes: Partial<Values>) {
      const before = shop.pods().map(({ metadata }) => metadata.uid);
      const { rollout } = shop.status(policyName);
      values = { ...values, ...changes };
      await shop.apply(...buildSources(values));
      const { status: exitCode, stderr } = await wait();
      assert.notEqual(exitCode, 6, stderr);
      // A fleet can stop an edit before its rollout begins.
      if (exitCode === 1 && shop.status(policyName).rollout !== rollout)
        await shop.wait('a rollback', () => shop.status(policyName).outcome === 'RolledBack');
      await shop.isWhole(replicas);
      const left = new Set(shop.pods().map(({ metadata }) => metadata.uid));
      const running = [...new Set(await Promise.all(shop.pods().map(askPod)))];
      return { exitCode, replaced: before.filter((uid) => !left.has(uid)).length, running };
    },
  };
}

export function sayValues({ settings, port, password, level }: Values): string {
  return `auto ${settings} ${port} ${password} ${level}`;
}

function buildSources({ settings, port, password, level }: Values): readonly object[] {
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'web' }, data: { settings, port } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'env' }, data: { level } },
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password } },
  ];
}

function buildTemplate({ probe, startSeconds = 0, checksSymlink }: Options) {
  const check = checksSymlink ? '[ $(stat -c %u /files/settings) = 0 ] || exit 1;' : '';
  const { metadata, spec } = servingTemplate('auto');
  const containers = spec.containers.map((it) => ({
    ...it,
    command: ['sh', '-c', `sleep ${startSeconds}; ${check} ${SCRIPT}`],
    envFrom: [{ configMapRef: { name: 'env' } }],
    volumeMounts: [...it.volumeMounts, { name: 'db', mountPath: '/db' }],
    ...(probe && { readinessProbe: probe }),
  }));
  const volumes = [...spec.volumes, { name: 'db', secret: { secretName: 'db' } }];
  return { metadata, spec: { ...spec, containers, volumes } };
}

function buildPolicy(kind: string, className: string, handle: object): object {
  const sources = [
    { configMap: { name: 'web' } },
    { configMap: { name: 'env' } },
    { secret: { name: 'db' } },
  ];
  const restartOn = { auto: true, variables: true };
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web' },
    spec: {
      targets: { workload: { kind, name: 'web' } },
      className,
      sources,
      handle: { ...handle, restartOn },
    },
  };
}
