/**
 * The gate `http` sends a request to each pod on the candidate (the canary). If they fail, pods on
 * stable (the control) are asked too.
 */

import pLimit from 'p-limit';
import { RE2JS } from 're2js';
import {
  accessToWire,
  type Expect,
  expectToWire,
  keysOf,
  type LoginFault,
} from '../../../crds/access.ts';
import { millis } from '../../../crds/duration.ts';
import type { HttpSpec } from '../../../crds/gates/http.ts';
import { isSlowToCompile } from '../../../crds/re2.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { readKeys } from '../../access/secret-keys.ts';
import { tlsFor } from '../../http/auth-headers.ts';
import {
  checkAnswer,
  type JudgeOptions,
  type MatchResult,
  matchExpression,
} from '../../http/expect.ts';
import { type InTurn, loadCa, originAt } from '../../http/http-client.ts';
import { createTokenCache, type TokenCache } from '../../http/oauth2.ts';
import { readLogin } from '../../http/read-login.ts';
import { cut } from '../../text/cut.ts';
import { mayQuote, reasonOf } from '../../text/one-line.ts';
import { Problem } from '../../text/problem.ts';
import { hasSecret } from '../../workloads/pod-spec.ts';
import {
  type Gate,
  type GateContext,
  type GateRunner,
  mistake,
  type Outcome,
  type ReachablePod,
  reachable,
  unknown,
} from '../gate.ts';

const LIMITS = { timeoutMs: 5_000, maxBytes: 64 * 1024 };
/**
 * The delay of the first probe. An app still serves its old config for a moment after a reload. A
 * short bake has only this one probe.
 */
export const FIRST_PROBE_MS = 2_000;
/** The most requests of one gate at once, so that other gates get their turn. */
export const MAX_CONCURRENT_REQUESTS = 16;
const MAX_MESSAGE_LENGTH = 160;
/** The message of a failed login ends with advice. */
const MAX_LOGIN_MESSAGE_LENGTH = 300;
const MAX_ENDPOINT_LENGTH = 40;

export const http: GateRunner<HttpSpec> = {
  plan: ({ name, failures }) => ({ kind: 'answers', name, failures }),
  measure: httpGate,
};

/** Sends the request to one pod. Resolves to what is wrong with the answer, or null. */
type Probe = (pod: ReachablePod, signal: AbortSignal) => Promise<Fault | null>;
/** `isBlocked`: the request timed out or was reset, as behind a NetworkPolicy or a strict mesh. */
type Fault = {
  readonly message: string;
  readonly isBlocked?: boolean;
  readonly isServerError?: boolean;
  readonly login?: LoginFault;
};

const BLOCKED_CODES = /TOO_SLOW|TIMEOUT|TIMEDOUT|RESET|SOCKET|UNREACH|EPIPE/;
/** How many pods on stable are probed when the canary fails. */
export const MAX_CONTROL_PODS = 3;

/**
 * Sends a request to each canary pod. A failure counts only if a pod on stable passes the gate. The
 * gate cannot pass without answers.
 */
