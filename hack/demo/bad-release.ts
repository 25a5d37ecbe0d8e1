/** The demo's last act: a `helm upgrade` with a mistake, of a chart with the usual checksum annotation. It runs beside the other acts. */

import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Promised } from './acts.ts';
import { installCheckout, podUrls } from './cluster.ts';
import { follow, kubectl } from './kubectl.ts';
import { fetchOnce } from './load.ts';
import { until } from './until.ts';

/** Upgrades the chart, and returns the policy's message and the promises when the upgrade has been rolled back. */
export async function releaseBadly(signal: AbortSignal): Promise<{ readonly message: string; readonly promises: readonly Promised[] }> {
  const seenPods = new Set<string>();
  const watch = ['--watch', '-o', 'jsonpath={.metadata.name} {.metadata.annotations.fleetreload\\.dev/revision}{"\\n"}'];
  follow(['get', 'pods', '-n', 'shop', '-l', 'app=checkout', ...watch], (line) => seenPods.add(line), signal);
  const hasHelmFailed = await installCheckout('version=v2,more=keepalive_timeot 65;', '45s').then(
    () => false,
    () => true,
  );
  const readStatus = async () =>
    JSON.parse(await kubectl('get', 'reloadpolicy', 'checkout', '-n', 'shop', '-o', 'jsonpath={.status}')) as ReloadPolicyStatus;
  await until(async () => (await readStatus()).outcome ?? null, 90);
  const { outcome, message = '', quarantined = [] } = await readStatus();
  const reached = [...seenPods].filter((line) => line.endsWith(` ${quarantined[0]?.revision}`));
  const answers = await Promise.all((await podUrls('checkout')).map((url) => fetchOnce(url).catch(() => '')));
  const promises = [
    { says: 'one pod got it', kept: reached.length === 1 },
    { says: 'it was rolled back', kept: outcome === 'RolledBack' },
    { says: 'helm failed', kept: hasHelmFailed },
    { says: 'all four serve v1', kept: answers.filter((it) => it === 'v1').length === 4 },
  ];
  return { message, promises };
}
