/** Clients of a model, which use the Open Inference Protocol V2. Each client sends its next request as soon as it has a response. */

import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { SAMPLE } from './manifests.ts';

export type Clients = {
  readonly count: () => number;
  readonly failures: () => readonly string[];
  /** The distinct values that the model has returned. */
  readonly outputs: () => readonly number[];
};

const CLIENTS = 2;
/** The timeout is long, because five servers may start at once on a busy machine. */
const TIMEOUT_MS = 30_000;

export function clients(baseUrl: string, signal: AbortSignal): Clients {
  const failures: string[] = [];
  const outputs = new Set<number>();
  let count = 0;
  const client = async () => {
    while (!signal.aborted) {
      count += 1;
      await askOnce(baseUrl).then(
        (answer) => void outputs.add(answer),
        (error: Error) => void failures.push(error.message),
      );
    }
  };
  for (let i = 0; i < CLIENTS; i++) void client();
  return { count: () => count, failures: () => failures, outputs: () => [...outputs] };
}

/** Sends one request to the model `fraud` at the base URL `baseUrl`, and returns its output. */
export function askOnce(baseUrl: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const sent = request(`${baseUrl}/v2/models/fraud/infer`, { method: 'POST', agent: false, timeout: TIMEOUT_MS }, (response) => {
      text(response).then((body) => {
        if (response.statusCode !== 200) return reject(new Error(`status ${response.statusCode}: ${body.slice(0, 200)}`));
        const [output] = (JSON.parse(body) as { readonly outputs: readonly { readonly data: readonly number[] }[] }).outputs;
        // Round away the error of a 32-bit float.
        resolve(Number((output?.data[0] ?? Number.NaN).toFixed(3)));
      }, reject);
    });
    sent.on('error', reject).on('timeout', () => sent.destroy(new Error(`no answer within ${TIMEOUT_MS} ms`)));
    sent.end(SAMPLE);
  });
}
