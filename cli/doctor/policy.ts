import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { matches } from '../../lib/kube/selector.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { policiesIn } from '../cluster/objects.ts';
import { dutiesOf } from '../migrate/migrate.ts';
import { nameOf, readNamespace, type Seen } from '../migrate/objects.ts';
import type { Finding } from './finding.ts';

/** What is known of the policies themselves. Who may not list them is told so elsewhere. */
export async function standings(cluster: Cluster): Promise<readonly Finding[]> {
  return (await policiesIn(cluster).catch(() => [])).map(policyFinding);
}

/** A failure is a fault. What is held, or has no pods, may be as somebody wants it. */
export function policyFinding({ metadata: { name }, status = {} }: ReloadPolicy): Finding {
  const what = `policy ${name} is well`;
  const { phase, message: reason = '', conditions = [], pods } = status;
  if (phase === undefined) return { what, wrong: 'no operator has looked at it yet', unknown: true };
  if (phase === 'Degraded' || phase === 'Paused') {
    const message = conditions.find(({ type }) => type === 'Ready')?.message ?? reason;
    const wrong = `it is ${phase}, ${message}: see where by get ${name}`;
    return phase === 'Degraded' ? { what, wrong } : { what, wrong, unknown: true };
  }
  const wrong = pods ? missingOf(name, pods) : null;
  return wrong === null ? { what, wrong } : { what, wrong, unknown: true };
}

type Counts = { readonly total: number; readonly managed: number; readonly connected: number };

function missingOf(name: string, { total, managed, connected }: Counts): string | null {
  const which = `see which by get ${name}, and why by doctor with its name`;
  if (total === 0) return 'its selector matches no pod: compare spec.targets.selector with the labels of the pods';
  if (managed < total) return `${total - managed} of ${total} pods ${total - managed === 1 ? 'takes' : 'take'} no part: ${which}`;
  return connected < managed
    ? `${managed - connected} of ${managed} sidecars ${managed - connected === 1 ? 'is' : 'are'} not connected: ${which}`
    : null;
}

/** Nothing is said to who may not list workloads: rights are told elsewhere. */
export async function otherTools(cluster: Cluster): Promise<readonly Finding[]> {
  try {
    const policies = await policiesIn(cluster);
    if (policies.length === 0) return [];
    return [{ what: 'no other tool restarts the pods of a policy', wrong: restartedToo(policies, await readNamespace(cluster)) }];
  } catch (error) {
    if (isKube(error, 'Forbidden') || isKube(error, 'UnknownKind')) return [];
    throw error;
  }
}

/** Which workloads of the policies another tool restarts, too: an edit then reaches all of their pods at once. Null where there are none. */
export function restartedToo(policies: readonly ReloadPolicy[], objects: readonly Seen[]): string | null {
  const pods = objects.filter((it) =>
    policies.some(({ spec }) => matches(spec.targets.selector, it.spec?.template?.metadata?.labels ?? {})),
  );
  const restarted = pods.flatMap((workload) =>
    dutiesOf(workload, objects).map(({ tool }) => `${tool} restarts those of ${nameOf(workload)}`),
  );
  return restarted.length === 0 ? null : `${restarted.join('; ')}: remove its annotations there, as docs/migrate.md says`;
}
