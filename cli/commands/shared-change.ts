/**
 * Runs `get`, `abort`, `approve`, `retry` and `undo` for `change/NAME`, with the user's own rights
 * in each namespace.
 */

import { Option } from 'commander';
import pLimit from 'p-limit';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isKube, nullIf } from '../../lib/kube/errors.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { chooseStep, type GroupStep, type GroupVerb } from '../actions/group-steps.ts';
import { mayCreateRequests, requestRevision } from '../actions/request.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { listPolicies, listReloads } from '../cluster/objects.ts';
import { readNamespaces } from '../cluster/service-state.ts';
import {
  CHANGE_PREFIX,
  type GroupMember,
  groupChanges,
  renderGroups,
  viewGroups,
} from '../show/change-groups.ts';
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

async function findGroups(call: ClusterCall<object>) {
  const { cluster, args, options, print } = call;
  const isNarrowed = 'namespace' in options;
  if (isNarrowed) print(done('', `with -n, this covers only the namespace ${cluster.namespace}`));
  const policies = await (isNarrowed ? listPolicies(cluster) : listVisiblePolicies(call));
  const groups = groupChanges(policies, args[0]);
  if (groups.length > 0) return groups;
  throw new Error(`there is no ${args[0]}: kubectl reload get -A lists the shared changes`);
}

export async function showChange(
  call: ClusterCall<{ readonly output?: Format }>,
): Promise<Outcome> {
  const { output } = call.options;
  const views = viewGroups(await findGroups(call));
  return done(renderStructured(views, output) ?? renderGroups(views, output === 'wide'));
}

type SteerOptions = { readonly reason?: string; readonly yes?: true };
type PolicyStep = GroupStep & { readonly policy: ReloadPolicy };

export function namesChange({ args: [name = ''] }: ClusterCall<object>): boolean {
  return name.startsWith(CHANGE_PREFIX);
}

export async function steerChange(
  verb: GroupVerb,
  call: ClusterCall<SteerOptions>,
): Promise<Outcome> {
  const { cluster, args, options, print } = call;
  const misplaced = SINGLE_POLICY_OPTIONS.find((it) => it in options);
  if (misplaced) return misused(`--${misplaced} needs one workload: leave it out for ${args[0]}`);
  const groups = await findGroups(call);
  const limit = pLimit(MAX_CALLS_AT_ONCE);
  const members = groups.flatMap((it) => it.members);
  const planned = await limit.map(members, (member) => planStep(verb, cluster, member));
  // A policy may be in two groups of one name. It gets only its most urgent step.
  const steps = planned
    .flatMap((it) => it ?? [])
    .toSorted((a, b) => rankStep(a) - rankStep(b))
    .filter((step, i, all) => all.findIndex((it) => it.policy === step.policy) === i);
  const titles = groups.map((it) => `${it.address} (${it.source}, fleet ${it.fleet})`);
  print(done([...titles, ...renderSteps(steps)].join('\n')));
  const requests = steps.filter((it) => it.kind === 'request');
  if (requests.length === 0) return refused(`${args[0]} has nothing that you can ${verb} now`);
  if (!options.yes) return done('Nothing was changed. To do it, add --yes');

  const reason = oneLine(options.reason || `${verb} of ${args[0]}`);
  const answers = await limit.map(requests, async ({ policy, request }) => {
    const { namespace } = policy.metadata;
    const { stderr } = await requestRevision({ ...cluster, namespace }, policy, {
      ...request,
      reason,
    }).catch((error: unknown) => refused(describeError(error)));
    return stderr.map((line) => `${namespace}: ${line}`);
  });
  const accepted = answers.filter((errors) => errors.length === 0).length;
  const needed = steps.filter(({ kind }) => kind !== 'skip').length;
  const outcome = done(`${accepted} of ${needed} policies accepted the request`, ...answers.flat());
  return { ...outcome, exitCode: accepted === needed ? 0 : 1 };
}

/** An error in one namespace must not keep the others from being steered. */
async function planStep(
  verb: GroupVerb,
  { kube }: Cluster,
  member: GroupMember,
): Promise<PolicyStep | null> {
  const { policy } = member;
  const { namespace } = policy.metadata;
  try {
    const reloads = verb === 'undo' ? await listReloads({ kube, namespace }) : [];
    const step = chooseStep(verb, member, reloads);
    if (step?.kind === 'request' && !(await mayCreateRequests({ kube, namespace })))
      return { policy, kind: 'blocked', text: 'you may not create ReloadRequests' };
    return step && { ...step, policy };
  } catch (error) {
    return { policy, kind: 'blocked', text: describeError(error) };
  }
}

/** Aborts go first, because their rollouts are reaching more pods. */
function rankStep(step: GroupStep): number {
  if (step.kind === 'request') return step.request.action === 'Abort' ? 0 : 1;
  return step.kind === 'blocked' ? 2 : 3;
}

/** One line for each kind of step, with all its policies. */
function renderSteps(steps: readonly PolicyStep[]): readonly string[] {
  const byText = Map.groupBy(steps, ({ kind, text }) =>
    kind === 'request' ? text : `skip (${text})`,
  );
  return [...byText].map(([text, same]) => {
    const names = same.map(({ policy: { metadata } }) => `${metadata.namespace}/${metadata.name}`);
    return `  ${text}: ${names.join(', ')}`;
  });
}
