/** The child process of alone.ts. It runs only the server that sidecars connect to (the link), without an API server or reconciles. */

import { issue, makeAuthority } from '../../lib/pki/certificates.ts';
import { claimsOf } from '../../operator/link/authenticate.ts';
import { type Link, createLink, type SeenPod } from '../../operator/link/link.ts';
import type { Assignment } from '../../operator/link/roster.ts';
import { keepHeapSmall, createLog } from '../../lib/process/process.ts';
import { enclosedOf, revisionOf } from '../../lib/sources/content.ts';

/** A message from the parent process. Pods and their tokens are numbered from 0. */
export type AloneCommand = { readonly kind: 'serve'; readonly pods: number } | { readonly kind: 'assign'; readonly text: string };
export type AloneAddress = { readonly port: number; readonly ca: string };

const pods = new Map<string, SeenPod>();
let link: Link | null = null;

keepHeapSmall();
process.on('message', (command: AloneCommand) => {
  switch (command.kind) {
    case 'serve':
      return void serve(command.pods);
    case 'assign':
      return assign(Buffer.from(command.text));
  }
});
process.on('disconnect', () => process.exit());

async function serve(total: number): Promise<void> {
  for (let i = 0; i < total; i++) pods.set(`${i}`, { namespace: 'alone', name: `web-${i}`, managed: true });
  const authority = await makeAuthority(Date.now());
  link = await createLink({
    host: '127.0.0.1',
    port: 0,
    serving: await issue(authority, ['localhost'], Date.now()),
    review: async (token) => {
      const uid = claimsOf(token)?.podUid ?? '';
      const pod = pods.get(uid);
      return pod === undefined ? { kind: 'invalid' } : { kind: 'pod', pod: { uid, namespace: pod.namespace, name: pod.name } };
    },
    podOf: (uid) => pods.get(uid),
    onChange: () => {},
    log: createLog('info', 'alone'),
  });
  link.lead(1);
  process.send?.({ port: link.port, ca: authority.cert } satisfies AloneAddress);
}

/** All pods share the objects of one assignment, as they do in a real reconcile. */
function assign(bytes: Buffer): void {
  const revision = revisionOf([{ kind: 'ConfigMap', name: 'web', digest: null, files: [{ key: 'app', bytes }] }]);
  const { content, files } = revision;
  const sharedAssignment: Omit<Assignment, 'containerId'> = {
    revision: content.slice(0, 16),
    content,
    attempt: '1.1',
    sources: ['configmaps/web'],
    files,
    enclosed: enclosedOf(revision) ?? undefined,
    handle: { kind: 'signal', signal: 'SIGHUP', process: 'nginx', container: 'nginx', verify: null },
    timeoutMs: 30_000,
    appRuns: true,
  };
  for (const uid of pods.keys()) link?.assign(uid, { ...sharedAssignment, containerId: uid.padEnd(64, '0') }, revision.bytes);
}