export function httpGate(spec: HttpSpec, context: GateContext): Gate {
  const expect = expectToWire(spec.expect);
  const expression = expect.matches === null ? null : expressionOf(expect.matches, context.inTurn);
  const tokens = createTokenCache();
  return {
    name: spec.name,
    spec,
    firstMs: FIRST_PROBE_MS,
    everyMs: millis(spec.interval),
    measure: async ({ measure, policy }, signal) => {
      if (expression instanceof Problem) return mistake(expression.message);
      if (measure.canary.length === 0) return unknown('there is no pod to ask');
      const hasSidecars = policy.spec.handle.restart === undefined;
      const throughSidecar = probeThroughSidecar(spec, expect, context);
      const sidecarHasCredentials = hasSidecars && keysOf(spec).length > 0;
      const probe = sidecarHasCredentials
        ? throughSidecar
        : await probeDirectly(spec, { policy, expect, expression, tokens }, context);
      if (probe instanceof Problem) return mistake(probe.message);
      const fallback = hasSidecars && !sidecarHasCredentials ? throughSidecar : null;

      const pods = reachable(measure.canary, context.podOf);
      const allFaults = await probeAll(pods, probe, fallback, signal);
      // A pod that has no login to send says nothing about the edit.
      const faults = allFaults.filter(({ login }) => login !== 'unavailable');
      if (faults.length === 0 && allFaults[0]) return mistake(allFaults[0].message);

      const asked = pods.map(({ uid }) => uid);
      const control = reachable(measure.control, context.podOf).slice(0, MAX_CONTROL_PODS);
      if (faults.length === 0) {
        // A new password may be the only one that still works. Other edits often make the canary
        // pass a gate that was written for them, which is no cure.
        const mayCure = measure.secretChange !== undefined && asked.length > 0;
        const onStable = mayCure ? await probeAll(control, probe, null, signal) : [];
        const errors = onStable.filter(({ isServerError }) => isServerError).length;
        const isCure = errors > 0 && errors === control.length;
        return { kind: 'answers', asked, wrong: [], ...(isCure && { failsOnlyOnStable: true }) };
      }

      const controlFaults = await probeAll(control, probe, fallback, signal);
      const askedControl = dropPodsWithoutLogin(control, controlFaults);
      const doubt = findDoubt({ pods, faults }, askedControl, measure.wave);
      if (doubt !== null) return doubt;
      return {
        kind: 'answers',
        asked,
        wrong: faults.map(({ pod, message }) => ({ pod, message })),
      };
    },
  };
}

type Probed = { readonly pods: readonly ReachablePod[]; readonly faults: readonly Fault[] };

/** A pod that has no login to send was not asked, so it has neither passed nor failed. */
function dropPodsWithoutLogin(
  pods: readonly ReachablePod[],
  faults: readonly (Fault & { readonly pod: string })[],
): Probed {
  const dropped = new Set(
    faults.filter(({ login }) => login === 'unavailable').map(({ pod }) => pod),
  );
  return {
    pods: pods.filter(({ name }) => !dropped.has(name)),
    faults: faults.filter(({ pod }) => !dropped.has(pod)),
  };
}

/**
 * Returns an outcome that holds the rollout if the canary's faults prove nothing against the edit.
 */
export function findDoubt(canary: Probed, control: Probed, wave: number): Outcome | null {
  const { pods, faults } = canary;
  const isBlocked = faults.length === pods.length && faults.every((it) => it.isBlocked);
  const [example] = control.faults;
  const stableFailsToo = example !== undefined && control.faults.length === control.pods.length;
  if (stableFailsToo) {
    if (example.login) return mistake(example.message);
    const summary = isBlocked ? 'the pods cannot be reached' : 'the gate proves nothing';
    const message = `${summary}: pods on stable fail it, too: ${example.message}`;
    return { kind: 'unknown', message, mistake: true, ...(!isBlocked && { isOutage: true }) };
  }
  const [first] = faults;
  if (first === undefined || control.pods.length > 0) return null;
  // Only a pod on stable that accepts the login can show that the edit has broken it.
  if (faults.every(({ login }) => login)) return mistake(first.message);
  // Only a pod on stable or an earlier wave can show that the operator is able to reach pods.
  return isBlocked && wave === 0 ? mistake(`the pods cannot be reached: ${first.message}`) : null;
}

/**
 * Probes the pods, and returns their faults. After a failure, `fallback` repeats the request from
 * inside the pod, because a mesh may block the operator or respond in the app's place. Its result
 * counts if it succeeds, or if the first request was blocked.
 */
async function probeAll(
  pods: readonly ReachablePod[],
  probe: Probe,
  fallback: Probe | null,
  signal: AbortSignal,
) {
  const faults = await pLimit(MAX_CONCURRENT_REQUESTS).map(pods, async (pod) => {
    let fault = await probe(pod, signal);
    if (fault !== null && fallback !== null) {
      const inside = await fallback(pod, signal);
      if (inside === null || fault.isBlocked) fault = inside;
    }
    if (fault === null) return [];
    const maxLength = fault.login ? MAX_LOGIN_MESSAGE_LENGTH : MAX_MESSAGE_LENGTH;
    const message = cut(`${pod.name}${fault.message}`, maxLength);
    return [{ ...fault, pod: pod.name, message }];
  });
  return faults.flat();
}

