/**
 * Runs the demo of docs/guides/models.md: one good and three bad versions of a machine learning
 * model roll out to real Triton inference servers. Each step checks promises, such as "no request
 * failed". The exit code is 1 if one is broken.
 *
 * It needs KUBECONFIG, KUBECTL, HELM, a cluster with our images, and Triton's folder as its
 * argument. `make demo-model` provides them.
 */

import { styleText } from 'node:util';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import { machine } from '../../../test/support/machine.ts';
import {
  applyText,
  installOperator,
  kubectl,
  patchPolicy,
  readPolicyStatus,
  until,
  waitUntilAdopted,
} from '../kubectl.ts';
import { sendOnce } from '../load.ts';
import { line, live, runAsMain, say, seconds, title } from '../screen.ts';
import {
  type Host,
  NAMESPACE,
  PORT,
  pointerTo,
  policyFor,
  SAMPLE,
  servers,
  startHost,
} from './setup.ts';

const PODS = 4;
const CLIENTS = 2;
/** What the two good versions of the model return: see VERSIONS in setup.ts. */
const V1_OUTPUT = 1;
const V2_OUTPUT = 1.05;
/** The timeout is long, because five servers may start at once on a busy machine. */
const TIMEOUT_MS = 30_000;

let isBroken = false;
await runAsMain((signal) => runDemo(process.argv[2] ?? '', signal));

/** Returns true if every promise was kept. */
async function runDemo(tritonFolder: string, signal: AbortSignal): Promise<boolean> {
  const startedAt = Date.now();
  // The address at which pods reach the host.
  const address = machine();
  const host = await startHost(address, signal);
  await install(tritonFolder, address, host);
  const ip = await kubectl(
    'get',
    'service',
    'fraud',
    '-n',
    NAMESPACE,
    '-o',
    'jsonpath={.spec.clusterIP}',
  );
  const modelClients = startClients(`http://${ip}:${PORT}`, signal);
  say(
    styleText(
      'bold',
      `Fleet Reload: a model on ${PODS} Triton servers, and clients that ask without a pause`,
    ),
  );
  say(
    `   Ready after ${seconds(Date.now() - startedAt)}. The files of each version come from an HTTPS host; the sidecars fetch them.`,
  );

  await rollOutGoodVersion(host, modelClients);
  await tryBadVersions(host, modelClients);

  say();
  for (const failure of modelClients.failures.slice(0, 3))
    line(styleText('red', 'failed'), failure);
  const verdict = isBroken ? styleText('red', 'A promise was broken.') : 'Every promise was kept.';
  const requests = `${modelClients.requests} requests, ${modelClients.failures.length} failed.`;
  say(`${requests} The story took ${seconds(Date.now() - startedAt)}. ${verdict}`);
  return !isBroken;
}

type ModelClients = ReturnType<typeof startClients>;

async function rollOutGoodVersion(host: Host, modelClients: ModelClients): Promise<void> {
  title(1, 'Version 2 is good', 'and a fifth pod starts in the middle');
  await apply(pointerTo('2', host));
  await until(async () => ((await outputsOfPods()).includes(V2_OUTPUT) ? true : null), 60);
  const canaries = (await outputsOfPods()).filter((answer) => answer === V2_OUTPUT).length;
  // Pause the rollout until the fifth pod serves, however long that pod takes to start.
  await patchPolicy('fraud', NAMESPACE, { paused: true });
  await kubectl('scale', 'deployment/fraud', '-n', NAMESPACE, `--replicas=${PODS + 1}`);
  const podsOnV2AfterScaleUp = await until(async () => {
    const all = await outputsOfPods();
    return all.length === PODS + 1 && all.every(Number.isFinite)
      ? all.filter((answer) => answer === V2_OUTPUT).length
      : null;
  }, 120);
  await patchPolicy('fraud', NAMESPACE, { paused: false });
  const goodRollout = await waitForRollout(1);
  checkPromise('one pod served it first', canaries === 1);
  checkPromise(
    'the pod that started in the middle began with version 1, as its wave says',
    podsOnV2AfterScaleUp === 1,
  );
  checkPromise('it succeeded', goodRollout.outcome === 'Succeeded');
  const isServedByAll = (await outputsOfPods()).every((answer) => answer === V2_OUTPUT);
  checkPromise('all five serve it', isServedByAll);
  checkPromise('no request failed', modelClients.failures.length === 0);
}

