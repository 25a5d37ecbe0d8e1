/** Converts the response to a Prometheus instant query into a gate's measurement. */

import type { HttpAnswer } from '../../http/http-client.ts';
import { cut } from '../../text/cut.ts';
import { parseJson } from '../../text/json.ts';
import { firstLine } from '../../text/one-line.ts';
import { mistake, type Outcome, unknown } from '../gate.ts';

const MAX_MESSAGE_LENGTH = 160;
export const MAX_ORIGIN_LENGTH = 60;
/**
 * If there are more values, only the smallest and the largest are kept. These two decide whether
 * `min` and `max` hold.
 */
const MAX_VALUES = 16;

/**
 * Converts the answer to an instant query. `mayQuoteErrors`: errors may be quoted, because no token
 * was sent that they could repeat. All answers that are not from Prometheus get the same message.
 * Otherwise a policy's author could scan ports through the operator.
 */
export function readAnswer(answer: HttpAnswer, origin: string, mayQuoteErrors: boolean): Outcome {
  const server = `Prometheus at ${cut(origin, MAX_ORIGIN_LENGTH)}`;
  if (answer.kind === 'never asked') return mistake(`${server} ${answer.message}`);
  const body = answer.kind === 'answer' ? ((parseJson(answer.body) ?? null) as Body | null) : null;
  if (answer.kind !== 'answer' || !isPrometheusBody(body))
    return unknown(`${server} returned an unreadable response: ${HINT}`);
  const quote = (text: unknown) =>
    mayQuoteErrors && typeof text === 'string' ? `: ${firstLine(text, MAX_MESSAGE_LENGTH)}` : '';
  if (body.status === 'error') {
    const isRefused = answer.status === 400 || answer.status === 422;
    return isRefused
      ? mistake(`${server} refuses the query${quote(body.error)}`)
      : unknown(`${server} cannot answer now${quote(body.error)}`);
  }
  // A store that is down may have held all the errors, so a partial answer proves nothing.
  const warning = findWarningAboutData(body);
  if (warning !== undefined || body.isPartial === true)
    return unknown(`${server} returned a partial answer${quote(warning)}`);
  const { resultType, result } = body.data ?? {};
  if (resultType === 'scalar') return readSamples([{ value: result }]);
  if (resultType === 'vector' && Array.isArray(result))
    return readSamples(result as readonly Sample[]);
  return mistake(
    `the query returns a ${firstLine(String(resultType), 20)}: an instant vector or a scalar is needed`,
  );
}

const HINT =
  'see prometheus.address, prometheus.token and prometheus.ca, and whether the query has very many values';

type Body = {
  readonly status?: unknown;
  readonly errorType?: unknown;
  readonly error?: unknown;
  /** Prometheus and Thanos add a warning for each store that did not answer. */
  readonly warnings?: unknown;
  /** VictoriaMetrics sets this if a storage node did not answer. */
  readonly isPartial?: unknown;
  readonly data?: { readonly resultType?: unknown; readonly result?: unknown };
};

function isPrometheusBody(body: Body | null): body is Body {
  if (body?.status === 'success') return typeof body.data?.resultType === 'string';
  return body?.status === 'error' && typeof body.errorType === 'string';
}

/**
 * These warnings are about the query, such as a `rate()` of a metric that may be no counter. The
 * data is complete. Prometheus lists ten warnings, and then says how many it has omitted. An
 * omitted warning may be about the data.
 */
const ABOUT_QUERY = /^PromQL (?:info|warning)\b/;

function findWarningAboutData({ warnings }: Body): string | undefined {
  const all: readonly unknown[] = Array.isArray(warnings) ? warnings : [];
  return all.filter((it) => typeof it === 'string').find((it) => !ABOUT_QUERY.test(it));
}

/** `[time, "0.5"]`; a native histogram has none. */
type Sample = { readonly value?: unknown };

export function readSamples(samples: readonly Sample[]): Outcome {
  const values = samples.flatMap((sample) => {
    const value: unknown = Array.isArray(sample?.value) ? sample.value[1] : undefined;
    const number = typeof value === 'string' ? parseSampleValue(value) : Number.NaN;
    // NaN counts as no data. It comes from 0/0, when the app had no requests.
    return Number.isNaN(number) ? [] : [number];
  });
  const kept =
    values.length <= MAX_VALUES
      ? values
      : [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))];
  return { kind: 'values', values: kept };
}

function parseSampleValue(text: string): number {
  if (text === '+Inf') return Number.POSITIVE_INFINITY;
  if (text === '-Inf') return Number.NEGATIVE_INFINITY;
  return text === '' ? Number.NaN : Number(text);
}
