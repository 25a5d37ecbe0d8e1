/**
 * Invalid values must be rejected for clients that do not ask for strict validation, such as Helm.
 */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { API_VERSION } from '../../../crds/kind.ts';
import { anApiUser } from '../../support/api-user.ts';

const { run, leave } = await anApiUser();
after(leave);

const request = { policy: 'web', revision: '0123456789abcdef', reason: 'it is slow' };

for (const [kind, spec, error] of [
  ['ReloadClass', { gates: { errors: { mode: 'Report' } } }, 'Unsupported value: "Report"'],
  ['ReloadClass', { mode: 'Leave' }, 'Unsupported value: "Leave"'],
  ['Reload', request, 'spec.rollout: Required value'],
] as const)
  test(`without strict validation, a ${kind} is still rejected: ${error}`, async () => {
    const { stderr } = await run(
      ['create', '--dry-run=server', '--validate=false', '-f', '-'],
      JSON.stringify({ apiVersion: API_VERSION, kind, metadata: { name: 'web' }, spec }),
    );
    assert.ok(stderr.includes(error), stderr);
  });
