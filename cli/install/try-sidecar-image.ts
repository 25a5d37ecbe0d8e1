/**
 * No pod of the chart uses the sidecar's image, so Helm succeeds with a misspelt one. The first pod
 * of a user that gets the sidecar would then never start.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { V1Deployment, V1Pod } from '@kubernetes/client-node';
import { Problem } from '../../lib/text/problem.ts';
import { RELEASE } from './chart.ts';
import type { Machine } from './machine.ts';
import { SetupError } from './setup-error.ts';

const IMAGE_FLAG = '--sidecar-image=';
const FINAL_ERRORS = ['InvalidImageName', 'ErrImageNeverPull'];
const PULL_ERRORS = ['ErrImagePull', 'ImagePullBackOff'];
/** The registry may fail once. The kubelet tries again after 10 s, and after 20 s more. */
const FAILING_TRIES = 35;
const TRIES = 120;
const PAUSE_MS = 1_000;

/** A Problem means that the command has failed, which says nothing about the image. */
type Kubectl = (...args: readonly string[]) => string | Problem;

/** Starts one pod with the image that the webhook injects. Throws if its node cannot pull it. */
export async function trySidecarImage(machine: Machine, namespace: string): Promise<void> {
  const kubectl: Kubectl = (...args) => {
    try {
      return machine.read('kubectl', ...args, `--namespace=${namespace}`);
    } catch (error) {
      if (error instanceof SetupError) return new Problem(error.message);
      throw error;
    }
  };
  const problem = await runTrialPod(machine, kubectl);
  if (problem !== null) machine.say(`We could not check the sidecar's image.\n${problem.message}`);
}

async function runTrialPod(machine: Machine, kubectl: Kubectl): Promise<Problem | null> {
  const selector = `app.kubernetes.io/instance=${RELEASE}`;
  const list = kubectl('get', 'deployments', `--selector=${selector}`, '--output=json');
  if (list instanceof Problem) return list;
  const [pod] = (JSON.parse(list) as { items: V1Deployment[] }).items.flatMap(buildPod);
  if (pod === undefined) return null;
  if (pod.spec?.imagePullSecrets?.length)
    machine.say(
      'The value imagePullSecrets applies only to the pods of Fleet Reload. If your pods need a login for the image of the sidecar, set sidecar.imagePullSecrets.',
    );
  const file = join(machine.folder, 'sidecar-image.json');
  writeFileSync(file, JSON.stringify(pod));
  // A quota or an admission rule may refuse the pod.
  const name = kubectl('create', `--filename=${file}`, '--output=name');
  if (name instanceof Problem) return name;
  try {
    return await awaitPull(machine, () => kubectl('get', name, '--output=json'));
  } finally {
    kubectl('delete', name, '--wait=false');
  }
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

async function awaitPull(
  machine: Machine,
  readPod: () => string | Problem,
): Promise<Problem | null> {
  let failures = 0;
  let pullError: string | null = null;
  let problem = new Problem('Its pod has not started.');
  for (let tries = 0; tries < TRIES && failures <= FAILING_TRIES; tries += 1) {
    const pod = readPod();
    if (pod instanceof Problem) {
      // Ctrl-C makes kubectl fail, too. The pause then throws.
      await machine.pause(PAUSE_MS);
      problem = pod;
      break;
    }
    const state = (JSON.parse(pod) as V1Pod).status?.containerStatuses?.[0]?.state;
    if (state?.running || state?.terminated) return null;
    const { reason = '', message = reason } = state?.waiting ?? {};
    pullError = [...PULL_ERRORS, ...FINAL_ERRORS].includes(reason) ? message : null;
    if (FINAL_ERRORS.includes(reason)) break;
    if (pullError !== null) failures += 1;
    await machine.pause(PAUSE_MS);
  }
  if (pullError === null) return problem;
  throw new SetupError(
    `The chart is installed, but the sidecar's image cannot be pulled: ${pullError}\nPods that get the sidecar would not start. Install again with the right --sidecar-image, or the right value sidecar.image.`,
  );
}
