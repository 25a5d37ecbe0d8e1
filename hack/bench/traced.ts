import { connectAs, type Kube } from '../../lib/kube/client.ts';
import { findCredentials } from '../../lib/kube/credentials.ts';

/** Version, trace, parent, and that it is wanted (W3C Trace Context). One trace for all: whoever reads the spans tells them apart by their times. */
const TRACEPARENT = `00-${'1'.repeat(32)}-${'1'.repeat(16)}-01`;

/** Asks the API server to trace what we send, so that it can leave out all others. It does so for its admins. */
export async function connectTraced(): Promise<Kube> {
  const credentials = await findCredentials(undefined, process.env);
  const read = async () => {
    const credential = await credentials.read();
    return { ...credential, headers: { ...credential.headers, traceparent: TRACEPARENT } };
  };
  return connectAs({ ...credentials, read }, { version: 'bench' });
}
