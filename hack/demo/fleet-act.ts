/**
 * The last act of both demos: one bad edit goes to a fleet of three namespaces.
 */

import { readFileSync } from 'node:fs';
import { groupChanges, viewGroups } from '../../cli/show/change-groups.ts';
import { renderGroups } from '../../cli/show/change-table.ts';
import { FLEET_LABEL, STAGE_LABEL } from '../../crds/fleet.ts';
import { API_VERSION } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { cut } from '../../lib/text/cut.ts';
import type { FleetApp } from './cluster.ts';
import { applyText, kubectl, until, waitUntilAdopted } from './kubectl.ts';
import { reportAct } from './report.ts';
import { live, say, title } from './screen.ts';

const FLEET = 'shops';
const STAGES = { 'shop-staging': 1, 'shop-eu': 2, 'shop-us': 2 };
const TIMEOUT_S = 120;

/** Prints the act, and returns its broken promises. */
export async function performFleetAct(number: number, app: FleetApp): Promise<readonly string[]> {
  title(number, `${app.subject} goes to a fleet of three namespaces at once`);
  live('the app starts in each namespace');
  const spec = { fleet: { sources: [app.source] } };
  await applyText(
    JSON.stringify({
      apiVersion: API_VERSION,
      kind: 'ReloadClass',
      metadata: { name: FLEET },
      spec,
    }),
  );
  await Promise.all(Object.entries(STAGES).map(([name, stage]) => openShop(name, stage, app)));

  live('the first stage is trying the edit');
  await Promise.all(Object.keys(STAGES).map(app.deliverTypo));
  const isStopped = (policy: ReloadPolicy) => hasReason(policy, 'FleetStopped');
  const isSettled = (policy: ReloadPolicy) =>
    isStopped(policy) || policy.status?.outcome !== undefined;
  await until(async () => (await listMembers()).every(isSettled) || null, TIMEOUT_S);
  const members = await listMembers();
  const staging = members.find(({ metadata }) => metadata.namespace === 'shop-staging');
  const spared = members.filter((it) => isStopped(it) && it.status?.rollout === 0);
  const broken = reportAct(
    {
      story: 'Staging tried it first, and was rolled back. The other two never started.',
      result: 'kubectl reload get -A shows it as one change:',
      message: staging?.status?.message ?? '',
    },
    {
      'staging was rolled back': staging?.status?.outcome === 'RolledBack',
      'the fleet stopped the other namespaces': spared.length === 2,
    },
  );
  const table = renderGroups(viewGroups(groupChanges(members)), false, Date.now());
  for (const line of table.trimEnd().split('\n')) say(cut(`   ${line}`, 80));
  return broken;
}

async function openShop(namespace: string, stage: number, app: FleetApp) {
  const manifest = readFileSync('examples/nginx/1-namespace.yaml', 'utf8');
  await applyText(manifest.replaceAll(/\bshop\b/g, namespace));
  const labels = [`${FLEET_LABEL}=${FLEET}`, `${STAGE_LABEL}=${stage}`];
  await kubectl('label', 'namespace', namespace, ...labels);
  await app.install(namespace);
  await waitUntilAdopted(app.policy, namespace, TIMEOUT_S);
}

async function listMembers(): Promise<readonly ReloadPolicy[]> {
  const { items } = JSON.parse(await kubectl('get', 'reloadpolicies', '-A', '-o', 'json')) as {
    readonly items: readonly ReloadPolicy[];
  };
  return items.filter(({ metadata }) => metadata.namespace in STAGES);
}
