/** Stands in for a container: a Node.js process, with a folder that has a link for each mount. */

import { once } from 'node:events';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import type { V1ContainerState, V1ContainerStatus } from '@kubernetes/client-node';
import type { Container } from '../../lib/workloads/pod-spec.ts';
import { fetchOnce } from '../demo/load.ts';
import { hostPort } from './host-port.ts';
import type { Workspace } from './workspace.ts';

/** What the containers of a pod share. */
export type Sandbox = {
  readonly workspace: Workspace;
  readonly podName: string;
  readonly ip: string;
  readonly env: NodeJS.ProcessEnv;
  /** The command of each image. Paths below /app are in the workspace's folder `app`. */
  readonly entrypoints: Readonly<Record<string, readonly string[]>>;
};

export function createContainer(spec: Container, sandbox: Sandbox) {
  const { workspace, podName, ip } = sandbox;
  const { name, image = '', readinessProbe, startupProbe } = spec;
  const id = `${podName}/${name}`;
  const root = join(workspace.folder, id);
  linkMounts(spec, root);
  const env = {
    ...Object.fromEntries((spec.env ?? []).map((it) => [it.name, it.value])),
    ...sandbox.env,
    ROOT: root,
    FLEETRELOAD_ROOT: `${root}/fleet`,
  };
  let state: V1ContainerState = { waiting: { reason: 'PodInitializing' } };
  let started = false;
  let ready = false;
  let failedProbes = 0;

  function run(log: string, command: readonly string[]) {
    const args = command.slice(1).map((it) => it.replace(/^\/app\//, 'app/'));
    return workspace.start(log, process.execPath, args, env);
  }

  function launch(): void {
    const command = spec.command ?? sandbox.entrypoints[image];
    if (!command) throw new Error(`No local program stands for the image ${image}.`);
    workspace.failOnExit(id, run(id, [...command, ...(spec.args ?? [])]));
    state = { running: { startedAt: new Date() } };
  }

  async function passes(probe: Container['readinessProbe']): Promise<boolean> {
    const { exec, httpGet, timeoutSeconds = 1 } = probe ?? {};
    if (exec?.command) return (await once(run(`${id}-probe`, exec.command), 'exit'))[0] === 0;
    if (!httpGet) return true;
    const port = spec.ports?.find((it) => it.name === httpGet.port)?.containerPort ?? httpGet.port;
    const url = `http://${ip}:${hostPort(Number(port))}${httpGet.path}`;
    return (await fetchOnce(url, timeoutSeconds * 1000).catch(() => null)) !== null;
  }

  return {
    status: (): V1ContainerStatus => ({
      name,
      image,
      imageID: image,
      containerID: `local://${id}`,
      restartCount: 0,
      state,
      started,
      ready,
    }),
    /**
     * Starts the process if needed, and runs its probes once. Returns true if the next container
     * may start.
     */
    async sync(): Promise<boolean> {
      if (!state.running) launch();
      started ||= await passes(startupProbe);
      if (!started) return false;
      failedProbes = (await passes(readinessProbe)) ? 0 : failedProbes + 1;
      if (failedProbes === 0) ready = true;
      if (failedProbes === readinessProbe?.failureThreshold) ready = false;
      return true;
    },
  };
}

function linkMounts({ volumeMounts = [] }: Container, root: string): void {
  fs.mkdirSync(root, { recursive: true });
  for (const { name, mountPath, subPath = '' } of volumeMounts) {
    fs.mkdirSync(dirname(root + mountPath), { recursive: true });
    fs.symlinkSync(join(root, '../volumes', name, subPath), root + mountPath);
  }
}
