/**
 * Reads the input of `kubectl reload plan`: the proposed policy and sources, and the stable content
 * to compare them with. For `--check`, it also runs the checker, a Job with the policy's
 * `preflight.command`.
 */

import { z } from 'zod';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOfPolicy, withoutHash } from '../../crds/source.ts';
import { type PolicyDelivery, readDeliveries } from '../../lib/delivery/policy-deliveries.ts';
import { isKube, KubeError, nullIf } from '../../lib/kube/errors.ts';
import { readNames } from '../../lib/model/source-table.ts';
import { inherit, splitOwnSpec } from '../../lib/policy/read-policy.ts';
import { createCheck } from '../../lib/preflight/checker-job.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import { objectFor } from '../../lib/sources/names.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import { kinds, type SourceData, sourcePath } from '../../lib/sources/source-kinds.ts';
import { isJobForbidden, refusalIn } from '../../lib/workloads/jobs.ts';
import { readLog } from '../../lib/workloads/pod-log.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { type Cluster, poll } from '../cluster/cluster.ts';
import {
  findPolicy,
  getPolicy,
  HIDDEN_CLASS,
  readClasses,
  readContents,
} from '../cluster/objects.ts';
import { formatWorkload, listWorkloads } from '../cluster/workloads.ts';
import {
  type FileOptions,
  hasMetadata,
  type LocatedObject,
  type Manifest,
  parseObjects,
  parsePolicy,
  readFiles,
  sameNamespace,
} from '../manifests/files.ts';
import { lacksHandle, pickWorkloads, previewWritten } from '../manifests/preview-written.ts';
import { type AnyObject, readSurroundings } from '../manifests/surroundings.ts';
import { describeError, Misuse } from '../terminal/outcome.ts';

/**
 * The input of `plan`. `policyInCluster` is the policy in the cluster, or null if the policy is
 * new.
 */
export type Proposal = {
  readonly policy: ReloadPolicy;
  readonly policyInCluster: ReloadPolicy | null;
  readonly edits: readonly EditedSource[];
  /** How an edit of each source would reach the pods. */
  readonly deliveries: readonly PolicyDelivery[];
};

/**
 * The command line of `plan`. `filename` has files with a policy, and `with` has files with edited
 * sources.
 */
export type ProposalArguments = FileOptions & {
  readonly name: string | undefined;
  readonly with?: readonly string[];
  readonly namespace?: string;
};

/**
 * Reads the policy from the cluster or from files, and edited sources from files. Throws `Misuse`
 * if the arguments or files are wrong.
 */
export async function readProposal(cluster: Cluster, args: ProposalArguments): Promise<Proposal> {
  const { name, filename = [], with: editedFiles = [], namespace } = args;
  const readObjects = (names: readonly string[]) =>
    parseObjects(readFiles(names, args), { warn: cluster.warn });
  if (filename.length === 0) {
    if (name === undefined) throw new Misuse('specify a policy by name, or a file with -f');
    const policy = await getPolicy(cluster, name);
    return {
      policy,
      policyInCluster: policy,
      edits: requireSourceEdits(readObjects(editedFiles), policy),
      deliveries: readDeliveries(policy),
    };
  }
  const objects = readObjects(filename);
  const policyInFile = choosePolicy(await policiesAmong(objects, cluster), name);
  const policyNamespace = policyInFile.metadata.namespace || cluster.namespace;
  if (namespace !== undefined && policyNamespace !== namespace)
    throw new Misuse(
      `${policyInFile.metadata.name} is in the namespace ${policyNamespace}, but --namespace is ${namespace}`,
    );
  const inNamespace = { ...cluster, namespace: policyNamespace };
  const policyInCluster = await findPolicy(inNamespace, policyInFile.metadata.name);
  const policy = asAdmitted(policyInFile, policyNamespace, policyInCluster);
  const edits = [
    ...pickSourceEdits(objects, policy),
    ...requireSourceEdits(readObjects(editedFiles), policy),
  ];
  const deliveries = await previewDeliveries(inNamespace, policy, objects);
  return { policy, policyInCluster, edits, deliveries };
}

/** The workloads and sources in the files replace those of the cluster. */
async function previewDeliveries(
  cluster: Cluster,
  policy: ReloadPolicy,
  located: readonly LocatedObject[],
): Promise<readonly PolicyDelivery[]> {
  const objects = located.map(({ value }) => value).filter(hasMetadata) as AnyObject[];
  const manifest = objects.find(
    (it) => it.kind === policy.kind && it.metadata.name === policy.metadata.name,
  );
  const inCluster = (await listWorkloads(cluster).catch(nullIf('Forbidden'))) ?? [];
  const inFiles = pickWorkloads(objects).filter((it) =>
    sameNamespace(policy, it.metadata.namespace),
  );
  const workloads = new Map(
    [...inCluster, ...inFiles].map((it) => [formatWorkload(it.kind, it.metadata.name), it]),
  );
  const surroundings = await readSurroundings(cluster, cluster.namespace, objects);
  const written = { policy, hasNoHandle: lacksHandle(manifest) };
  const previews = previewWritten([written], [...workloads.values()], () => surroundings);
  return previews.get(policy)?.sources ?? readDeliveries(policy);
}

