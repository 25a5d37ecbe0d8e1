/** With `--server-side=false`, Helm 4 creates hooks as Helm 3 does, and fails on one that exists. */

import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { CHART, helm, SYSTEM } from '../../support/operator.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const CLASS = 'reloadclass/default';
const edit = (releaseBudget: string) =>
  kubectl(['patch', CLASS, '--type=merge', '-p', JSON.stringify({ spec: { releaseBudget } })]);
const read = () =>
  kubectl(['get', CLASS, '-o=jsonpath={.metadata.uid} {.spec.releaseBudget} {.spec.mode}']);

story(
  'an edit of the default class survives upgrades and a rollback, and stops none',
  async ({ t }) => {
    const [uid] = (await read()).split(' ');
    await edit('9m');
    t.after(() => edit('4m30s'));
    const upgrade = (...flags: readonly string[]) =>
      helm('upgrade', CHART, '--reuse-values', ...flags);

    await upgrade('--server-side=false');
    assert.equal(await read(), `${uid} 9m `);
    await upgrade('--server-side=false', '--set=defaultClass.spec.mode=Observe');
    assert.equal(await read(), `${uid} 9m Observe`);
    await helm('rollback', '--server-side=false');
    assert.equal(await read(), `${uid} 9m `);

    await assert.rejects(upgrade('--set=defaultClass.spec.mod=Observe'), /hooks failed/);
    assert.match(await kubectl(['logs', '-n', SYSTEM, 'job/fleet-reload-class']), /spec\.mod\b/);
    assert.equal(await read(), `${uid} 9m `);
    await helm('rollback');
    await upgrade('--server-side=true', '--force-conflicts');
    assert.equal(await read(), `${uid} 9m `);
  },
);

story(
  'a deleted default class comes back with its edits, and the operator can create no other',
  async ({ t }) => {
    await edit('9m');
    t.after(() => edit('4m30s'));
    const before = await read();
    await kubectl(['delete', CLASS, '--wait=false']);
    await until('the class is back', async () => (await read().catch(() => before)) !== before);
    assert.match(await read(), / 9m $/);

    const other = {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadClass',
      metadata: { name: 'other' },
      spec: {},
    };
    const create = [
      'create',
      '--dry-run=server',
      `--as=system:serviceaccount:${SYSTEM}:fleet-reload`,
      '-f',
      '-',
    ];
    await assert.rejects(
      kubectl(create, JSON.stringify(other)),
      /only create the ReloadClass default/,
    );
  },
);
