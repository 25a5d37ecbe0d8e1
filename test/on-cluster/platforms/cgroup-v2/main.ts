/**
 * Runs in the guest of boot.sh. The sidecar is in a cgroup v2, as a kubelet would set it up, and a
 * fake operator sends it revisions of the largest size. Its volumes are in memory, and count too.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { promisify } from 'node:util';
import type { Process } from '../../../../cli/install/archive.ts';
import { LEAST_MEMORY_MIB } from '../../../../lib/inject/sidecar-resources.ts';
import { type Assign, MAX_REVISION_BYTES } from '../../../../lib/protocol/protocol.ts';
import { anAssignment } from '../../../../sidecar/testing/operator-double.ts';
import { aPod } from '../../../../sidecar/testing/pod.ts';

const GROUP = '/sys/fs/cgroup/sidecar';
const readMib = (file: string) => Math.ceil(Number(fs.readFileSync(`${GROUP}/${file}`)) / 2 ** 20);

const limitMib = Number(process.env['LIMIT_MIB'] || LEAST_MEMORY_MIB);
const swaps = Number(process.env['SWAPS']);

fs.writeFileSync('/sys/fs/cgroup/cgroup.subtree_control', '+memory');
fs.mkdirSync(GROUP);
fs.writeFileSync(`${GROUP}/memory.max`, `${limitMib}M`);
fs.writeFileSync(`${GROUP}/memory.oom.group`, '1');

const { entrypoint, env } = JSON.parse(fs.readFileSync('/app/process.json', 'utf8')) as Process;
const inGroup = ['-c', `echo $$ >${GROUP}/cgroup.procs; exec /bin/env "$@"`, 'sh', ...env];
const pod = await aPod(undefined, [...inGroup, ...entrypoint], '/tmp', '/bin/sh');
const sidecar = await pod.start();
const ended = sidecar.ended().then(() => {
  throw new Error(`the sidecar has ended: ${fs.readFileSync(`${GROUP}/memory.events`, 'utf8')}`);
});
await pod.operator.next('hello');

for (let swap = 0; swap <= swaps; swap += 1) {
  // All bytes change, so that no revision shares a file with another.
  const files = ['a', 'b', 'c', 'd'].map((key) => [
    key,
    Buffer.alloc(MAX_REVISION_BYTES / 4, `${key}${swap} `),
  ]);
  const bytes = { 'configmaps/web': Object.fromEntries(files) as Record<string, Buffer> };
  const assignment = anAssignment(bytes, {
    handle: { kind: 'fileWatch', verify: null } as Assign['handle'],
    epoch: [1, swap + 1],
    attempt: `${swap + 1}.1`,
    timeoutMs: 60_000,
    watchReadsMs: 60_000,
  });
  pod.operator.assign(assignment, bytes);
  const { outcome } = await Promise.race([pod.operator.next('ack'), ended]);
  assert.equal(outcome.kind, 'applied', JSON.stringify(outcome));
  assert.ok(fs.readFileSync(pod.file('configmaps/web', 'd'), 'utf8').startsWith(`d${swap} `));
  if (swap === 0) await probeStartup();
  if (swap % 10 === 0)
    console.log(
      `guest: ${swap} swaps: now ${readMib('memory.current')} MiB, peak ${readMib('memory.peak')} MiB, limit ${limitMib} MiB`,
    );
}
assert.match(fs.readFileSync(`${GROUP}/memory.events`, 'utf8'), /^oom_kill 0$/m);
process.exit(0);

/** The probe is a second Node.js in the same container. */
async function probeStartup(): Promise<void> {
  const probe = ['/usr/bin/node', '--disable-sigusr1', '/app/sidecar.cjs', 'startup'];
  await promisify(execFile)('/bin/sh', [...inGroup, `FLEETRELOAD_ROOT=${pod.root}`, ...probe]);
}
