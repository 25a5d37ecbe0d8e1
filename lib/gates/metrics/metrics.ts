import type { MetricsSpec } from '../../../crds/gates/metrics.ts';
import { millis } from '../../../crds/duration.ts';
import type { Measure } from '../../../operator/plan/situation.ts';
import { type GateContext, type Gate, type GateRunner, mistake, type Outcome, type PodOf, unknown } from '../gate.ts';
import { readSecret, readSecretFor } from '../../kube/secret-keys.ts';
import { type HttpAnswer, loadCa } from '../../http/ask.ts';
import { cut } from '../../text/cut.ts';
import { firstLine } from '../../text/one-line.ts';

const TIMEOUT_MS = 10_000;
const MAX_BODY_BYTES = 1024 * 1024;
/** The most pod names for {{canary}}, and for {{control}}. More names make the query slow, and a sample is enough. */
const MAX_NAMES = 100;
/** The longest query after the names are filled in. 400 times {{canary}} would be 10 MB. */
const MAX_QUERY_LENGTH = 256 * 1024;
/** Matches no pod. An empty expression would match every series without the label. */
const NO_POD = '-';
/** The characters that are valid in a header. */
const VALID_TOKEN = /^[\x21-\x7e]+$/;

/** This placeholder becomes the names of pods on stable, for comparison. */
const CONTROL = '{{control}}';

export const metrics: GateRunner<MetricsSpec> = {
  plan: ({ name, prometheus, min = null, max = null, failures, noData, dryRun }) => {
    const comparesControl = prometheus.query.includes(CONTROL);
    return { kind: 'values', name, min, max, failures, noData, dryRun, comparesControl };
  },
  measure: metricsGate,
};

/** Queries Prometheus. The first query waits for one interval, because Prometheus has no data of the bake before that. */
export function metricsGate(spec: MetricsSpec, { kube, ask, inTurn, podOf }: Pick<GateContext, 'kube' | 'ask' | 'inTurn' | 'podOf'>): Gate {
  const { address, query, token, ca } = spec.prometheus;
  const base = new URL(address);
  return {
    name: spec.name,
    spec,
    firstMs: millis(spec.interval),
    everyMs: millis(spec.interval),
    measure: askPrometheus,
  };

  async function askPrometheus({ policy, measure }: Parameters<Gate['measure']>[0], signal: AbortSignal): Promise<Outcome> {
    const { namespace } = policy.metadata;
    const [bearer, certificates] = await Promise.all([readSecretFor(base.origin, kube, namespace, token), readSecret(kube, namespace, ca)]);
    if (typeof bearer === 'string') return mistake(bearer);
    if (typeof certificates === 'string') return mistake(certificates);
    const secureContext = certificates && (await loadCa(certificates.value, inTurn));
    if (typeof secureContext === 'string') return mistake(secureContext);
    if (bearer && !VALID_TOKEN.test(bearer.value))
      return mistake(`the key ${token?.secret.key} of Secret ${token?.secret.name} is no token`);
    const expanded = expandQuery(query, measure, podOf);
    if (expanded.length > MAX_QUERY_LENGTH)
      return mistake(`the query has ${expanded.length} characters with the names of pods in it: use {{canary}} and {{control}} less often`);
    const answer = await ask(
      {
        origin: base.origin,
        path: `${base.pathname.replace(/\/+$/, '')}/api/v1/query`,
        method: 'POST',
        headers: {
          'content-type': 'application/x-www-form-urlencoded',
          accept: 'application/json',
          ...(bearer && { authorization: `Bearer ${bearer.value}` }),
        },
        body: new URLSearchParams({ query: expanded, timeout: `${TIMEOUT_MS / 1000}s` }).toString(),
        tls: secureContext ? { secureContext } : {},
        timeoutMs: TIMEOUT_MS,
        maxBytes: MAX_BODY_BYTES,
      },
      signal,
    );
    // A policy's author chooses the server, and its answer may take 90 ms to parse. So namespaces take turns.
    return await inTurn(async () => readAnswer(answer, base.origin, bearer === null));
  }
}

