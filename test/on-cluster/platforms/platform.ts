/** What the imitations of platforms share. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { helm, SYSTEM } from '../../support/operator.ts';
import { configOf, createShop, isPinned, workloadOf } from '../../support/shop.ts';
import type { Stage } from '../../support/story.ts';

/** `script` is relative to this folder. */
export async function runScript(script: string, ...args: readonly string[]): Promise<void> {
  await promisify(execFile)(`${import.meta.dirname}/${script}`, args);
}

export function applyAll(...items: readonly object[]): Promise<string> {
  return kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

export function aSecret(name: string, stringData: object, namespace = SYSTEM) {
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, stringData };
}

export async function uninstall(...flags: readonly string[]): Promise<void> {
  await helm('uninstall', '--ignore-not-found', '--wait', `--timeout=${HANG_TIMEOUT}`, ...flags);
  // The next install would wait until the long Lease of the tests has expired.
  await kubectl(['delete', 'lease/fleet-reload', '-n', SYSTEM, '--ignore-not-found']);
}

export async function runHelmTest(): Promise<void> {
  await helm('test', `--timeout=${HANG_TIMEOUT}`).catch(async (error: unknown) => {
    const log = await kubectl(['logs', '-n', SYSTEM, 'fleet-reload-test']).catch(String);
    // The failed pod has the operator's labels, so later stories would count it as a replica.
    await kubectl(['delete', 'pod/fleet-reload-test', '-n', SYSTEM, '--ignore-not-found']);
    throw new Error(`${String(error)}\n${log}`);
  });
}

/**
 * Protects a workload that reads variables, and waits until an edit has replaced both of its pods.
 */
export async function rollOutByRestart(stage: Stage, workload: object = workloadOf('web')) {
  const shop = await createShop(stage);
  await shop.protect();
  await shop.apply(configOf('web', 'v1'), workload);
  await shop.isWhole(2);
  await shop.wait('v1 is stable', () => shop.status().stableRevision !== undefined);
  await shop.apply(configOf('web', 'v2'));
  await shop.wait('the edit has succeeded', () => shop.status().outcome === 'Succeeded');
  await shop.wait(
    'two pinned pods run v2',
    async () => shop.pods().every(isPinned) && (await shop.versions()) === 'v2,v2',
  );
  return shop;
}
