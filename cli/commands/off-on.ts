/**
 * `kubectl reload off` and `on` set and remove a label of the Namespace. `off` needs none of our
 * pods.
 */

import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason, hasRefusedEdit, hasUnfinishedEdit } from '../../lib/inject/claim.ts';
import { NAMESPACES } from '../../lib/kube/client.ts';
import { hasOptInLabel, isSwitchedOff, OFF_LABEL } from '../../lib/workloads/pod-marks.ts';
import { reattachPods } from '../actions/removal.ts';
import { type Cluster, describeContext, patchMetadata, waitUntil } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { findOperators, type Namespace } from '../cluster/operators.ts';
import { hasUnseenWrite } from '../cluster/progress.ts';
import { describeServiceState, lacksLeader, readNamespaces } from '../cluster/service-state.ts';
import { describeStaleWorkload, findStaleWorkloads } from '../cluster/stale-workloads.ts';
import { createWaitLog } from '../show/wait-progress.ts';
import { describeError, done, Misuse, type Outcome, refused } from '../terminal/outcome.ts';
import { type ClusterCall, clusterCommand, timeoutOption } from './command.ts';

type ScopeOptions = { readonly allNamespaces?: true; readonly namespace?: string };

export const off = clusterCommand<ScopeOptions & { readonly dryRun?: true }>(
  {
    usage: 'off [namespace]',
    summary: 'Switch Fleet Reload off, even if it is broken',
    description:
      'get plain Kubernetes until you run on. New pods read your own objects, and nothing holds back a pod template. That includes refused changes and unfinished edits, which the command lists first. Policies and history stay',
    example: 'kubectl reload off shop',
    options: [
      new Option('-A, --all-namespaces', 'all namespaces that use Fleet Reload now'),
      new Option('--dry-run', 'only list those changes, and the workloads to restart'),
    ],
  },
  async (call) => {
    const { cluster, options, print } = call;
    print(done('', describeContext(cluster)));
    const { scope, namespaces } = await readScope(call);
    // In an emergency, a list that cannot be read must not stop the switch.
    const warn = (error: unknown) => {
      print(done('', `warning: ${describeError(error)}`));
      return [];
    };
    const policies = await listPoliciesInScope(cluster, scope).catch(warn);
    const withPolicies = new Set(policies.map((it) => it.metadata.namespace));
    const inUse = namespaces.filter(
      ({ metadata }) => hasOptInLabel(metadata.labels) || withPolicies.has(metadata.name),
    );
    if (inUse.length === 0)
      return refused(
        scope === null
          ? 'no namespace uses Fleet Reload'
          : `${scope} does not use Fleet Reload. For the whole cluster, use -A`,
      );
    const stale = await findStaleWorkloads(cluster.kube, scope, { staysConnected: true }).catch(
      warn,
    );
    const warnings = await Promise.all(policies.map((it) => warnOfChanges(cluster, it)));
    print(done([...warnings.flat(), ...stale.map(describeStaleWorkload)].join('\n')));
    if (options.dryRun) return done(`Fleet Reload would be off in ${sayNames(inUse)}`);

    // A namespace that is off by name keeps its value, so that `on -A` skips it.
    const stillOn = inUse.filter(({ metadata }) => !isSwitchedOff(metadata.labels));
    const failures = await (scope === null
      ? writeLabels(cluster, stillOn, 'cluster')
      : writeLabels(cluster, inUse, 'true'));
    const errors = [...failures.values()];
    const nowOff = inUse.filter(({ metadata }) => !failures.has(metadata.name));
    if (nowOff.length === 0) return refused(errors);
    // No restart would replace a detached pod. A namespace that is still on keeps its own.
    const scopes = errors.length === 0 ? [scope] : nowOff.map(({ metadata }) => metadata.name);
    for (const each of scopes) {
      const steps = await reattachPods(cluster.kube, each ?? undefined).catch(warn);
      for (const { description, run } of steps)
        if (run === undefined) print(done(description));
        else await run().catch(warn);
    }
    const summary = `Fleet Reload is off in ${sayNames(nowOff)}. To switch it on: kubectl reload on ${scope ?? '-A'}`;
    return { ...done(summary, ...errors), exitCode: errors.length === 0 ? 0 : 1 };
  },
);

export const on = clusterCommand<ScopeOptions & { readonly timeout: string }>(
  {
    usage: 'on [namespace]',
    summary: 'Switch Fleet Reload on again',
    description:
      'protect new pods again. A fix that you have released meanwhile becomes stable, and refused changes stay refused. The operator must be running',
    example: 'kubectl reload on shop',
    options: [
      new Option('-A, --all-namespaces', 'all namespaces that off -A has switched off'),
      timeoutOption('how long to wait for the operator', '1m'),
    ],
  },
  async (call) => {
    const { cluster } = call;
    const { scope, namespaces } = await readScope(call);
    const chosen = namespaces.filter(({ metadata: { labels } }) =>
      scope === null ? labels?.[OFF_LABEL] === 'cluster' : isSwitchedOff(labels),
    );
    const outcome =
      chosen.length === 0
        ? done('there is nothing to switch on')
        : await switchOn(call, scope, chosen);
    const notices = await describeServiceState(
      { ...cluster, namespace: scope ?? cluster.namespace },
      { everywhere: scope === null },
    );
    return { ...outcome, stdout: outcome.stdout + notices.join('') };
  },
);