/**
 * Replaces `{{canary}}` and `{{control}}` by an expression such as `(?:web-1|web-2[.]a)`. Unlike a backslash, `[.]` works in any quotes.
 */
export function expandQuery(query: string, { canary, control }: Measure, podOf: PodOf): string {
  const namesOf = (uids: readonly string[]) => {
    const names = uids.flatMap((uid) => podOf(uid)?.name ?? []).slice(0, MAX_NAMES);
    return names.length === 0 ? NO_POD : `(?:${names.map((name) => name.replaceAll('.', '[.]')).join('|')})`;
  };
  return query.replaceAll('{{canary}}', () => namesOf(canary)).replaceAll(CONTROL, () => namesOf(control));
}

const MAX_MESSAGE_LENGTH = 160;
const MAX_ORIGIN_LENGTH = 60;
/** If there are more values, only the smallest and the largest are kept. These two decide whether `min` and `max` hold. */
const MAX_VALUES = 16;

/**
 * Converts the answer to an instant query. `mayQuoteErrors`: errors may be quoted, because no token was sent that they could repeat.
 * All answers that are not from Prometheus get the same message. Otherwise a policy's author could scan ports through the operator.
 */
export function readAnswer(answer: HttpAnswer, origin: string, mayQuoteErrors: boolean): Outcome {
  const server = `Prometheus at ${cut(origin, MAX_ORIGIN_LENGTH)}`;
  if (answer.kind === 'never asked') return mistake(`${server} ${answer.message}`);
  const body = answer.kind === 'answer' ? parseBody(answer.body) : null;
  if (answer.kind !== 'answer' || !isPrometheusBody(body)) return unknown(`${server} gives no answer that can be read: ${HINT}`);
  return readBody(answer.status, body, server, mayQuoteErrors);
}

const HINT = 'see prometheus.address, prometheus.token and prometheus.ca, and whether the query has very many values';

type Body = {
  readonly status?: unknown;
  readonly errorType?: unknown;
  readonly error?: unknown;
  readonly data?: { readonly resultType?: unknown; readonly result?: unknown };
};

function isPrometheusBody(body: Body | null): body is Body {
  if (body?.status === 'success') return typeof body.data?.resultType === 'string';
  return body?.status === 'error' && typeof body.errorType === 'string';
}

function readBody(status: number, body: Body, server: string, mayQuoteErrors: boolean): Outcome {
  if (body.status === 'error') {
    const detail = mayQuoteErrors && typeof body.error === 'string' ? `: ${firstLine(body.error, MAX_MESSAGE_LENGTH)}` : '';
    const isRefused = status === 400 || status === 422;
    return isRefused ? mistake(`${server} refuses the query${detail}`) : unknown(`${server} cannot answer now${detail}`);
  }
  const { resultType, result } = body.data ?? {};
  if (resultType === 'scalar') return valuesOf([{ value: result }]);
  if (resultType === 'vector' && Array.isArray(result)) return valuesOf(result as readonly Sample[]);
  return mistake(`the query answers a ${firstLine(String(resultType), 20)}: an instant vector or a scalar is needed`);
}

/** `[time, "0.5"]`; a native histogram has none. */
type Sample = { readonly value?: unknown };

function valuesOf(samples: readonly Sample[]): Outcome {
  const values = samples.flatMap((sample) => {
    const value: unknown = Array.isArray(sample?.value) ? sample.value[1] : undefined;
    const number = typeof value === 'string' ? numberOf(value) : Number.NaN;
    // NaN counts as no data. It comes from 0/0, when the app had no requests.
    return Number.isNaN(number) ? [] : [number];
  });
  const kept = values.length <= MAX_VALUES ? values : [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))];
  return { kind: 'values', values: kept };
}

function numberOf(text: string): number {
  if (text === '+Inf') return Number.POSITIVE_INFINITY;
  if (text === '-Inf') return Number.NEGATIVE_INFINITY;
  return text === '' ? Number.NaN : Number(text);
}

function parseBody(text: string): Body | null {
  try {
    return JSON.parse(text) as Body | null;
  } catch {
    return null;
  }
}
