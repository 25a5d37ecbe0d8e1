import assert from 'node:assert/strict';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';

const NEW_YORK = { duration: '1m', timeZone: 'America/New_York' };

attack(
  'a tenant writes windows that never open, beside one that never closes: the policy says so, and the operator goes on',
  async ({ tenant }) => {
    // February, April, June, September and November have no 31st day.
    const never = Array.from({ length: 15 }, () => ({
      cron: '59 23 31 2,4,6,9,11 *',
      ...NEW_YORK,
    }));
    const windows = [{ cron: '* * * * *', ...NEW_YORK }, ...never];
    await tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', { windows }));
    let status = (await tenant.policy('web'))?.status;
    const isReconciled = async () => {
      status = (await tenant.policy('web'))?.status;
      return status?.phase !== undefined;
    };
    await until('the operator has looked at the policy', isReconciled);
    await tenant.apply(aSource('web-config', { a: '2' }));
    const isRefused = async () =>
      (await isReconciled()) &&
      /spec\.windows\[1\]\.cron .* never opens/.test(status?.message ?? '');
    await until('the policy says which window never opens', isRefused).catch(() =>
      assert.fail(JSON.stringify(status)),
    );
  },
);
