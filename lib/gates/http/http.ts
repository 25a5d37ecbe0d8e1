import { isIPv6 } from 'node:net';
import pLimit from 'p-limit';
import { RE2JS } from 're2js';
import type { HttpSpec } from '../../../crds/gates/http.ts';
import { cut } from '../../text/cut.ts';
import { millis } from '../../../crds/duration.ts';
import { isLaborious } from '../../../crds/re2.ts';
import { type Expect, keysOf, loginKeys, tellAccess, tellExpect } from '../../../crds/access.ts';
import { authorization, tlsFor } from '../../http/auth-headers.ts';
import { type Judge, type Looked, lookFor, wrongWith } from '../../http/expect.ts';
import { hasSecret } from '../../kube/references.ts';
import { mayQuote, reasonOf } from '../../text/one-line.ts';
import { type InTurn, type Question, trustIn } from '../../http/ask.ts';
import { type Edge, type Gate, type GateRunner, type GatedPolicy, mistake, reachable, unknown } from '../gate.ts';
import { readKeys } from '../../kube/secret-keys.ts';

const TIMEOUT_MS = 5_000;
const BODY_BYTES = 64 * 1024;
/** Of one gate at once: then others have their turn. */
const AT_ONCE = 16;
const MESSAGE_MAX = 160;
const DOOR_MAX = 40;

export const http: GateRunner<HttpSpec> = {
  plan: ({ name, failures }) => ({ kind: 'answers', name, failures }),
  measure: httpGate,
};

type Asking = Pick<Edge, 'kube' | 'ask' | 'podOf' | 'inTurn' | 'askPod'>;
type TargetPod = ReturnType<typeof reachable>[number];
/** What is wrong with what that pod answers; null where nothing is. */
type Look = (pod: TargetPod, signal: AbortSignal) => Promise<string | null>;

/** Asks the pods themselves. A pod that does not answer is wrong: a gate that nobody answers must not pass. */
export function httpGate(spec: HttpSpec, edge: Asking): Gate {
  const expect = tellExpect(spec.expect);
  const expression = expect.matches === null ? null : expressionOf(expect.matches, edge.inTurn);
  return {
    name: spec.name,
    spec,
    firstMs: 0,
    everyMs: millis(spec.interval),
    measure: async ({ measure, policy }, signal) => {
      if (typeof expression === 'string') return mistake(expression);
      if (measure.canary.length === 0) return unknown('there is no pod to ask');
      const hasSidecars = policy.spec.handle.restart === undefined;
      const look =
        hasSidecars && keysOf(spec).length > 0
          ? throughSidecar(spec, expect, edge)
          : await fromHere(spec, { policy, expect, expression }, edge);
      if (typeof look === 'string') return mistake(look);
      const pods = reachable(measure, edge.podOf);
      const wrong = await pLimit(AT_ONCE).map(pods, async (pod) => {
        const message = await look(pod, signal);
        return message === null ? [] : [{ pod: pod.name, message: cut(`${pod.name}${message}`, MESSAGE_MAX) }];
      });
      return { kind: 'answers', asked: pods.map(({ uid }) => uid), wrong: wrong.flat() };
    },
  };
}

/** The sidecar has the login and the CA: the operator needs no right to Secrets, and no password crosses the network. */
function throughSidecar(spec: HttpSpec, expect: Expect, { askPod }: Asking): Look {
  const question = { port: spec.port, path: spec.path, access: { ...tellAccess(spec), expect }, timeoutMs: TIMEOUT_MS };
  return async ({ uid }) => {
    const message = await askPod(uid, question);
    return message === null ? null : `: ${message}`;
  };
}

type Judged = { readonly policy: GatedPolicy; readonly expect: Expect; readonly expression: Expression | null };

/** A sentence where the login or the CA is not to be had. */
async function fromHere(spec: HttpSpec, { policy, expect, expression }: Judged, edge: Asking): Promise<Look | string> {
  const { ask, podOf } = edge;
  const dial = await dialFor(spec, edge, policy.metadata.namespace);
  if (typeof dial === 'string') return dial;
  // An app may repeat the login that it was sent.
  const isQuoted = spec.auth === undefined && mayQuote(policy);
  const judgeOf = (uid: string): Judge => ({
    quote: (text) => (isQuoted && !hasSecret(podOf(uid) ?? {}) ? text : null),
    login: spec.auth?.secret.name ?? null,
    look: async (value) => (await expression?.look(value)) ?? 'matches',
  });
  // Which of its doors: an app may have several, and a gate be the only one to ask at this one.
  const door = cut(`:${spec.port}${spec.path}`, DOOR_MAX);
  return async ({ uid, ip }, signal) => {
    const answer = await ask({ ...questionOf(spec, ip), ...dial, timeoutMs: TIMEOUT_MS, maxBytes: BODY_BYTES }, signal);
    const message = answer.kind === 'answer' ? await wrongWith(answer, expect, judgeOf(uid)) : answer.message;
    return message === null ? null : `${door} ${message}`;
  };
}

function questionOf({ scheme, port, path }: HttpSpec, ip: string) {
  return { origin: `${scheme.toLowerCase()}://${isIPv6(ip) ? `[${ip}]` : ip}:${port}`, path, method: 'GET' } as const;
}

/** How to connect, and the login; a sentence where one of them is not to be had. */
async function dialFor(spec: HttpSpec, { kube, inTurn }: Asking, namespace: string): Promise<Pick<Question, 'tls' | 'headers'> | string> {
  const { ca, auth } = tellAccess(spec);
  const certificates = ca === null ? null : await readKeys(kube, namespace, [ca]);
  if (typeof certificates === 'string') return certificates;
  const secureContext = certificates === null ? null : await trustIn(certificates.values.join('\n'), inTurn);
  if (typeof secureContext === 'string') return secureContext;
  const login = auth === null ? null : await readKeys(kube, namespace, loginKeys(auth));
  if (typeof login === 'string') return login;
  return {
    // The name in the certificate is not checked: the pod is asked by its address.
    tls: secureContext === null ? tlsFor(undefined) : { secureContext, checkServerIdentity: () => undefined },
    ...(auth !== null && login !== null && { headers: { authorization: authorization(auth.type, login.values) } }),
  };
}

export type Expression = { readonly look: (text: string) => Promise<Looked> };

/** A user's expression, found anywhere in a text; or what is wrong with it. */
export function expressionOf(text: string, inTurn: InTurn): Expression | string {
  if (isLaborious(text)) return 'matches takes too long to read: use fewer counts such as {0,1000}, and with (?i) fewer classes of letters';
  try {
    RE2JS.compile(text);
    // A compiled expression may take a megabyte, and a namespace may have thousands of gates: none is kept.
    return { look: (value) => inTurn(async () => lookFor(RE2JS.compile(text), value)) };
  } catch (error) {
    return `matches is no expression: ${reasonOf(error)}`;
  }
}
