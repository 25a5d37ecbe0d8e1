import { Option } from 'commander';
import { stringify } from 'yaml';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isOlder, conflictWith } from '../../lib/inject/claim.ts';
import { isKube } from '../../lib/kube/errors.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { compareWithStable } from '../../lib/preflight/content-faults.ts';
import { faultsBySchema, buildSchemaInput } from '../../lib/preflight/schema-faults.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { readContents, indexRevisions } from '../cluster/contents.ts';
import { readFreeze } from '../cluster/freeze.ts';
import { listPolicies, listReloads } from '../cluster/objects.ts';
import { findOperatorNamespace } from '../cluster/operators.ts';
import { isReady, managedBy, listPods } from '../cluster/pods.ts';
import { appended, fileOption } from '../manifests/files.ts';
import { runChecker } from '../preview/check.ts';
import { previewGates } from '../preview/gates.ts';
import { readProposal } from '../preview/proposal.ts';
import { readComparison } from '../preview/sources.ts';
import { renderChanges, type Comparable } from '../show/changes.ts';
import { renderPlan } from '../show/plan.ts';
import { plain } from '../show/screen.ts';
import { done, Misuse } from '../terminal/outcome.ts';
import { onCluster } from './command.ts';

type Options = {
  readonly filename?: readonly string[];
  readonly with?: readonly string[];
  readonly namespace?: string;
  readonly check?: true;
};

export const plan = onCluster<Options>(
  {
    usage: 'plan [name]',
    description: 'show what a rollout would do, with the sources in the cluster or with edited files. No pod is changed',
    example: 'kubectl reload plan web --with edited.yaml --check',
    exitCodes: '0 done; 1 failed, or the edit would fail the preflight checks; 2 the command line or a file is wrong.',
    options: [
      fileOption('a file with a policy, and perhaps its sources, to use in place of those in the cluster; - for stdin; repeatable'),
      new Option('--with <file>', 'a file with edited sources, to use in place of those in the cluster; - for stdin; repeatable').argParser(
        appended,
      ),
      new Option('--check', "also run the policy's own checker (preflight.command), in a separate pod"),
    ],
  },
  async ({ cluster: here, args: [name], options, screen }) => {
    const { policy, present, edits } = await readProposal(here, { name, ...options });
    const cluster = { ...here, namespace: policy.metadata.namespace };
    const [pods, freeze, policies, reloads] = await Promise.all([
      listPods(cluster, policy),
      findOperatorNamespace(cluster).then((system) => readFreeze(cluster, system)),
      listPolicies(cluster),
      listReloads(cluster),
    ]);
    const kept = indexRevisions([...policies, policy], reloads);
    const { from, to, unread } = await readComparison(cluster, policy, kept.get(policy.status?.stableRevision ?? '') ?? [], edits);
    const managed = pods.filter(managedBy(policy));
    const { jsonSchema, command } = policy.spec.preflight;
    if (options.check && command === undefined)
      throw new Misuse(`${policy.metadata.name} has no preflight.command, which --check would run`);
    if (options.check && unread.size > 0)
      throw new Misuse(`--check needs all sources, and these may not be read: ${[...unread.keys()].join(', ')}`);
    const suspicious =
      compareWithStable(from, to, policy.spec.preflight) ??
      faultsBySchema(
        buildSchemaInput(
          to,
          jsonSchema.filter(({ source }) => ![...unread.keys()].some((label) => label.endsWith(` ${source}`))),
        ),
      ) ??
      (options.check ? await runChecker(cluster, policy, pods, to) : null);
    const stderr = suspicious === null ? [] : [`preflight would hold this edit: ${suspicious}`];
    const text = renderPlan({
      policy,
      edited: present && renderChanges([specAsFile(present)], [specAsFile(policy)], screen.paint),
      pods: { total: pods.length, managed: managed.length, unready: managed.filter((pod) => !isReady(pod)).map((pod) => pod.name) },
      freeze,
      changes: renderChanges(from, to, screen.paint),
      unread,
      quarantined: await findQuarantineMessage(cluster, policy, kept, to),
      isCandidate: await hasSameContent(cluster, kept.get(policy.status?.candidateRevision ?? ''), to),
      older: findOlderPolicy(policy, pods, policies),
      reloads: reloads.filter(({ spec }) => spec.policy === policy.metadata.name && spec.rollout !== undefined),
      gates: await previewGates(cluster.kube, policy, pods),
      now: Date.now(),
    });
    return { ...done(text), exitCode: suspicious === null ? 0 : 1, stderr };
  },
);

/** The spec as YAML, so that `renderChanges` can compare it. */
function specAsFile({ kind, metadata: { name }, spec }: ReloadPolicy): Comparable {
  return { kind, name, files: [{ key: 'spec', bytes: Buffer.from(stringify(spec, { sortMapEntries: true })) }] };
}

type Kept = ReadonlyMap<string, readonly SourceRef[]>;

/** The quarantine message of this content, or null. Bytes are compared, because only the operator has the key that names revisions. */
async function findQuarantineMessage(
  cluster: Cluster,
  { status }: ReloadPolicy,
  kept: Kept,
  contents: readonly SourceContent[],
): Promise<string | null> {
  for (const { revision, message } of status?.quarantined ?? [])
    if (await hasSameContent(cluster, kept.get(revision), contents)) return message;
  return null;
}

/** Returns false if the user may not read the revision. */
async function hasSameContent(
  cluster: Cluster,
  revision: readonly SourceRef[] | undefined,
  contents: readonly SourceContent[],
): Promise<boolean> {
  const itself = await readContents(cluster, revision ?? []).catch(nullIfForbidden);
  return itself !== null && itself.length > 0 && renderChanges(itself, contents, plain) === '';
}

function nullIfForbidden(error: unknown): null {
  if (isKube(error, 'Forbidden')) return null;
  throw error;
}

/** The name of an older policy that conflicts with this one over a pod, or null. The older policy wins. */
function findOlderPolicy(policy: ReloadPolicy, pods: readonly Pod[], policies: readonly ReloadPolicy[]): string | null {
  const older = policies.filter((it) => it.metadata.name !== policy.metadata.name && isOlder(it, policy));
  return older.find((it) => conflictWith(it, policy, pods) !== null)?.metadata.name ?? null;
}
