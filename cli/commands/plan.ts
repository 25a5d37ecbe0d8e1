// `kubectl reload plan` is a dry run of a rollout. It compares the proposed content with the stable revision, runs the preflight checks,
// and prints the waves, the gates and everything that would make the rollout wait.

import { Option } from 'commander';
import { stringify } from 'yaml';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { sourcesOfPolicy } from '../../crds/source.ts';
import { timeOf } from '../../crds/kind.ts';
import { toPlannerPolicy, windowOf } from '../../lib/policy/planned-policy.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { Millis } from '../../lib/model/situation.ts';
import { isOlder, conflictWith } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { compareWithStable } from '../../lib/preflight/content-faults.ts';
import { faultsBySchema, buildSchemaInput } from '../../lib/preflight/schema-faults.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  listPolicies,
  listReloads,
  readContents,
  indexRevisions,
  rolloutsOf,
} from '../cluster/objects.ts';
import { readFreeze } from '../cluster/operators.ts';
import { isReady, managedBy, listPods, withoutSurge } from '../cluster/pods.ts';
import { collectValues, fileOption } from '../manifests/files.ts';
import { type GatePreview, previewGates } from '../preview/gates.ts';
import {
  readProposal,
  runChecker,
  readComparison,
  type ProposalArguments,
} from '../preview/proposal.ts';
import { renderChanges, type Comparable } from '../show/changes.ts';
import { estimateRollout } from '../show/history.ts';
import { formatDuration, plain, renderTable } from '../show/screen.ts';
import { done, Misuse } from '../terminal/outcome.ts';
import { clusterCommand } from './command.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { allowedUnavailable, countReached } from '../../operator/plan/pods/shares.ts';

type Options = Omit<ProposalArguments, 'name'> & { readonly check?: true };

export const plan = clusterCommand<Options>(
  {
    usage: 'plan [name]',
    summary: 'Preview the rollout of an edit',
    description:
      'show what a rollout would do, with the sources in the cluster or with edited files. No pod is changed',
    example: 'kubectl reload plan web --with edited.yaml --check',
    exitCodes:
      '0 done; 1 failed, or the edit would fail the preflight checks; 2 the command line or a file is wrong.',
    options: [
      fileOption(
        'a file with a policy, and perhaps its sources, to use in place of those in the cluster; - for stdin; repeatable',
      ),
      new Option(
        '--with <file>',
        'a file with edited sources, to use in place of those in the cluster; - for stdin; repeatable',
      ).argParser(collectValues),
      new Option(
        '--check',
        "also run the policy's own checker (preflight.command), in a separate pod",
      ),
    ],
  },
  async ({ cluster: defaultCluster, args: [name], options, screen }) => {
    const { policy, policyInCluster, edits } = await readProposal(defaultCluster, {
      name,
      ...options,
    });
    // A policy from a file may name another namespace than the kubeconfig's context.
    const cluster = { ...defaultCluster, namespace: policy.metadata.namespace };
    const [pods, freeze, policies, reloads] = await Promise.all([
      listPods(cluster, policy).then((selected) => withoutSurge(cluster, selected)),
      readFreeze(cluster),
      listPolicies(cluster),
      listReloads(cluster),
    ]);
    const sourcesByRevision = indexRevisions([...policies, policy], reloads);
    const stableSources = sourcesByRevision.get(policy.status?.stableRevision ?? '') ?? [];
    // `forbiddenSources` are the sources that the user may not read. Its keys are such as `Secret web`.
    const { stableContents, proposedContents, forbiddenSources } = await readComparison(
      cluster,
      policy,
      stableSources,
      edits,
    );
    const managed = pods.filter(managedBy(policy));
    const { jsonSchema, command } = policy.spec.preflight;
    if (options.check && command === undefined)
      throw new Misuse(`${policy.metadata.name} has no preflight.command, which --check would run`);
    if (options.check && forbiddenSources.size > 0)
      throw new Misuse(
        `--check needs all sources, and these may not be read: ${[...forbiddenSources.keys()].join(', ')}`,
      );
    const readableSchemas = jsonSchema.filter(
      ({ source }) => ![...forbiddenSources.keys()].some((label) => label.endsWith(` ${source}`)),
    );
    // The first failure counts: of the comparison with stable, of the JSON Schemas, or of the policy's own checker.
    const preflightFailure =
      compareWithStable(stableContents, proposedContents, policy.spec.preflight) ??
      faultsBySchema(buildSchemaInput(proposedContents, readableSchemas)) ??
      (options.check ? await runChecker(cluster, policy, pods, proposedContents) : null);
    const stderr =
      preflightFailure === null ? [] : [`preflight would block this edit: ${preflightFailure}`];
    const text = renderPlan({
      policy,
      specDiff:
        policyInCluster &&
        renderChanges([specAsFile(policyInCluster)], [specAsFile(policy)], screen.paint),
      pods: {
        total: pods.length,
        managed: managed.length,
        unready: managed.filter((pod) => !isReady(pod)).map((pod) => pod.name),
      },
      freeze,
      sourceDiff: renderChanges(stableContents, proposedContents, screen.paint),
      forbiddenSources,
      quarantineMessage: await findQuarantineMessage(
        cluster,
        policy,
        sourcesByRevision,
        proposedContents,
      ),
      isCandidate: await hasSameContent(
        cluster,
        sourcesByRevision.get(policy.status?.candidateRevision ?? ''),
        proposedContents,
      ),
      olderPolicy: findOlderPolicy(policy, pods, policies),
      reloads: rolloutsOf(policy.metadata.name, reloads),
      gates: await previewGates(cluster.kube, policy, pods),
      now: Date.now(),
    });
    return { ...done(text), exitCode: preflightFailure === null ? 0 : 1, stderr };
  },
);

