/**
 * Starts a pod of each image, before Helm changes anything. Helm would wait its whole timeout for
 * an operator that cannot be pulled. And no pod of the chart uses the sidecar's image.
 */

import type { V1ContainerState, V1Pod, V1PodSpec } from '@kubernetes/client-node';
import { Problem } from '../../lib/text/problem.ts';
import { IMAGE_NAMES, type ImageName } from './assemble.ts';
import { RELEASE } from './chart.ts';
import { type Machine, tryKubectl, writeJson } from './machine.ts';
import { SetupError } from './setup-error.ts';
import type { Destination } from './target.ts';

const FINAL_ERRORS = ['InvalidImageName', 'ErrImageNeverPull'];
const PULL_ERRORS = ['ErrImagePull', 'ImagePullBackOff'];
/** The words of containerd, CRI-O and Docker for the answers 401 and 403. */
const NO_LOGIN =
  /unauthorized|forbidden|access denied|denied:|authorization failed|authentication required|no basic auth/i;
/** The registry may fail once. The kubelet tries again after 10 s, and after 20 s more. */
const FAILING_TRIES = 35;
const TRIES = 120;
const PAUSE_MS = 1_000;

export type Trial = {
  readonly namespace: string;
  /** The pod spec of the chart's webhook, which names both images and their pull Secrets. */
  readonly webhook: V1PodSpec;
  /** Where this install has sent the images. Null if they existed already. */
  readonly destination: Destination | null;
};

/** A Problem means that the command has failed, which says nothing about the image. */
type Kubectl = (...args: readonly string[]) => string | Problem;

type Failure = { readonly cause: 'login' | 'load' | 'pull' | 'start'; readonly message: string };

/** Throws if a node cannot pull or start an image. Returns a Problem if we could not find out. */
export async function tryImages(machine: Machine, trial: Trial): Promise<Problem | null> {
  const { namespace } = trial;
  const kubectl: Kubectl = (...args) => tryKubectl(machine, ...args, `--namespace=${namespace}`);
  machine.say('Trying both images on a node.');
  if (kubectl('get', 'namespace', namespace, '--ignore-not-found', '--output=name') === '') {
    kubectl('create', 'namespace', namespace);
    // The API server refuses pods until the namespace has this account.
    for (let tries = 0; tries < 10; tries += 1) {
      if (!(kubectl('get', 'serviceaccount/default') instanceof Problem)) break;
      await machine.pause(PAUSE_MS);
    }
  }
  for (const name of IMAGE_NAMES) {
    const pod = buildPod(name, trial);
    const result = await runPod(machine, kubectl, pod, trial);
    if (result instanceof Problem) return result;
    if (result !== null) throw new SetupError(explainFailure(name, result, pod.spec, trial));
  }
  return null;
}

/** The pod is like the webhook's, so that it fits the same nodes and rules. */
function buildPod(name: ImageName, { webhook, destination }: Trial): V1Pod & { spec: V1PodSpec } {
  const { containers, nodeSelector, affinity, tolerations, securityContext } = webhook;
  const { image, imagePullPolicy, args = [], resources, ...others } = containers[0] ?? { name };
  const readFlag = (flag: string) => args.find((arg) => arg.startsWith(flag))?.slice(flag.length);
  const sidecarSecrets = readFlag('--sidecar-pull-secrets=')?.split(',');
  const isOperator = name === 'operator';
  const container = {
    name,
    image: isOperator ? image : readFlag('--sidecar-image='),
    ...(isOperator && { imagePullPolicy }),
    // A node's cache would hide a missing login.
    ...(destination?.kind === 'registry' && { imagePullPolicy: 'Always' }),
    command: ['/usr/bin/node', '--version'],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources,
    securityContext: others.securityContext,
  };
  const spec = {
    containers: [container],
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    imagePullSecrets: isOperator
      ? webhook.imagePullSecrets
      : sidecarSecrets?.map((secret) => ({ name: secret })),
    nodeSelector,
    affinity: { nodeAffinity: affinity?.nodeAffinity },
    tolerations,
    securityContext,
  };
  const metadata = { generateName: `${RELEASE}-${name}-image-` };
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec: spec as V1PodSpec };
}

