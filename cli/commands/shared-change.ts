/**
 * Runs `get`, `abort`, `approve`, `retry` and `undo` for `change/NAME`, with the user's own rights
 * in each namespace.
 */

import { Option } from 'commander';
import pLimit from 'p-limit';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isKube, nullIf } from '../../lib/kube/errors.ts';
import { sayFirstNames } from '../../lib/model/first-names.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { chooseStep, type GroupStep, type GroupVerb } from '../actions/group-steps.ts';
import { mayCreateRequests, requestRevision } from '../actions/request.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { listPolicies, listReloads } from '../cluster/objects.ts';
import { readNamespaces } from '../cluster/service-state.ts';
import {
  CHANGE_PREFIX,
  hasAddress,
  noSuchChange,
  type PolicyChange,
  selectChange,
} from '../show/change-address.ts';
import { groupChanges, viewGroups } from '../show/change-groups.ts';
import { renderGroups } from '../show/change-table.ts';
import { type Format, renderStructured } from '../show/screen.ts';
import { describeError, done, misused, type Outcome, refused } from '../terminal/outcome.ts';
import type { ClusterCall } from './command.ts';

export const YES = new Option(
  '--yes',
  'for change/NAME, a shared change of a fleet: do it. Without --yes, the command only lists what it would do',
);

const MAX_CALLS_AT_ONCE = 25;
const SINGLE_POLICY_OPTIONS = ['wave', 'to', 'now', 'policy'];

/**
 * Lists the policies of all namespaces that the user may read, and warns if some may be missing.
 */
export async function listVisiblePolicies({ cluster, print }: ClusterCall<object>) {
  try {
    return await listPolicies(cluster, { everywhere: true });
  } catch (error) {
    if (!isKube(error, 'Forbidden')) throw error;
    const found = await readNamespaces(cluster, null).catch(nullIf('Forbidden'));
    const names = found?.map(({ metadata }) => metadata.name) ?? [cluster.namespace];
    const lists = await pLimit(MAX_CALLS_AT_ONCE).map(names, (namespace) =>
      listPolicies({ ...cluster, namespace }).catch(nullIf('Forbidden')),
    );
    const readable = names.filter((_, i) => lists[i] !== null).join(', ');
    if (readable === '') throw error;
    print(
      done('', `you may not list the policies of all namespaces, so this covers only ${readable}`),
    );
    return lists.flatMap((it) => it ?? []);
  }
}

async function listPoliciesInScope(call: ClusterCall<object>) {
  const { cluster, options, print } = call;
  const isNarrowed = 'namespace' in options;
  if (isNarrowed) print(done('', `with -n, this covers only the namespace ${cluster.namespace}`));
  return await (isNarrowed ? listPolicies(cluster) : listVisiblePolicies(call));
}

export async function showChange(
  call: ClusterCall<{ readonly output?: Format }>,
): Promise<Outcome> {
  const { output } = call.options;
  const [address = ''] = call.args;
  const views = viewGroups(groupChanges(await listPoliciesInScope(call), address));
  if (views.length === 0) throw noSuchChange(address);
  return done(
    renderStructured(views, output) ?? renderGroups(views, output === 'wide', Date.now()),
  );
}

type SteerOptions = { readonly reason?: string; readonly yes?: true };
type PolicyStep = GroupStep & PolicyChange;

export function namesChange({ args: [name = ''] }: ClusterCall<object>): boolean {
  return name.startsWith(CHANGE_PREFIX);
}

/** For `change/NAME`, the command steers that shared change. For any other name, it calls `run`. */
export function orSharedChange<O extends SteerOptions>(
  verb: GroupVerb,
  run: (call: ClusterCall<O>) => Promise<Outcome>,
) {
  return (call: ClusterCall<O>) => (namesChange(call) ? steerChange(verb, call) : run(call));
}

async function steerChange(verb: GroupVerb, call: ClusterCall<SteerOptions>): Promise<Outcome> {
  const { cluster, args, options, print } = call;
  const misplaced = SINGLE_POLICY_OPTIONS.find((it) => it in options);
  if (misplaced) return misused(`--${misplaced} needs one workload: leave it out for ${args[0]}`);
  const [address = ''] = args;
  const policies = await listPoliciesInScope(call);
  const { title, steps, notes } = await planChange(verb, cluster, policies, address);
  print(done([title, ...renderSteps(steps), ...notes].join('\n')));
  const hasRequest = steps.some((it) => it.kind === 'request');
  if (!hasRequest) return refused(`${address} has nothing that you can ${verb} now`);
  if (!options.yes) return done('Nothing was changed. To do it, add --yes');
  return await sendSteps(cluster, steps, options.reason || `${verb} of ${address}`);
}