/** The spec as YAML, so that `renderChanges` can compare it. */
function specAsFile({ kind, metadata: { name }, spec }: ReloadPolicy): Comparable {
  return {
    kind,
    name,
    files: [{ key: 'spec', bytes: Buffer.from(stringify(spec, { sortMapEntries: true })) }],
  };
}

type SourcesByRevision = ReadonlyMap<string, readonly SourceRef[]>;

/**
 * Says why this content failed before, or returns null if it is not in quarantine. Bytes are compared, because a revision's name is a keyed
 * digest, and only the operator has the key.
 */
async function findQuarantineMessage(
  cluster: Cluster,
  { status }: ReloadPolicy,
  sourcesByRevision: SourcesByRevision,
  contents: readonly SourceContent[],
): Promise<string | null> {
  for (const { revision, message } of status?.quarantined ?? [])
    if (
      revision !== status?.stableRevision &&
      (await hasSameContent(cluster, sourcesByRevision.get(revision), contents))
    )
      return message;
  return null;
}

/** Whether the stored copies of a revision equal `contents`. False if the revision is unknown, or if the user may not read it. */
async function hasSameContent(
  cluster: Cluster,
  revision: readonly SourceRef[] | undefined,
  contents: readonly SourceContent[],
): Promise<boolean> {
  const revisionContents = await readContents(cluster, revision ?? []).catch(nullIf('Forbidden'));
  return (
    revisionContents !== null &&
    revisionContents.length > 0 &&
    renderChanges(revisionContents, contents, plain) === ''
  );
}

/** The name of an older policy that conflicts with this one over a pod, or null. The older policy wins. */
function findOlderPolicy(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  policies: readonly ReloadPolicy[],
): string | null {
  const olderPolicies = policies.filter(
    (it) => it.metadata.name !== policy.metadata.name && isOlder(it, policy),
  );
  return olderPolicies.find((it) => conflictWith(it, policy, pods) !== null)?.metadata.name ?? null;
}

/** All that `renderPlan` prints. */
export type PlanFacts = {
  readonly policy: ReloadPolicy;
  /** The message of the freeze, or null if the namespace is not frozen. */
  readonly freeze: string | null;
  /** The quarantine message of this content, or null if the content is not in quarantine. */
  readonly quarantineMessage: string | null;
  /** True if this content is rolling out already. */
  readonly isCandidate: boolean;
  /** The name of an older policy that has some of the pods, or null. */
  readonly olderPolicy: string | null;
  readonly now: Millis;
  /** The diff of the policy's spec. Null if the policy is not in the cluster yet. */
  readonly specDiff: string | null;
  /** `unready` has the names of the managed pods that are not Ready. */
  readonly pods: {
    readonly total: number;
    readonly managed: number;
    readonly unready: readonly string[];
  };
  /** The diff of the sources against stable. */
  readonly sourceDiff: string;
  /** The error for each source that the user may not read. */
  readonly forbiddenSources: ReadonlyMap<string, string>;
  /** The policy's rollouts, oldest first. */
  readonly reloads: readonly Reload[];
  readonly gates: readonly GatePreview[];
};