/**
 * The sidecar has the login and the CA: the operator needs no right to Secrets, and no password
 * crosses the network.
 */
function probeThroughSidecar(spec: HttpSpec, expect: Expect, { askPod }: GateContext): Probe {
  const question = {
    port: spec.port,
    path: spec.path,
    access: { ...accessToWire(spec), expect },
    timeoutMs: LIMITS.timeoutMs,
  };
  return async ({ uid }) => {
    const fault = await askPod(uid, question);
    if (typeof fault === 'string') return { message: `: ${fault}` };
    return fault && { ...fault, message: `: ${fault.message}` };
  };
}

type Expectation = {
  readonly policy: ReloadPolicy;
  readonly expect: Expect;
  readonly expression: Expression | null;
  readonly tokens: TokenCache;
};

/**
 * Sends the requests from the operator. Returns a Problem if the login or the CA cannot be read.
 */
async function probeDirectly(
  spec: HttpSpec,
  { policy, expect, expression, tokens }: Expectation,
  { kube, ask, askServer, podOf, inTurn }: GateContext,
): Promise<Probe | Problem> {
  const { namespace } = policy.metadata;
  const login = await readLogin(spec.auth, null, { kube, namespace, askServer, tokens });
  if (login instanceof Problem) return login;
  const { ca } = accessToWire(spec);
  const certificates = ca === null ? null : await readKeys(kube, namespace, [ca]);
  if (certificates instanceof Problem) return certificates;
  const secureContext =
    certificates === null ? null : await loadCa(certificates.values.join('\n'), inTurn, login.tls);
  if (secureContext instanceof Problem) return secureContext;
  // The name in the certificate is not checked: the pod is asked by its address.
  const tls =
    secureContext === null
      ? { ...tlsFor(undefined), ...login.tls }
      : { secureContext, checkServerIdentity: () => undefined };
  // An app may repeat the login that it was sent.
  const mayQuoteAnswers = spec.auth === undefined && mayQuote(policy);
  const judgeOptionsFor = (uid: string): JudgeOptions => ({
    quote: (text) => (mayQuoteAnswers && !hasSecret(podOf(uid) ?? {}) ? text : null),
    match: async (value) => (await expression?.probe(value)) ?? 'matches',
  });
  // Messages name the port and path, because an app may have several endpoints.
  const endpoint = cut(`:${spec.port}${spec.path}`, MAX_ENDPOINT_LENGTH);
  const request = {
    path: spec.path,
    method: 'GET',
    tls,
    headers: login.headers,
    ...LIMITS,
  } as const;
  return async ({ uid, ip }, signal) => {
    const origin = originAt(spec.scheme.toLowerCase(), ip, spec.port);
    const answer = await ask({ ...request, origin }, signal);
    const message =
      answer.kind === 'answer'
        ? await checkAnswer(answer, expect, judgeOptionsFor(uid))
        : answer.message;
    if (message === null) return null;
    const rejection = login.noteRejection(answer);
    if (rejection !== null) return { message: `${endpoint} ${rejection}`, login: 'rejected' };
    const isBlocked = answer.kind === 'no answer' && BLOCKED_CODES.test(answer.code ?? '');
    const isServerError = answer.kind === 'answer' && answer.status >= 500;
    return { message: `${endpoint} ${message}`, isBlocked, isServerError };
  };
}

export type Expression = { readonly probe: (text: string) => Promise<MatchResult> };

/**
 * Checks a user's regular expression, which may match anywhere in a text. Returns a Problem if it
 * is invalid or too costly.
 */
export function expressionOf(text: string, inTurn: InTurn): Expression | Problem {
  if (isSlowToCompile(text))
    return new Problem(
      'matches takes too long to read: use fewer counts such as {0,1000}, and with (?i) fewer classes of letters',
    );
  try {
    RE2JS.compile(text);
    // A compiled expression may take a megabyte, and a namespace may have thousands of gates: none
    // is kept.
    return { probe: (value) => inTurn(async () => matchExpression(RE2JS.compile(text), value)) };
  } catch (error) {
    return new Problem(`matches is not a valid expression: ${reasonOf(error)}`);
  }
}
