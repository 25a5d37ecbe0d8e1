// `kubectl reload plan` is a dry run of a rollout. It compares the proposed content with the stable
// revision, runs the preflight checks, and prints the waves, the gates and everything that would
// make the rollout wait.

import { Option } from 'commander';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { conflictWith, isOlder } from '../../lib/inject/claim.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import type { SourceKey } from '../../lib/model/file-names.ts';
import { compareWithStable } from '../../lib/preflight/content-faults.ts';
import { buildSchemaInput, faultsBySchema } from '../../lib/preflight/schema-faults.ts';
import { findSource, type SourceContent } from '../../lib/sources/content.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  indexRevisions,
  listPolicies,
  listReloads,
  readRemainingContents,
  rolloutsOf,
} from '../cluster/objects.ts';
import { readFreeze } from '../cluster/operators.ts';
import { listPods, managedBy, withoutSurge } from '../cluster/pods.ts';
import { collectValues, fileOption, recursiveOption } from '../manifests/files.ts';
import { printYaml } from '../manifests/yaml-documents.ts';
import {
  type ProposalArguments,
  readComparison,
  readProposal,
  runChecker,
} from '../preview/proposal.ts';
import { type Comparable, listChanges, renderChanges } from '../show/changes.ts';
import { done, Misuse } from '../terminal/outcome.ts';
import { clusterCommand } from './command.ts';
import { renderPlan } from './render-plan.ts';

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
      recursiveOption(),
      new Option(
        '--check',
        "also run the policy's own checker (preflight.command), in a separate pod",
      ),
    ],
  },
  async ({ cluster: defaultCluster, args: [name], options, screen }) => {
    const proposal = await readProposal(defaultCluster, { name, ...options });
    const { policy, policyInCluster, edits, deliveries } = proposal;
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
    // `forbiddenSources` are the sources that the user may not read. Its keys are such as
    // `Secret web`.
    const comparison = await readComparison(cluster, policy, stableSources, edits);
    const { forbiddenSources } = comparison;
    // A Live source is in no revision, and preflight does not see it.
    const live = deliveries.filter(({ delivery }) => delivery === 'Live').map((it) => it.source);
    const isRolledOut = (content: SourceContent) => !live.includes(keyOfSource(content));
    const stableContents = comparison.stableContents.filter(isRolledOut);
    const proposedContents = comparison.proposedContents.filter(isRolledOut);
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
    // The first failure counts: of the comparison with stable, of the JSON Schemas, or of the
    // policy's own checker.
    const preflightFailure =
      compareWithStable(stableContents, proposedContents, policy.spec.preflight)?.message ??
      faultsBySchema(buildSchemaInput(proposedContents, readableSchemas))?.message ??
      (options.check ? await runChecker(cluster, policy, pods, proposedContents) : null);
    const stderr =
      preflightFailure === null ? [] : [`preflight would block this edit: ${preflightFailure}`];
    const isProposed = (revision = '') =>
      hasSameContent(cluster, sourcesByRevision.get(revision), proposedContents);
    const text = renderPlan({
      policy,
      deliveries,
      specDiff:
        policyInCluster &&
        renderChanges([specAsFile(policyInCluster)], [specAsFile(policy)], screen.paint),
      pods: { total: pods.length, managed: managed.length },
      freeze,
      sourceDiff: renderChanges(stableContents, proposedContents, screen.paint),
      changedKeys: listChangedKeys(stableContents, proposedContents),
      forbiddenSources,
      quarantineMessage: await findQuarantineMessage(policy, isProposed),
      isCandidate: await isProposed(policy.status?.candidateRevision),
      olderPolicy: findOlderPolicy(policy, pods, policies),
      reloads: rolloutsOf(policy.metadata.name, reloads),
      now: Date.now(),
    });
    return { ...done(text), exitCode: preflightFailure === null ? 0 : 1, stderr };
  },
);

/** The keys that are new, or have other bytes. */
function listChangedKeys(
  from: readonly SourceContent[],
  to: readonly SourceContent[],
): readonly SourceKey[] {
  return to.flatMap(({ kind, name, files }) => {
    const older = findSource(from, { kind, name })?.files ?? [];
    const before = new Map(older.map(({ key, bytes }) => [key, bytes]));
    const changed = files.filter(({ key, bytes }) => !before.get(key)?.equals(bytes));
    return changed.map(({ key }) => ({ kind, name, key }));
  });
}

/** The spec as YAML, so that `renderChanges` can compare it. */
function specAsFile({ kind, metadata: { name }, spec }: ReloadPolicy): Comparable {
  return {
    kind,
    name,
    files: [{ key: 'spec', bytes: Buffer.from(printYaml(spec, { sortKeys: true })) }],
  };
}

/**
 * Says why this content failed before, or returns null if it is not in quarantine. Bytes are
 * compared, because a revision's name is a keyed digest, and only the operator has the key.
 */
async function findQuarantineMessage(
  { status }: ReloadPolicy,
  isProposed: (revision: string) => Promise<boolean>,
): Promise<string | null> {
  for (const { revision, message } of status?.quarantined ?? [])
    if (revision !== status?.stableRevision && (await isProposed(revision))) return message;
  return null;
}

/**
 * Whether the stored copies of a revision equal `contents`. False if the revision is unknown, or if
 * the user may not read it.
 */
async function hasSameContent(
  cluster: Cluster,
  revision: readonly SourceRef[] | undefined,
  contents: readonly SourceContent[],
): Promise<boolean> {
  const stored = await readRemainingContents(cluster, revision ?? []).catch(nullIf('Forbidden'));
  return stored !== null && stored.length > 0 && listChanges(stored, contents).length === 0;
}

/**
 * The name of an older policy that conflicts with this one over a pod, or null. The older policy
 * wins.
 */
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
