import { isUtf8 } from 'node:buffer';
import type { Verify } from '../../lib/protocol/protocol.ts';
import type { Quote } from '../log/quote.ts';
import { summaryLine, seconds } from '../../lib/text/one-line.ts';
import { atPath } from '../../lib/http/expect.ts';
import { type Answer, ask, type Asking, quotingFor } from './loopback.ts';
import type { Look } from './verify-workers.ts';

/** Asks the app what it runs. `expected` is trimmed; where it comes from a Secret neither it nor the answer is told. Null: its answer is not compared. */
export async function lookOverHttp(
  verify: Extract<Verify, { kind: 'http' }>,
  expected: string | null,
  tookMs: number,
  timeoutMs: number,
  signal: AbortSignal,
  context: Asking,
): Promise<Look> {
  const { port, path, access, jsonPath, equals } = verify;
  const answer = await ask({ port, path, method: 'GET', headers: [], access }, timeoutMs, signal, context);
  if (answer.kind === 'failed')
    return { kind: 'not yet', because: answer.because, absent: answer.absent === true, late: answer.late === true };
  if (expected === null) return { kind: 'proved' };
  const said = valueIn(answer, jsonPath, quotingFor(access, context.quote));
  if (said.value === expected) return { kind: 'proved' };
  const secret = typeof equals === 'object' && equals?.source.startsWith('secrets/') === true;
  if (secret) return { kind: 'not yet', because: `${answer.asked} did not answer with the value expected within ${seconds(tookMs)}` };
  return {
    kind: 'not yet',
    because: `${answer.asked} answered ${said.shown} for ${seconds(tookMs)}, not ${quoted(expected)}`,
  };
}

/** Null: no value that could be compared. */
type Said = { readonly value: string | null; readonly shown: string };

function valueIn({ body, encoding }: Extract<Answer, { kind: 'answer' }>, jsonPath: string | null, quote: Quote): Said {
  if (encoding !== undefined && encoding !== 'identity')
    return { value: null, shown: `a body in ${shownOf(encoding, quote, 'an encoding')} (the sidecar does not decode it)` };
  // Decoded, other bytes might look like those expected.
  if (!isUtf8(body)) return { value: null, shown: 'bytes that are no UTF-8' };
  const text = body.toString('utf8');
  if (jsonPath === null) return plain(text, quote);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    const said = quote(text);
    // The parser's own words have a piece of the body in them, cut anywhere.
    return { value: null, shown: said === null ? 'no JSON' : `no JSON (${quoted(said)})` };
  }
  const found = atPath(value, jsonPath);
  if (found === undefined) return { value: null, shown: `nothing at ${jsonPath}` };
  return plain(typeof found === 'string' ? found : written(found), quote);
}

/** What is nested too deeply to be written is not what anybody expects. */
function written(value: unknown): string {
  try {
    return JSON.stringify(value);
  } catch {
    return '[…';
  }
}

function plain(text: string, quote: Quote): Said {
  return { value: text.trim(), shown: shownOf(text, quote, 'something else') };
}

function shownOf(text: string, quote: Quote, otherwise: string): string {
  const said = quote(text);
  return said === null ? otherwise : quoted(said);
}

function quoted(text: string): string {
  return JSON.stringify(summaryLine(text, 80));
}