/** The planner's own functions compute the sizes of the waves. */
export function renderPlan(facts: PlanFacts): string {
  const { policy, specDiff, pods, sourceDiff, forbiddenSources, reloads } = facts;
  const { name } = policy.metadata;
  const hasNoSourceChange = sourceDiff === '' && forbiddenSources.size === 0 && specDiff !== null;
  const noChangeMessage =
    sourcesOfPolicy(policy).length === 0
      ? `${name}: its sources are not known yet: the operator finds them in the pods\n`
      : `${name}: nothing would be rolled out: the sources match the stable revision\n`;
  if (hasNoSourceChange && specDiff === '') return noChangeMessage;
  const { waves, maxUnavailable } = toPlannerPolicy(policy.spec);
  const rows = waves.map(({ upTo, bakeMs, approval }, i) =>
    [
      i + 1,
      upTo,
      countReached(upTo, pods.managed),
      formatDuration(bakeMs),
      approval ? 'Required' : '',
    ].map(String),
  );
  const maxUnavailableLine = `At most ${allowedUnavailable(maxUnavailable, pods.managed)} of ${pods.managed} pods are unavailable at once.`;
  const gateLines = [
    describeReadinessGate(facts),
    ...facts.gates.map((gate) => `${gate.name}: ${oneLine(gate.result)}`),
  ];
  const { ms, message: duration } = estimateRollout(waves, reloads, pods.managed || undefined);
  const paragraphs = [
    specDiff ??
      `${name} is not in the cluster yet: pods that already have these files are adopted, and the others are updated as follows:\n`,
    specDiff === null ? '' : sourceDiff,
    hasNoSourceChange ? `${noChangeMessage}The next edit would roll out as follows:\n` : '',
    [...forbiddenSources]
      .map(([source, message]) => `Whether ${source} changed is not known: ${message}\n`)
      .join(''),
    renderTable(['WAVE', 'UP TO', 'PODS', 'BAKE', 'APPROVAL'], rows),
    lines([
      ...describeUnmanaged(pods),
      ...(pods.managed === 0 ? [] : [maxUnavailableLine]),
      duration,
      ...describeHolds(facts, ms),
    ]),
    lines(['Gates, in each bake:', ...gateLines.map((line) => `  ${line}`)]),
  ];
  return paragraphs.filter((it) => it !== '').join('\n');
}

function describeUnmanaged({ total, managed }: PlanFacts['pods']): readonly string[] {
  if (total === 0) return ['No pod is selected now.'];
  const unmanaged = total - managed;
  return unmanaged === 0
    ? []
    : [
        `${unmanaged} of ${total} pods ${unmanaged === 1 ? 'takes' : 'take'} no part: edits reach them without waves.`,
      ];
}

function describeReadinessGate({ policy, pods: { managed, unready } }: PlanFacts): string {
  const { restarts } = policy.spec.gates.readiness;
  const restartRule =
    restarts === 0
      ? 'none of its containers restarts'
      : `its containers restart at most ${restarts} times`;
  const rule = `readiness: every updated pod is Ready, and ${restartRule}`;
  if (managed === 0) return rule;
  const unreadyNames = unready.slice(0, 3).join(', ') + (unready.length > 3 ? ' and more' : '');
  return `${rule}; now ${managed - unready.length} of ${managed} are Ready${unready.length > 0 ? `, and not ${unreadyNames}` : ''}`;
}

function lines(all: readonly string[]): string {
  return all.map((it) => `${it}\n`).join('');
}

/** One sentence for each thing that would delay the rollout. `durationMs` is the rollout's estimated duration. */
function describeHolds(
  { policy, freeze, quarantineMessage, isCandidate, olderPolicy, now }: PlanFacts,
  durationMs: Millis,
): readonly string[] {
  const { metadata, spec, status } = policy;
  return [
    olderPolicy !== null &&
      `It would send nothing: ${olderPolicy} is older and has some of these pods. Make their selectors exclude each other.`,
    quarantineMessage !== null && `It would be skipped: it is in quarantine, ${quarantineMessage}.`,
    spec.paused && 'It would wait: the policy is paused.',
    freeze !== null && `It would wait: ${freeze}.`,
    Boolean(status?.candidateRevision) &&
      describeOpenRollout(`${metadata.name}-${status?.rollout}`, isCandidate, spec.onNewRevision),
    ...describeWindows(spec.windows, now, durationMs),
  ].filter((sentence) => typeof sentence === 'string');
}

function describeOpenRollout(
  rollout: string,
  isCandidate: boolean,
  onNewRevision: ReloadPolicy['spec']['onNewRevision'],
): string {
  if (isCandidate) return `${rollout} is already rolling it out.`;
  return `${rollout} is under way: ${onNewRevision === 'Finish' ? 'it would end first' : 'it would be superseded'}.`;
}

function describeWindows(
  specs: ReloadPolicy['spec']['windows'],
  now: Millis,
  durationMs: Millis,
): readonly string[] {
  if (!specs) return [];
  const windows = windowOf(specs, now);
  if ('mistake' in windows) return [`It would wait: ${windows.mistake}.`];
  const { open, changesAt } = windows;
  if (changesAt === null) return [];
  if (!open) return [`It would wait for the next window at ${formatTime(changesAt)}.`];
  const following = windowOf(specs, changesAt);
  const next =
    following.open || following.changesAt === null
      ? ''
      : `; the next one opens at ${formatTime(following.changesAt)}`;
  const overrunNote =
    now + durationMs > changesAt
      ? ' It would not finish by then, and would continue in the next one.'
      : '';
  return [`Its window is open until ${formatTime(changesAt)}${next}.${overrunNote}`];
}

function formatTime(at: Millis): string {
  return timeOf(at).replace('.000Z', 'Z');
}
