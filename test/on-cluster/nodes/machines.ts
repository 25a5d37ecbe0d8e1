/**
 * Kills and boots worker nodes, and chooses the nodes on which the operator runs. node-1 has the
 * control plane, and stays up.
 */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { kubectl } from '../../support/kubectl.ts';
import { applyOperator, SYSTEM, USUAL_LEASE } from '../../support/operator.ts';

export const WORKERS = ['node-2', 'node-3', 'node-4'];
export const TOLERATIONS = [{ key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' }];

const dead = new Set<string>();

async function runNodeScript(verb: 'up' | 'kill', node: string): Promise<void> {
  console.log(`${Math.round(process.uptime())} s  ${verb} ${node}`);
  await promisify(execFile)(`${import.meta.dirname}/../../cluster/node.sh`, [verb, node.slice(-1)]);
}

export async function killNode(node: string): Promise<void> {
  dead.add(node);
  await runNodeScript('kill', node);
}

/** Boots the node, or reboots it if it is running. */
export async function bootNode(node: string): Promise<void> {
  await runNodeScript('up', node);
  dead.delete(node);
}

export async function restoreNodes(): Promise<void> {
  await Promise.all([...dead].map(bootNode));
  await kubectl(['uncordon', ...WORKERS]);
}

export async function installOn(where: 'control plane' | 'workers'): Promise<void> {
  const onControlPlane = {
    tolerations: TOLERATIONS,
    nodeSelector: { 'kubernetes.io/hostname': 'node-1' },
  };
  await applyOperator(USUAL_LEASE, where === 'workers' ? {} : onControlPlane);
  const leading = ['--for=create', 'pod', '-l', 'fleetreload.dev/leader=true', '--timeout=90s'];
  await kubectl(['wait', '-n', SYSTEM, ...leading]);
}
