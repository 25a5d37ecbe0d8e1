/** Clients of a model, in the Open Inference Protocol V2: each asks again as soon as it is answered, over a connection of its own. */

import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { SAMPLE } from './manifests.ts';

export type Clients = {
  readonly count: () => number;
  readonly failures: () => readonly string[];
  /** Each answer that ever came, once. */
  readonly heard: () => readonly number[];
};

const CLIENTS = 2;
/** A slow answer is none that failed: a busy machine starts five servers at once. */
const TIMEOUT_MS = 30_000;

export function clients(at: string, signal: AbortSignal): Clients {
  const failures: string[] = [];
  const acknowledged = new Set<number>();
  let count = 0;
  const client = async () => {
    while (!signal.aborted) {
      count += 1;
      await askOnce(at).then(
        (answer) => void acknowledged.add(answer),
        (error: Error) => void failures.push(error.message),
      );
    }
  };
  for (let i = 0; i < CLIENTS; i++) void client();
  return { count: () => count, failures: () => failures, heard: () => [...acknowledged] };
}

/** What the model `fraud` answers there. */
export function askOnce(at: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const sent = request(`${at}/v2/models/fraud/infer`, { method: 'POST', agent: false, timeout: TIMEOUT_MS }, (response) => {
      text(response).then((body) => {
        if (response.statusCode !== 200) return reject(new Error(`status ${response.statusCode}: ${body.slice(0, 200)}`));
        const [output] = (JSON.parse(body) as { readonly outputs: readonly { readonly data: readonly number[] }[] }).outputs;
        // Of a 32-bit number.
        resolve(Number((output?.data[0] ?? Number.NaN).toFixed(3)));
      }, reject);
    });
    sent.on('error', reject).on('timeout', () => sent.destroy(new Error(`no answer within ${TIMEOUT_MS} ms`)));
    sent.end(SAMPLE);
  });
}
