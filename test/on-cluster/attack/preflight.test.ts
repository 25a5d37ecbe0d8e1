import assert from 'node:assert/strict';
import { applyOperator, USUAL_LEASE } from '../../support/operator.ts';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack, type Tenant } from './attack.ts';
import { aDeployment } from './pods.ts';

/** A slow checker, which gives the attack time to run. */
const CHECKER = `setTimeout(() => process.exit(require('fs').readFileSync('/conf/a', 'utf8') === 'bad' ? 1 : 0), 3000)`;

attack(
  'a user who may only write ConfigMaps replaces the content that preflight checks: the write is refused, and the bad edit reaches no pod',
  async ({ tenant }) => {
    await applyOperator([...USUAL_LEASE, 'jobGate=true']);
    const preflight = { command: { command: ['node', '-e', CHECKER] } };
    await tenant.apply(
      aSource('web-config', { a: 'good' }),
      aPolicy('web', { handle: { restart: {} }, preflight }),
      aDeployment('web'),
    );
    const status = async () => (await tenant.policy('web'))?.status;
    await until(
      'the source is adopted',
      async () => (await status())?.stableRevision !== undefined,
      60_000,
    );
    const stable = (await status())?.stableRevision;

    await tenant.edit('web-config', { a: 'bad' });
    const refusals: string[] = [];
    await until(
      'preflight refuses the edit',
      async () => {
        for (const name of await checkedObjects(tenant))
          refusals.push(await tryDelete(tenant, name));
        return (await status())?.reasons?.[0]?.reason === 'PreflightFailed';
      },
      120_000,
    );
    assert.ok(
      refusals.some((refusal) => refusal.includes('this object is managed by Fleet Reload')),
      'admission refused no deletion',
    );
    for (const refusal of refusals)
      assert.match(refusal, /this object is managed by Fleet Reload|not found/);
    assert.equal((await status())?.stableRevision, stable);
    assert.equal((await status())?.candidateRevision, undefined);
  },
);

/** What the Job of the check reads. */
async function checkedObjects(tenant: Tenant): Promise<readonly string[]> {
  const names = await tenant.kubectl(['get', 'configmaps', '-o', 'name']);
  return names.split('\n').filter((name) => name.includes('-preflight-'));
}

/** Deleting is the first step of replacing. Returns the error, or an empty string on success. */
async function tryDelete(tenant: Tenant, name: string): Promise<string> {
  return await tenant.kubectl(['delete', name]).then(
    () => '',
    (error: Error) => error.message,
  );
}