async function tryBadVersions(host: Host, modelClients: ModelClients): Promise<void> {
  const badVersions = [
    ['3', 'Version 3 does not load', /load fraud-3: .* answered 4|load fraud-3: .* answered 5/],
    [
      '4',
      'Version 4 answers 5 in place of 1.05',
      /compare fraud-4: sample 1: .* is 5 in place of 1\.0/,
    ],
    ['5', 'Version 5 takes more than a minute for an answer', /fraud-5: .*did not answer within/],
  ] as const;
  for (const [index, [version, heading, expectedMessage]] of badVersions.entries()) {
    title(index + 2, heading);
    await apply(pointerTo(version, host));
    const status = await waitForRollout(index + 2);
    const message = status.quarantined?.at(-1)?.message ?? '';
    line('message', message);
    checkPromise(
      'one pod was asked, and it refused',
      status.outcome === 'RolledBack' && expectedMessage.test(message),
    );
    checkPromise(
      'no client was ever answered by it',
      ![...modelClients.outputs].some((answer) => answer !== V1_OUTPUT && answer !== V2_OUTPUT),
    );
    checkPromise('no request failed', modelClients.failures.length === 0);
  }
}

function checkPromise(claim: string, isKept: boolean): void {
  line(isKept ? 'kept' : styleText('red', 'BROKEN'), claim);
  isBroken ||= !isKept;
}

async function install(tritonFolder: string, address: string, host: Host): Promise<void> {
  live('the operator');
  await installOperator();
  await kubectl('create', 'namespace', NAMESPACE);
  await kubectl('label', 'namespace', NAMESPACE, 'fleetreload.dev/protect=manual');
  await apply(pointerTo('1', host), ...policyFor(address, host));
  await kubectl(
    'wait',
    '--for=create',
    'configmap/fleetreload-ca',
    '-n',
    NAMESPACE,
    '--timeout=60s',
  );
  live(`${PODS} Triton servers, which get their first version`);
  await apply(...servers(tritonFolder, PODS));
  await kubectl('rollout', 'status', 'deployment/fraud', '-n', NAMESPACE, '--timeout=120s');
  await waitUntilAdopted('fraud', NAMESPACE, 30);
}

async function apply(...items: readonly object[]): Promise<void> {
  await applyText(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

async function waitForRollout(rollout: number): Promise<ReloadPolicyStatus> {
  const done = await until(async () => {
    const status = await readPolicyStatus('fraud', NAMESPACE);
    live(status.message ?? '');
    return status.rollout === rollout && status.outcome !== undefined ? status : null;
  }, 180);
  return done ?? (await readPolicyStatus('fraud', NAMESPACE));
}

/** Returns the model's output from each pod, or NaN for a pod that does not respond. */
async function outputsOfPods(): Promise<readonly number[]> {
  const ips = await kubectl(
    'get',
    'pods',
    '-n',
    NAMESPACE,
    '-l',
    'app=fraud',
    '-o',
    'jsonpath={.items[*].status.podIP}',
  );
  const urls = ips.split(' ').flatMap((ip) => (ip ? `http://${ip}:${PORT}` : []));
  return await Promise.all(urls.map((url) => askOnce(url).catch(() => Number.NaN)));
}

/** Starts clients of the model. Each one sends its next request as soon as it has a response. */
function startClients(baseUrl: string, signal: AbortSignal) {
  const seen = { requests: 0, failures: [] as string[], outputs: new Set<number>() };
  const client = async () => {
    while (!signal.aborted) {
      seen.requests += 1;
      await askOnce(baseUrl).then(
        (answer) => seen.outputs.add(answer),
        (error: Error) => seen.failures.push(error.message),
      );
    }
  };
  for (let i = 0; i < CLIENTS; i++) void client();
  return seen;
}

/** Sends one request to the model `fraud` at the base URL `baseUrl`, and returns its output. */
async function askOnce(baseUrl: string): Promise<number> {
  const { status, body } = await sendOnce(`${baseUrl}/v2/models/fraud/infer`, TIMEOUT_MS, SAMPLE);
  if (status !== 200) throw new Error(`status ${status}: ${body.slice(0, 200)}`);
  const [output] = (
    JSON.parse(body) as { readonly outputs: readonly { readonly data: readonly number[] }[] }
  ).outputs;
  // Round away the error of a 32-bit float.
  return Number((output?.data[0] ?? Number.NaN).toFixed(3));
}
