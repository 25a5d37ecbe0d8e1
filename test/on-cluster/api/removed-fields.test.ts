/**
 * A manifest with a field or value that was removed from the API must be rejected. With
 * `--validate=false`, the API server would silently drop a field that is merely unknown.
 */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { API_VERSION } from '../../../crds/kind.ts';
import { anApiUser } from '../../support/api-user.ts';

const { run, leave } = await anApiUser();
after(leave);

const targets = { workload: { kind: 'Deployment', name: 'web' } };
const prometheus = { address: 'http://prometheus:9090', query: 'up' };
const gates = { metrics: [{ name: 'up', prometheus, min: '1', dryRun: true }] };
const request = { policy: 'web', revision: '0123456789abcdef', reason: 'it is slow' };
const record = { ...request, rollout: 1 };

for (const [kind, spec, error] of [
  ['ReloadPolicy', { targets, pin: true }, 'pin was removed; use mode: Pin instead'],
  ['ReloadPolicy', { targets, leave: false }, 'leave was removed; use mode: Leave instead'],
  ['ReloadPolicy', { targets, gates }, 'dryRun was removed; use mode: Observe instead'],
  ['ReloadClass', { gates }, 'dryRun was removed; use mode: Observe instead'],
  ['ReloadClass', { gates: { errors: { mode: 'Report' } } }, 'Unsupported value: "Report"'],
  ['ReloadClass', { mode: 'Leave' }, 'Unsupported value: "Leave"'],
  ['Reload', request, 'spec.rollout: Required value'],
  ['Reload', { ...record, because: 'it is slow' }, 'because was removed; use reason instead'],
  ['Reload', { ...record, by: 'alice' }, 'by was removed; use a ReloadRequest instead'],
  ...['abort', 'pause', 'promote', 'approve', 'retry'].map(
    (action) =>
      [
        'Reload',
        { ...record, [action]: {} },
        `${action} was removed; use a ReloadRequest instead`,
      ] as const,
  ),
] as const)
  test(`without strict validation, a ${kind} is still rejected: ${error}`, async () => {
    const { stderr } = await run(
      ['create', '--dry-run=server', '--validate=false', '-f', '-'],
      JSON.stringify({ apiVersion: API_VERSION, kind, metadata: { name: 'old' }, spec }),
    );
    assert.ok(stderr.includes(error), stderr);
  });
