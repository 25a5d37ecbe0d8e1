/**
 * What all checks of `kubectl reload doctor` share, and its short checks: the user's rights, each
 * policy's status, other reload tools, and commands that name process 1.
 */

import { GROUP } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { identify, isGenerated, policiesSelecting } from '../../lib/inject/claim.ts';
import { PODS, pathIn } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { toPublicReason } from '../../lib/model/public-status.ts';
import { explain } from '../../lib/policy/explain.ts';
import { indexPolicies } from '../../lib/policy/protection.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import { isJob } from '../../lib/workloads/pod-config.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { type Cluster, isAllowed, listAll } from '../cluster/cluster.ts';
import { findProtectionGap, listPolicies, warnOfUnconfirmed } from '../cluster/objects.ts';
import { warnOfReads } from '../cluster/reads.ts';
import { warnOfProcessOne } from '../manifests/process-one.ts';
import {
  type AnnotatedObject,
  indexToolSetups,
  nameOf,
  readNamespace,
  STAKATER_RELOADER,
} from '../migrate/migrate.ts';
import { describeError } from '../terminal/outcome.ts';

/**
 * The result of one check. `problem` says what is wrong and what to change, and is null if the
 * check passed. With `unknown`, the check could not decide, and does not count as failed.
 * `title` claims only what the check has read. If there is nothing to read, make no finding.
 */
export type Finding = {
  readonly title: string;
  readonly problem: string | null;
  readonly unknown?: true;
};

export function passed(title: string): Finding {
  return { title, problem: null };
}

export function failed(title: string, problem: string): Finding {
  return { title, problem };
}

export function undecided(title: string, problem: string): Finding {
  return { title, problem, unknown: true };
}

/**
 * `findProblem` returns the problem, or null. An error of the API server makes the finding unknown,
 * unless the kind is missing.
 */
export async function runCheck(
  title: string,
  findProblem: () => Promise<string | null>,
): Promise<Finding> {
  try {
    return { title, problem: await findProblem() };
  } catch (error) {
    const problem = describeError(error);
    const isUndecided = error instanceof KubeError && error.reason !== 'UnknownKind';
    return isUndecided ? undecided(title, problem) : failed(title, problem);
  }
}

/** Renders `✓ title`, `✗ title: problem` or `? title: problem`. */
export function renderFinding({ title, problem, unknown }: Finding): string {
  if (problem === null) return shortenDigests(`✓ ${title}\n`);
  return shortenDigests(`${unknown ? '?' : '✗'} ${title}: ${problem}\n`);
}

/** The rights that the commands need. */
const NEEDED_RIGHTS = [
  { verb: 'list', group: GROUP, resource: 'reloadpolicies', for: 'get' },
  { verb: 'get', group: GROUP, resource: 'reloadpolicies', for: 'get, wait and the actions' },
  { verb: 'list', group: GROUP, resource: 'reloads', for: 'history, diff and undo' },
  {
    verb: 'create',
    group: GROUP,
    resource: 'reloadrequests',
    for: 'approve, pause, resume, promote, abort, retry and undo',
  },
  { verb: 'list', group: '', resource: 'pods', for: 'get' },
  {
    verb: 'get',
    group: '',
    resource: 'pods',
    subresource: 'log',
    for: 'the details of pods in get',
  },
] as const;

/** Lists the rights that the user lacks. A missing right counts as unknown, not as a failure. */
export async function checkRights({ kube, namespace }: Cluster): Promise<Finding> {
  const reviews = NEEDED_RIGHTS.map(async ({ for: commands, ...attributes }) => {
    const resource = `${attributes.resource}${'subresource' in attributes ? `/${attributes.subresource}` : ''}`;
    return (await isAllowed(kube, { namespace, ...attributes }))
      ? []
      : [`you may not ${attributes.verb} ${resource}, for ${commands}`];
  });
  const missingRights = (await Promise.all(reviews)).flat();
  const title = `you may read and steer rollouts in ${namespace}`;
  if (missingRights.length === 0) return passed(title);
  return undecided(title, `${missingRights.join('; ')}: ask an administrator of the namespace`);
}

/**
 * Only a Degraded policy, a blocked webhook or an unusable handle fails the check. A pause or
 * unprotected pods may be intended, so they count as unknown.
 */
