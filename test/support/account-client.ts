import { connectAs, type Kube } from '../../lib/kube/client.ts';
import { findCredentials } from '../../lib/kube/transport.ts';
import { kubectl } from './kubectl.ts';

/** A client with a real token of a ServiceAccount, and no other credentials. */
export async function connectAsAccount(namespace: string, account: string): Promise<Kube> {
  const found = await findCredentials(undefined, process.env);
  const token = (await kubectl(['create', 'token', account, '-n', namespace])).trim();
  const read = async () => {
    const { tls } = await found.read();
    return {
      headers: { authorization: `Bearer ${token}` },
      tls: { ...(tls.ca !== undefined && { ca: tls.ca }) },
    };
  };
  return connectAs({ ...found, read }, { version: 'test' });
}
