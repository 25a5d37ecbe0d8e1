/** Creates objects that contain invalid UTF-8. Only a protobuf client can send them. */

import { buffer } from 'node:stream/consumers';
import { findCredentials } from '../../lib/kube/credentials.ts';
import { createTransport } from '../../lib/kube/transport.ts';
import { HANG_MS } from './until.ts';

/**
 * Creates a pod that never runs. One key in its volume has the byte 0xff. The API server cleans the
 * key in `spec`, and repeats the raw byte in `managedFields`. Returns the answer of the API server.
 * `as`: a user to impersonate.
 */
export async function createPodWithRawByte(
  namespace: string,
  name: string,
  as?: string,
): Promise<Buffer> {
  // The field numbers are those of k8s.io/api/core/v1/generated.proto.
  const csi = field(
    28,
    field(1, 'example.com'),
    field(4, field(1, Buffer.from([0x61, 0xff])), field(2, 'a')),
  );
  const volume = field(1, field(1, 'raw'), field(2, csi));
  const dropAll = field(1, field(2, 'ALL'));
  // A boolean field is its number shifted past wire type 0, followed by its value.
  const noEscalation = Buffer.from([7 << 3, 0]);
  const asNonRoot = Buffer.from([5 << 3, 1]);
  const restricted = field(
    15,
    dropAll,
    asNonRoot,
    noEscalation,
    field(11, field(1, 'RuntimeDefault')),
  );
  const container = field(2, field(1, 'app'), field(2, 'none'), restricted);
  const schedulerName = field(19, 'nobody');
  const pod = [field(1, field(1, name)), field(2, volume, container, schedulerName)];
  // Kubernetes' envelope: the magic bytes, the API version and kind, and then the object.
  const body = Buffer.concat([
    Buffer.from('k8s\0'),
    field(1, field(1, 'v1'), field(2, 'Pod')),
    field(2, ...pod),
  ]);

  const transport = createTransport(await findCredentials(), 'test');
  try {
    const answer = await transport.send({
      method: 'POST',
      path: `/api/v1/namespaces/${namespace}/pods`,
      headers: {
        'content-type': 'application/vnd.kubernetes.protobuf',
        ...(as !== undefined && { 'impersonate-user': as }),
      },
      body,
      over: 'call',
      signal: AbortSignal.timeout(HANG_MS),
    });
    const bytes = await buffer(answer.body.stream() as ReadableStream);
    if (answer.httpStatusCode !== 201)
      throw new Error(`the pod was not created: ${bytes.toString()}`);
    return bytes;
  } finally {
    await transport.close();
  }
}

/** A protobuf field that holds a text or a message. */
function field(number: number, ...parts: readonly (string | Buffer)[]): Buffer {
  const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.from([...varint((number << 3) | 2), ...varint(bytes.length), ...bytes]);
}

function varint(value: number): readonly number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...varint(value >> 7)];
}
