import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { plugin } from './plugin.ts';

const folder = mkdtempSync(join(tmpdir(), 'plugin-'));
after(() => rmSync(folder, { recursive: true }));

/** Points to a closed port, so that `wait` never succeeds. */
const kubeconfig = join(folder, 'kubeconfig');
writeFileSync(
  kubeconfig,
  `
clusters: [{ name: nobody, cluster: { server: "https://127.0.0.1:2" } }]
users: [{ name: nobody, user: {} }]
contexts: [{ name: nobody, context: { cluster: nobody, user: nobody } }]
current-context: nobody
`,
);
/**
 * Ends by itself only if the kill is missing, and then before the default `maxMs` would hide that.
 */
const WAIT = ['wait', 'web', '--timeout=60s', `--kubeconfig=${kubeconfig}`];

test('an aborted command is killed', async () => {
  const controller = new AbortController();
  const ended = plugin(WAIT, { givenUp: controller.signal });
  controller.abort();
  assert.equal((await ended).status, null);
});

test('a command that does not end in time is killed', async () => {
  assert.equal((await plugin(WAIT, { maxMs: 1_000 })).status, null);
});
