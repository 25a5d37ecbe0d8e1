/**
 * The privileges of the operator's processes as the host sees them, and the Pod Security level of
 * their namespace.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { pidOf } from '../../support/containers.ts';
import { canI } from '../../support/kubectl.ts';
import { SYSTEM } from '../../support/operator.ts';
import { letsNoRootIn } from '../../support/pod-security.ts';
import { story } from '../../support/story.ts';

story(
  'operator and webhook run as 65532, without capabilities or new privileges, on a root that cannot be written',
  async ({ operator }) => {
    const pids = [
      ...operator.pods().map((pod) => pidOf(pod, 'operator')),
      ...operator.webhooks().map((pod) => pidOf(pod, 'webhook')),
    ];
    for (const pid of pids) {
      const status = readFileSync(`/proc/${pid}/status`, 'utf8');
      assert.match(status, /^Uid:\t65532\t65532\t65532\t65532$/m);
      assert.match(status, /^Gid:\t65532\t65532\t65532\t65532$/m);
      for (const set of ['CapPrm', 'CapEff', 'CapBnd'])
        assert.match(status, new RegExp(`^${set}:\t0{16}$`, 'm'));
      assert.match(status, /^NoNewPrivs:\t1$/m);
      // Mode 2 means that a seccomp filter is active.
      assert.match(status, /^Seccomp:\t2$/m);
      // The fifth field of mountinfo is the mount point.
      const root = readFileSync(`/proc/${pid}/mountinfo`, 'utf8')
        .split('\n')
        .find((line) => line.split(' ')[4] === '/');
      assert.match(root ?? '', / \/ ro,/);
    }
  },
);

story("PodSecurity restricted is enforced on the operator's namespace", () => letsNoRootIn(SYSTEM));

story('the operator has none of these unnecessary permissions', async () => {
  const as = `system:serviceaccount:${SYSTEM}:fleet-reload`;
  for (const permission of [
    ['create', 'pods'],
    ['update', 'pods'],
    ['create', 'pods', '--subresource=exec'],
    ['update', 'deployments.apps'],
    ['update', 'reloadpolicies.fleetreload.dev'],
    ['get', 'nodes'],
  ] as const) {
    const isAllowed = await canI([...permission, '-n', 'default', '--as', as]);
    assert.equal(isAllowed, false, permission.join(' '));
  }
});