async function switchOn(
  { cluster, options, progressScreen }: ClusterCall<{ readonly timeout: string }>,
  scope: string | null,
  namespaces: readonly Namespace[],
): Promise<Outcome> {
  const timeoutMs = millis(options.timeout);
  const log = createWaitLog(progressScreen);
  const names = new Set(namespaces.map(({ metadata }) => metadata.name));
  const readPolicies = async () =>
    (await listPoliciesInScope(cluster, scope)).filter((it) => names.has(it.metadata.namespace));
  const saysOff = (policy: ReloadPolicy) => hasReason(policy, 'SwitchedOff');
  // Only an operator that has seen the label looks for a fix afterwards.
  const isOperatorReady = async () => {
    log.sayIfSlow('waiting for the operator to have a leader, and to see that Fleet Reload is off');
    const operators = await findOperators(cluster).catch(() => []);
    const withoutLeader = await Promise.all(operators.map((it) => lacksLeader(cluster, it)));
    return !withoutLeader.includes(true) && (await readPolicies()).every(saysOff);
  };
  if (!(await waitUntil(isOperatorReady, timeoutMs)))
    return refused([
      'Fleet Reload stays off: the operator has no leader, or has not marked all policies as SwitchedOff. New pods could get config from before your fix. See: kubectl reload doctor',
      `To switch it on anyway: kubectl label namespace ${[...names].join(' ')} ${OFF_LABEL}-`,
    ]);

  const failures = await writeLabels(cluster, namespaces, null);
  if (failures.size > 0) return refused([...failures.values()]);
  const isOn = `Fleet Reload is on in ${sayNames(namespaces)}`;
  const haveResumed = async () => {
    log.sayIfSlow('waiting for the policies to resume');
    return !(await readPolicies()).some(saysOff);
  };
  if (!(await waitUntil(haveResumed, timeoutMs)))
    return refused(`${isOn}, but some policies have not resumed. See: kubectl reload doctor`);
  return done(
    `${isOn}. To protect the pods that started meanwhile: kubectl reload pin --all -n ${scope ?? 'NAMESPACE'}`,
  );
}

/**
 * `scope` is the namespace on the command line, or null for -A. The kubeconfig's namespace does not
 * count.
 */
async function readScope({ cluster, args, options }: ClusterCall<ScopeOptions>) {
  const scope = args[0] ?? options.namespace ?? null;
  if ((scope === null) !== (options.allNamespaces === true))
    throw new Misuse('specify either a namespace, or -A for the whole cluster');
  const namespaces = await readNamespaces(cluster, scope);
  if (namespaces.length === 0) throw new Error(`there is no namespace ${scope}`);
  return { scope, namespaces };
}

function listPoliciesInScope({ kube }: Cluster, scope: string | null) {
  return listPolicies({ kube, namespace: scope ?? '' }, { everywhere: scope === null });
}

async function warnOfChanges({ kube }: Cluster, policy: ReloadPolicy): Promise<readonly string[]> {
  const { namespace, name } = policy.metadata;
  const see = `See: kubectl reload get ${name} -n ${namespace}`;
  const unless = 'unless you fix or revert it';
  const isRefused = hasRefusedEdit(policy);
  const mayBeFixed = isRefused && (await hasUnseenWrite(kube, policy));
  return [
    isRefused && !mayBeFixed && `a refused edit. New pods will read it, ${unless}`,
    mayBeFixed &&
      'a change that the operator has not seen. New pods will read it without a canary. Check that it fixes the edit that was refused before',
    // An unfinished edit may replace a revoked Secret, so a revert is no safe advice.
    hasUnfinishedEdit(policy) &&
      'an unfinished edit. New pods will read it without a canary. Check it before you restart pods',
    hasReason(policy, 'TemplateRefused') &&
      `a refused pod template. Kubernetes can roll it out at any moment, ${unless}`,
  ].flatMap((text) => (text ? `! ${namespace}/${name} has ${text}. ${see}` : []));
}

/** One refused write does not stop the others. Returns the errors by namespace. */
async function writeLabels(
  { kube }: Cluster,
  namespaces: readonly Namespace[],
  value: 'true' | 'cluster' | null,
): Promise<ReadonlyMap<string, string>> {
  const labels = { [OFF_LABEL]: value };
  const errors = new Map<string, string>();
  for (const name of namespaces.map(({ metadata }) => metadata.name))
    await patchMetadata(kube, NAMESPACES, { name }, { labels }).catch((error: unknown) =>
      errors.set(name, `${name} was not switched: ${describeError(error)}`),
    );
  return errors;
}

function sayNames(namespaces: readonly Namespace[]): string {
  return namespaces.map(({ metadata }) => metadata.name).join(', ');
}