/** What the verb would do in each policy. The dashboard's buttons use this, too. */
export async function planChange(
  verb: GroupVerb,
  cluster: Cluster,
  policies: readonly ReloadPolicy[],
  address: string,
) {
  const { fleet, source, changes } = selectChange(policies, address);
  const planned = await pLimit(MAX_CALLS_AT_ONCE).map(changes, (it) => planStep(verb, cluster, it));
  // A pattern can match several sources of a policy. It gets only its most urgent step.
  const steps = planned
    .flatMap((it) => it ?? [])
    .toSorted((a, b) => rankStep(a) - rankStep(b))
    .filter((step, i, all) => all.findIndex((it) => it.policy === step.policy) === i);
  const title = `${address} (${source}, fleet ${fleet})`;
  return { title, steps, notes: describeReach(policies, address) };
}

/** Sends the requests among the steps. The outcome is a failure if a step is blocked or refused. */
export async function sendSteps(
  cluster: Cluster,
  steps: readonly PolicyStep[],
  reason: string,
): Promise<Outcome> {
  const requests = steps.filter((it) => it.kind === 'request');
  const answers = await pLimit(MAX_CALLS_AT_ONCE).map(requests, async ({ policy, request }) => {
    const { namespace } = policy.metadata;
    const { stderr } = await requestRevision({ ...cluster, namespace }, policy, {
      ...request,
      reason: oneLine(reason),
    }).catch((error: unknown) => refused(describeError(error)));
    return stderr.map((line) => `${namespace}: ${line}`);
  });
  const accepted = answers.filter((errors) => errors.length === 0).length;
  const needed = steps.filter(({ kind }) => kind !== 'skip').length;
  const outcome = done(`${accepted} of ${needed} policies accepted the request`, ...answers.flat());
  return { ...outcome, exitCode: accepted === needed ? 0 : 1 };
}

/** Says where the address selects less than `get` shows as one change, or several contents. */
function describeReach(policies: readonly ReloadPolicy[], address: string): readonly string[] {
  const groups = groupChanges(policies, address);
  const selected = groups.flatMap((it) => it.changes).filter((it) => hasAddress(it, address));
  const contents = new Set(selected.map(({ change }) => change.id)).size;
  const cells = viewGroups(groups).flatMap(({ stages }) => stages.flatMap((it) => it.cells));
  const reached = new Set(selected.map(({ policy }) => policy.metadata.namespace));
  const missed = cells.filter(({ namespace }) => !reached.has(namespace));
  const absent = missed.filter(({ state }) => state === 'NotReceived');
  const others = groups.flatMap((it) => it.changes).filter((it) => !hasAddress(it, address));
  const otherNames = [...new Set(others.map(({ policy }) => policy.metadata.namespace))];
  return [
    absent.length > 0 &&
      `  skip (the change has not arrived): ${sayFirstNames(absent.map((it) => it.namespace))}`,
    others.length > 0 &&
      `  skip (its change has another address): ${sayFirstNames(otherNames)}. To see these addresses, run kubectl reload get ${address} -o wide`,
    contents > 1 &&
      `This name stands for ${contents} different contents. Each namespace writes the name itself.`,
  ].filter((line) => line !== false);
}

/** An error in one namespace must not keep the others from being steered. */
async function planStep(
  verb: GroupVerb,
  { kube }: Cluster,
  member: PolicyChange,
): Promise<PolicyStep | null> {
  const { policy } = member;
  const { namespace } = policy.metadata;
  try {
    const reloads = verb === 'undo' ? await listReloads({ kube, namespace }) : [];
    const step = chooseStep(verb, member, reloads);
    if (step?.kind === 'request' && !(await mayCreateRequests({ kube, namespace })))
      return { ...member, kind: 'blocked', text: 'you may not create ReloadRequests' };
    return step && { ...member, ...step };
  } catch (error) {
    return { ...member, kind: 'blocked', text: describeError(error) };
  }
}

/** Aborts go first, because their rollouts are reaching more pods. */
function rankStep(step: GroupStep): number {
  if (step.kind === 'request') return step.request.action === 'Abort' ? 0 : 1;
  return step.kind === 'blocked' ? 2 : 3;
}

/** One line for each kind of step, with all its policies. */
export function renderSteps(steps: readonly PolicyStep[]): readonly string[] {
  const byText = Map.groupBy(steps, ({ kind, text }) =>
    kind === 'request' ? text : `skip (${text})`,
  );
  return [...byText].map(([text, same]) => {
    const names = same.map(({ policy: { metadata } }) => `${metadata.namespace}/${metadata.name}`);
    return `  ${text}: ${names.join(', ')}`;
  });
}