/** Parses the policies among the objects, and adds the fields that each inherits from its class. */
async function policiesAmong(
  objects: readonly LocatedObject[],
  cluster: Cluster,
): Promise<readonly ReloadPolicy[]> {
  const policies = objects.map(async ({ location, value }) => {
    const { policy = null, problems = [] } = parsePolicy(value) ?? {};
    if (problems.length > 0)
      throw new Misuse(problems.map((it) => `${location}: ${it}`).join('\n'));
    if (policy === null) return [];
    const own = splitOwnSpec(policy.spec, (value as Manifest).spec);
    const classOf = await readClasses(cluster, [policy]);
    const { spec, classFault } = inherit(own, classOf);
    const isHidden = classOf(spec.className ?? '') === HIDDEN_CLASS;
    if (classFault !== undefined && !isHidden) throw new Misuse(`${location}: ${classFault}`);
    return [{ ...policy, spec }];
  });
  return (await Promise.all(policies)).flat();
}

function choosePolicy(policies: readonly ReloadPolicy[], name: string | undefined): ReloadPolicy {
  const [first, another] = policies.filter(
    ({ metadata }) => (name ?? metadata.name) === metadata.name,
  );
  const names = policies.map(({ metadata }) => metadata.name).join(', ');
  if (!first)
    throw new Misuse(
      names === ''
        ? 'there is no ReloadPolicy in the files'
        : `the files have ${names}, and no ${name}`,
    );
  if (another) throw new Misuse(`the files have several policies: choose one of ${names}`);
  if (first.metadata.name === '')
    throw new Misuse('the ReloadPolicy in the files has no metadata.name');
  return first;
}

/** The policy as it would be after `kubectl apply`. An existing policy keeps its status. */
function asAdmitted(
  { apiVersion, kind, metadata, spec }: ReloadPolicy,
  namespace: string,
  existing: ReloadPolicy | null,
): ReloadPolicy {
  const { uid = '', creationTimestamp = new Date().toISOString() } = existing?.metadata ?? {};
  return {
    apiVersion,
    kind,
    metadata: { ...metadata, namespace, uid, creationTimestamp },
    spec,
    ...(existing?.status && { status: existing.status }),
  };
}

const stringMap = () =>
  z.record(z.string(), z.string('a string is required: put it in quotes')).default({});

/** A ConfigMap or Secret from a file. */
type EditedSource = z.output<typeof EditedSource>;
const EditedSource = z.object({
  kind: z.enum(['ConfigMap', 'Secret']),
  metadata: z.object({ name: z.string(), namespace: z.string().optional() }),
  data: stringMap(),
  binaryData: stringMap(),
  stringData: stringMap(),
});

/** Picks the policy's sources from the objects. Other objects and other namespaces are ignored. */
function pickSourceEdits(
  objects: readonly LocatedObject[],
  policy: ReloadPolicy,
): readonly EditedSource[] {
  const edits = objects.flatMap((located) => parseEdit(located, policy) ?? []);
  return edits.filter(
    ({ metadata }) =>
      metadata.namespace === undefined || metadata.namespace === policy.metadata.namespace,
  );
}

/**
 * Like `pickSourceEdits`, but throws `Misuse` for an object that is not a source of the policy. The
 * object's namespace does not matter.
 */
function requireSourceEdits(
  objects: readonly LocatedObject[],
  policy: ReloadPolicy,
): readonly EditedSource[] {
  return objects.flatMap((located) => {
    const edit = parseEdit(located, policy);
    if (edit) return edit;
    const { kind, metadata } = located.value as Manifest;
    const sources = sourcesOfPolicy(policy).map((source) => `${source.kind} ${source.name}`);
    throw new Misuse(
      `${located.location}: ${kind} ${metadata?.name ?? 'without a name'} is not a source of ${policy.metadata.name}, which has ${sources.join(', ')}`,
    );
  });
}

/**
 * Returns null if the object is not a source of the policy. Throws `Misuse` if the source is
 * malformed.
 */
function parseEdit({ location, value }: LocatedObject, policy: ReloadPolicy): EditedSource | null {
  const { kind, metadata } = value as Manifest;
  const name = String(metadata?.name);
  if (!sourcesOfPolicy(policy).some((source) => isSource(source, kind, name))) return null;
  const { data, error } = EditedSource.safeParse(value);
  if (data) return data;
  const [issue] = error.issues;
  throw new Misuse(`${location}: ${kind} ${name}: ${issue?.path.join('.')}: ${issue?.message}`);
}

