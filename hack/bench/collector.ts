import { rmSync } from 'node:fs';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import { type Span, spansIn } from './spans.ts';

export type Collector = {
  readonly spans: readonly Span[];
  readonly close: () => void;
};

/** Ahead of a message of gRPC: whether it is compressed, and its length. */
const PREFIX = 5;

/** Takes what a program exports to `unix://SOCKET` by OTLP over gRPC, and keeps those spans that are wanted. */
export async function collectSpans(socket: string, isWanted: (span: Span) => boolean): Promise<Collector> {
  const spans: Span[] = [];
  const server = createServer();
  server.on('stream', (stream) => {
    void messageOf(stream).then((message) => {
      spans.push(...spansIn(message).filter(isWanted));
      stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.end(Buffer.alloc(PREFIX)); // an empty message: all were taken
    });
  });
  rmSync(socket, { force: true }); // of a run that was killed
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(socket, resolve));
  return { spans, close: () => void server.close() };
}

async function messageOf(stream: ServerHttp2Stream): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream as AsyncIterable<Buffer>) chunks.push(chunk);
  return Buffer.concat(chunks).subarray(PREFIX);
}
