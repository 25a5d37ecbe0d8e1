/**
 * No pod of the chart uses the sidecar's image, so Helm succeeds with a misspelt one. The first pod
 * of a user that gets the sidecar would then never start.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { V1Deployment, V1Pod } from '@kubernetes/client-node';
import { RELEASE } from './chart.ts';
import type { Machine } from './machine.ts';
import { SetupError } from './setup-error.ts';

const IMAGE_FLAG = '--sidecar-image=';
const PULL_ERRORS = ['ErrImagePull', 'ImagePullBackOff', 'InvalidImageName', 'ErrImageNeverPull'];
const TRIES = 120;
const PAUSE_MS = 1_000;

/** Starts one pod with the image that the webhook injects. Throws if a node cannot pull it. */
export async function trySidecarImage(machine: Machine, namespace: string): Promise<void> {
  const kubectl = (...args: readonly string[]) =>
    machine.read('kubectl', ...args, `--namespace=${namespace}`);
  let problem: string | null;
  try {
    const selector = `app.kubernetes.io/instance=${RELEASE}`;
    const list = kubectl('get', 'deployments', `--selector=${selector}`, '--output=json');
    const [pod] = (JSON.parse(list) as { items: V1Deployment[] }).items.flatMap(buildPod);
    if (pod === undefined) return;
    const file = join(machine.folder, 'sidecar-image.json');
    writeFileSync(file, JSON.stringify(pod));
    const name = kubectl('create', `--filename=${file}`, '--output=name');
    problem = await awaitPull(machine, () => kubectl('get', name, '--output=json')).finally(() =>
      kubectl('delete', name, '--wait=false'),
    );
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    // A quota or an admission rule may refuse the pod. That says nothing about the image.
    return machine.say(`We could not check the sidecar's image.\n${error.message}`);
  }
  if (problem !== null)
    throw new SetupError(
      `The chart is installed, but the sidecar's image cannot be pulled: ${problem}\nPods that get the sidecar would not start. Install again with the right --sidecar-image, or the right value sidecar.image.`,
    );
}

/** The pod is like the webhook's, so that it has the same pull Secrets and fits the same rules. */
function buildPod({ spec }: V1Deployment): V1Pod[] {
  const { containers, imagePullSecrets, nodeSelector, tolerations, securityContext } =
    spec?.template.spec ?? {};
  const webhook = containers?.[0];
  const args = webhook?.args ?? [];
  const image = args.find((arg) => arg.startsWith(IMAGE_FLAG))?.slice(IMAGE_FLAG.length);
  // The sidecar's own pull Secrets are in the users' namespaces, so we cannot try them here.
  if (image === undefined || args.some((arg) => arg.startsWith('--sidecar-pull-secrets=')))
    return [];
  const container = {
    name: 'sidecar',
    image,
    command: ['/usr/bin/node', '--version'],
    resources: webhook?.resources,
    securityContext: webhook?.securityContext,
  };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { generateName: `${RELEASE}-sidecar-image-` },
    spec: {
      containers: [container],
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      imagePullSecrets,
      nodeSelector,
      tolerations,
      securityContext,
    },
  };
  return [pod as V1Pod];
}

/** The kubelet's words if the pull has failed, and null if it has succeeded. */
async function awaitPull(machine: Machine, readPod: () => string): Promise<string | null> {
  for (let tries = 0; tries < TRIES; tries += 1) {
    const state = (JSON.parse(readPod()) as V1Pod).status?.containerStatuses?.[0]?.state;
    if (state?.running || state?.terminated) return null;
    const { reason = '', message = reason } = state?.waiting ?? {};
    if (PULL_ERRORS.includes(reason)) return message;
    await machine.pause(PAUSE_MS);
  }
  throw new SetupError('Its pod has not started.');
}
