import { summaryLine, errorSummary, seconds } from '../../../lib/text/one-line.ts';

/**
 * A gRPC call with one message to the pod's own loopback. Its answer is not read: what went wrong is in the status, and throws a sentence. HTTP/2 takes memory, so it is loaded only
 * here.
 */
export async function callGrpc(port: number, path: string, message: Buffer, timeoutMs: number, signal: AbortSignal): Promise<void> {
  const http2 = await import('node:http2');
  const name = path.slice(path.lastIndexOf('/') + 1);
  const session = http2.connect(`http://127.0.0.1:${port}`);
  const over = AbortSignal.any([signal, AbortSignal.timeout(Math.max(1, Math.floor(timeoutMs)))]);
  try {
    await new Promise<void>((resolve, reject) => {
      const fail = (what: string) => reject(new Error(`${name} at port ${port} ${what}`));
      const late = () => fail(signal.aborted ? 'was left' : `did not answer within ${seconds(timeoutMs)}`);
      if (over.aborted) return late();
      over.addEventListener('abort', late, { once: true });
      let isConnected = false;
      session.on('connect', () => (isConnected = true));
      // The call hears of it, too, and says why.
      session.on('error', () => {});
      const call = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' });
      let status: unknown;
      let said = '';
      const read = (headers: Readonly<Record<string, unknown>>) => {
        status = headers['grpc-status'] ?? status;
        said = typeof headers['grpc-message'] === 'string' ? headers['grpc-message'] : said;
      };
      call.on('response', read).on('trailers', read);
      call.on('error', (error: Error) =>
        fail(isConnected ? `broke off: ${errorSummary(error)}` : `could not be called: ${errorSummary(error.cause ?? error)}`),
      );
      call.on('end', () => (status === '0' ? resolve() : fail(`answered status ${String(status)}: ${summaryLine(said, 200)}`)));
      call.resume();
      const length = Buffer.alloc(5);
      length.writeUInt32BE(message.length, 1);
      call.end(Buffer.concat([length, message]));
    });
  } finally {
    session.destroy();
  }
}