async function runPod(
  machine: Machine,
  kubectl: Kubectl,
  pod: V1Pod,
  trial: Trial,
): Promise<Failure | Problem | null> {
  const file = writeJson(machine, 'trial-pod.json', pod);
  // A quota or an admission rule may refuse the pod.
  const name = kubectl('create', `--filename=${file}`, '--output=name');
  if (name instanceof Problem) return name;
  try {
    let failure: Failure | null = null;
    let failures = 0;
    for (let tries = 0; tries < TRIES && failures <= FAILING_TRIES; tries += 1) {
      // Ctrl-C makes kubectl fail, too. A pause then throws.
      const answer = kubectl('get', name, '--output=json');
      if (answer instanceof Problem) {
        await machine.pause(PAUSE_MS);
        return failure ?? answer;
      }
      // A mesh may have added a container.
      const { state = {} } =
        (JSON.parse(answer) as V1Pod).status?.containerStatuses?.find(
          (it) => it.name === pod.spec?.containers[0]?.name,
        ) ?? {};
      if (state.terminated?.exitCode === 0) return null;
      failure = findFailure(state, trial);
      const mayPass =
        failure?.cause === 'pull' && !FINAL_ERRORS.includes(`${state.waiting?.reason}`);
      if (failure !== null && !mayPass) return failure;
      if (failure !== null) failures += 1;
      await machine.pause(PAUSE_MS);
    }
    return failure ?? new Problem('The trial pod has not started.');
  } finally {
    kubectl('delete', name, '--wait=false');
  }
}

function findFailure({ waiting, terminated }: V1ContainerState, trial: Trial): Failure | null {
  if (terminated) {
    const message = terminated.message?.trim() || `exit code ${terminated.exitCode}`;
    return { cause: 'start', message };
  }
  const { reason = '', message = reason } = waiting ?? {};
  if (![...PULL_ERRORS, ...FINAL_ERRORS].includes(reason)) return null;
  // A kubelet pulls a loaded image only if it lacks it. minikube exits with 0 after a failed load.
  if (trial.destination && trial.destination.kind !== 'registry') return { cause: 'load', message };
  return { cause: NO_LOGIN.test(message) ? 'login' : 'pull', message };
}

function explainFailure(
  name: ImageName,
  { cause, message }: Failure,
  { containers, imagePullSecrets = [] }: V1PodSpec,
  { namespace, destination }: Trial,
): string {
  const prefix = name === 'sidecar' ? 'sidecar.' : '';
  const [secret] = imagePullSecrets;
  const host = containers[0]?.image?.split('/')[0];
  const create = `    kubectl create secret docker-registry ${secret?.name ?? 'fleet-reload-pull'} -n ${namespace} --docker-server=${host} --docker-username=USER --docker-password=PASSWORD`;
  const advice = {
    login: secret
      ? `Check the image's name, and that the Secret ${secret.name} is in ${namespace} and has a login for it:\n${create}`
      : `If the name is right, the nodes need a login. Create a pull Secret:\n${create}\nThen install again with --pull-secret fleet-reload-pull, which sets the values imagePullSecrets and sidecar.imagePullSecrets.`,
    load: `${destination?.kind} has not loaded it. Check the free disk space of the nodes, or push the images with --registry.`,
    pull: destination
      ? `The nodes must reach ${destination.name} by that name, and trust its certificate.`
      : `Install again with the right --${name}-image, or the right value ${prefix}image.`,
    start:
      "The image must fit the node's architecture, and a --base-image needs glibc and libstdc++.",
  };
  const what = cause === 'start' ? 'does not start' : 'cannot be pulled';
  return `The ${name}'s image ${what}: ${message}\n${advice[cause]}`;
}
