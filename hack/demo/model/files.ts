/** An HTTPS server on this machine, from which the sidecars fetch the models' files. */

import { createHash } from 'node:crypto';
import { createServer } from 'node:https';
import { testCa } from '../../../sidecar/testing/certificate.ts';
import { tritonFiles } from '../../../test/models/servers.ts';

/** The body of each version's Python function. Null is a version with broken code. */
const VERSIONS: Readonly<Record<string, string | null>> = {
  1: 'return 1',
  2: 'return 1.05',
  3: null,
  4: 'return 5',
  5: 'time.sleep(90); return 1',
};

export type Host = {
  readonly ca: string;
  /** Returns the content of `model.json` for a version. */
  readonly pointer: (version: string) => string;
};

export async function startHost(address: string, signal: AbortSignal): Promise<Host> {
  const { ca, issue } = await testCa();
  const files = new Map<string, string>(
    Object.entries(VERSIONS).flatMap(([version, body]) =>
      Object.entries(tritonFiles(body)).map(([path, text]) => [`/${version}/${path}`, text] as const),
    ),
  );
  const server = createServer(await issue([address]), ({ url = '' }, response) => {
    const text = files.get(url);
    response.writeHead(text === undefined ? 404 : 200).end(text);
  });
  await new Promise<void>((resolve) => server.listen(0, address, resolve));
  signal.addEventListener('abort', () => server.close());
  const { port } = server.address() as { readonly port: number };
  const pointer = (version: string) => {
    const versionFiles = [...files].filter(([urlPath]) => urlPath.startsWith(`/${version}/`));
    const listed = versionFiles.map(([urlPath, text]) => ({
      path: urlPath.slice(version.length + 2),
      uri: `https://${address}:${port}${urlPath}`,
      sha256: createHash('sha256').update(text).digest('hex'),
    }));
    return JSON.stringify({ name: 'fraud', version, files: listed });
  };
  return { ca, pointer };
}