export function checkPolicy(policy: ReloadPolicy): Finding {
  const { name } = policy.metadata;
  const title = `policy ${name}`;
  const { phase } = policy.status ?? {};
  if (phase === undefined) return undecided(title, 'it has not been reconciled yet');
  const unprotected = findProtectionGap(policy);
  // A user who may not run the probe learns of a blocked webhook here.
  if (
    unprotected &&
    ['WebhookBlocked', 'HandleUnusable', 'CommandOutdated'].includes(unprotected.reason)
  )
    return failed(title, unprotected.message);
  if (phase === 'Degraded') return failed(title, sayState(policy));
  const doubts = [...listDoubts(policy), ...warnOfUnconfirmed(policy), ...warnOfReads(policy)];
  return doubts.length === 0 ? passed(`${title} is ${phase}`) : undecided(title, doubts.join('; '));
}

function listDoubts(policy: ReloadPolicy): readonly string[] {
  const unprotected = findProtectionGap(policy);
  const { metadata, status = {} } = policy;
  const { name, generation = 0 } = metadata;
  const { phase, reasons = [], observedGeneration = generation } = status;
  const { managed = 0, connected = 0 } = status.pods ?? {};
  // If the pause and the missing protection have the same reason, it is reported once.
  const hasOwnPause =
    phase === 'Paused' &&
    (unprotected === undefined || unprotected.reason !== toPublicReason(reasons[0]?.reason ?? ''));
  const doubts: string[] = [];
  if (observedGeneration < generation) doubts.push('its status describes an older spec');
  if (hasOwnPause) doubts.push(sayState(policy));
  if (unprotected) doubts.push(`it is not protected: ${unprotected.message}`);
  if (connected < managed)
    doubts.push(
      `${managed - connected} of ${managed} sidecars are not connected: to list them, run kubectl reload get ${name}`,
    );
  return doubts;
}

/** The explanation's own step may be to run this very command. */
function sayState(policy: ReloadPolicy): string {
  const { what, why } = explain(policy);
  const advice = `for details, run kubectl reload get ${policy.metadata.name}`;
  return `it is ${policy.status?.phase}, ${why ?? what}: ${advice}`;
}

export async function checkOtherTools(cluster: Cluster): Promise<readonly Finding[]> {
  const policies = await listPolicies(cluster);
  if (policies.length === 0) return [];
  const problem = findOtherRestarts(policies, await readNamespace(cluster));
  return [{ title: 'no annotation of another reload tool bypasses a policy', problem }];
}

/**
 * Names the policies' workloads that another tool also restarts, or returns null. With such a tool,
 * an edit reaches all pods without waves.
 */
export function findOtherRestarts(
  policies: readonly ReloadPolicy[],
  objects: readonly AnnotatedObject[],
): string | null {
  const policiesOf = indexPolicies(policies);
  const findToolSetups = indexToolSetups(objects);
  const restarted = objects.flatMap((workload) => {
    const pods = {
      labels: workload.spec?.template?.metadata?.labels ?? {},
      owner: workloadId(workload.kind, workload.metadata.name),
    };
    const selecting = policiesOf(pods);
    if (selecting.length === 0) return [];
    // A generated policy works with Reloader: the annotation chooses the delivery, and Reloader's
    // restart goes in waves.
    const allowsReloader = selecting.every(isGenerated);
    return findToolSetups(workload)
      .filter(({ tool }) => !(allowsReloader && tool === STAKATER_RELOADER))
      .map(({ tool }) => `${tool} restarts those of ${nameOf(workload)}`);
  });
  return restarted.length === 0
    ? null
    : `${restarted.join('; ')}: remove its annotations there, as docs/guides/migrate.md says`;
}

/**
 * Warns of commands that name process 1, in the named pod or in all pods. There is no tick, because
 * we cannot read the scripts in an image. Other checks report errors of the API server.
 */
export async function checkProcessOne(
  cluster: Cluster,
  podName: string | undefined,
): Promise<readonly Finding[]> {
  const policiesOf = indexPolicies(await listPolicies(cluster).catch(() => []));
  const findWarnings = (pod: PodManifest) => {
    if (podName !== undefined && pod.metadata?.name !== podName) return [];
    if (isJob(pod.spec)) return [];
    const identity = identify(pod.metadata);
    return policiesSelecting(identity, policiesOf(identity)).flatMap((policy) =>
      warnOfProcessOne(policy, pod).map((it) => `in pods of ${policy.metadata.name}, ${it}`),
    );
  };
  const path = pathIn(PODS, cluster.namespace);
  const warnings = await listAll(cluster.kube, path, findWarnings).catch(() => []);
  return [...new Set(warnings.flat())].map((it) => undecided('no command relies on process 1', it));
}