/** Kustomize adds a hash of the content to the name, so that hash is ignored. */
function isSource(source: Source, kind: unknown, name: string): boolean {
  return source.kind === kind && withoutHash(source.name) === withoutHash(name);
}

/**
 * A source that the user may not read is in neither list. `forbiddenSources` maps its name, such as
 * `ConfigMap web`, to the error.
 */
export type Comparison = {
  readonly stableContents: readonly SourceContent[];
  readonly proposedContents: readonly SourceContent[];
  readonly forbiddenSources: ReadonlyMap<string, string>;
};

/**
 * Reads the stable revision and the live sources. `edits` replace live sources. Throws if a
 * required source is missing.
 */
export async function readComparison(
  cluster: Cluster,
  policy: ReloadPolicy,
  stable: readonly SourceRef[],
  edits: readonly EditedSource[],
): Promise<Comparison> {
  const forbiddenSources = new Map<string, string>();
  const skipIfForbidden = (source: SourceRef | Source) => (error: unknown) => {
    if (!isKube(error, 'Forbidden')) throw error;
    forbiddenSources.set(`${source.kind} ${source.name}`, describeError(error));
    return [];
  };
  const [from, to] = await Promise.all([
    Promise.all(stable.map((ref) => readContents(cluster, [ref]).catch(skipIfForbidden(ref)))),
    Promise.all(
      sourcesOfPolicy(policy).map((it) =>
        readSource(cluster, policy, it, edits).catch(skipIfForbidden(it)),
      ),
    ),
  ]);
  const isReadable = ({ kind, name }: SourceContent) => !forbiddenSources.has(`${kind} ${name}`);
  return {
    stableContents: from.flat().filter(isReadable),
    proposedContents: to.flat().filter(isReadable),
    forbiddenSources,
  };
}

async function readSource(
  { kube }: Cluster,
  policy: ReloadPolicy,
  source: Source,
  edits: readonly EditedSource[],
): Promise<SourceContent> {
  const { kind, name, optional, keys } = source;
  const edited = edits.findLast((it) => isSource(source, it.kind, it.metadata.name));
  const objectName = objectFor(readNames(policy.status), source);
  const path = sourcePath(kind, policy.metadata.namespace, objectName);
  const object = edited ? asStored(edited) : await kube.get<SourceData>(path);
  if (object === null && !optional)
    throw new Error(
      `${kind} ${name} is a source that does not exist: create it, or provide it in a file (--with)`,
    );
  const files = object === null ? [] : kinds[kind].filesOf(object as SourceData);
  const selected = files.filter(({ key }) => keys === null || keys.includes(key));
  return { kind, name, digest: null, files: selected };
}

/** Moves `stringData` into `data`, as the API server does for a Secret. */
function asStored({
  data,
  stringData,
  binaryData,
}: EditedSource): Pick<SourceData, 'data' | 'binaryData'> {
  const encoded = Object.entries(stringData).map(
    ([key, text]) => [key, Buffer.from(text, 'utf8').toString('base64')] as const,
  );
  return { data: { ...data, ...Object.fromEntries(encoded) }, binaryData };
}

/** This limit is only a fallback: the check has its own timeout. */
const MAX_WAIT_MS = 2 * 60 * 60_000;

/**
 * Runs the policy's checker on these sources as the operator would, but with the user's rights.
 * Returns the failure message, or null.
 */
export async function runChecker(
  { kube }: Cluster,
  policy: ReloadPolicy,
  pods: readonly Pod[],
  sources: readonly SourceContent[],
): Promise<string | null> {
  const owner = pods.find((pod) => pod.owner !== null)?.owner ?? null;
  const check = createCheck(kube, {
    policy,
    content: { name: '', sources },
    owner,
    isManual: true,
    // A user who may not read logs gets only the exit code.
    readOutput: (name) =>
      readLog(kube, { namespace: policy.metadata.namespace, name }, { tailLines: 20 }).catch(
        () => '',
      ),
  });
  try {
    const verdict = await poll(async () => {
      const state = await check.poll();
      return state.kind === 'running' ? null : state;
    }, MAX_WAIT_MS);
    if (verdict === null)
      throw new Error(`the check has no result after ${MAX_WAIT_MS / 60_000} minutes`);
    return verdict.kind === 'failed' ? verdict.message : null;
  } catch (error) {
    // A Job that the API server rejects counts as a failed check. A missing right to create Jobs is
    // rethrown: it is the user who lacks it, while `refusalIn` would blame the operator.
    const refusal = error instanceof KubeError && !isJobForbidden(error) ? refusalIn(error) : null;
    if (refusal === null) throw error;
    return refusal;
  } finally {
    await check.end();
  }
}
