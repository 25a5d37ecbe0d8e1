/** The child process of writes.ts. It runs a fake sidecar for each dial that its parent sends, until the parent disconnects. */

import type { Session } from '../../sidecar/link/operator-stream.ts';
import { type Dial, startFakeSidecar } from './fake-sidecar.ts';

/** The pause keeps the dials below the operator's rate limit. */
const BETWEEN_DIALS_MS = 10;

const sessions: Session[] = [];

process.on('message', (dials: readonly Dial[]) => {
  void dialAll(dials);
});
process.on('disconnect', () => {
  for (const session of sessions) session.close();
});

async function dialAll(dials: readonly Dial[]): Promise<void> {
  for (const dial of dials) {
    sessions.push(startFakeSidecar(dial));
    await new Promise((resolve) => setTimeout(resolve, BETWEEN_DIALS_MS));
  }
}
