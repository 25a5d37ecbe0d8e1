import { z } from 'zod';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../crds/source.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { findPolicy, getPolicy, readClasses } from '../cluster/objects.ts';
import { parseObjects, type LocatedObject, readFiles } from '../manifests/files.ts';
import { parsePolicy } from '../manifests/policies.ts';
import { inherit, splitOwnSpec } from '../../lib/policy/classes.ts';
import { Misuse } from '../terminal/outcome.ts';

/** The input of `plan`. `present` is the policy in the cluster, or null if the policy is new. */
export type Proposal = { readonly policy: ReloadPolicy; readonly present: ReloadPolicy | null; readonly edits: readonly EditedSource[] };

type ProposalArguments = {
  readonly name: string | undefined;
  readonly filename?: readonly string[];
  readonly with?: readonly string[];
  readonly namespace?: string;
};

/** Reads the policy from the cluster or from files, and edited sources from files. Throws `Misuse` if the arguments or files are wrong. */
export async function readProposal(
  cluster: Cluster,
  { name, filename = [], with: editedFiles = [], namespace }: ProposalArguments,
): Promise<Proposal> {
  if (filename.length === 0) {
    if (name === undefined) throw new Misuse('say which policy: its name, or -f and a file that has it');
    const policy = await getPolicy(cluster, name);
    return { policy, present: policy, edits: requireSourceEdits(parseObjects(readFiles(editedFiles)), policy) };
  }
  const objects = parseObjects(readFiles(filename));
  const policyInFile = choosePolicy(await policiesAmong(objects, cluster), name);
  const policyNamespace = policyInFile.metadata.namespace || cluster.namespace;
  if (namespace !== undefined && policyNamespace !== namespace)
    throw new Misuse(`${policyInFile.metadata.name} is of the namespace ${policyNamespace}, and --namespace says ${namespace}`);
  const policyInCluster = await findPolicy({ ...cluster, namespace: policyNamespace }, policyInFile.metadata.name);
  const policy = asAdmitted(policyInFile, policyNamespace, policyInCluster);
  return {
    policy,
    present: policyInCluster,
    edits: [...pickSourceEdits(objects, policy), ...requireSourceEdits(parseObjects(readFiles(editedFiles)), policy)],
  };
}

/** Each policy has the fields of its class in the cluster. */
async function policiesAmong(objects: readonly LocatedObject[], { kube }: Cluster): Promise<readonly ReloadPolicy[]> {
  const policies = objects.map(async ({ location, value }) => {
    const { policy = null, problems = [] } = parsePolicy(value) ?? {};
    if (problems.length > 0) throw new Misuse(problems.map((it) => `${location}: ${it}`).join('\n'));
    if (policy === null) return [];
    const own = splitOwnSpec(policy.spec, (value as { readonly spec: unknown }).spec);
    const { spec, classFault } = inherit(own, await readClasses(kube, [policy]));
    if (classFault !== undefined) throw new Misuse(`${location}: ${classFault}`);
    return [{ ...policy, spec }];
  });
  return (await Promise.all(policies)).flat();
}

function choosePolicy(policies: readonly ReloadPolicy[], name: string | undefined): ReloadPolicy {
  const [first, another] = policies.filter(({ metadata }) => (name ?? metadata.name) === metadata.name);
  const names = policies.map(({ metadata }) => metadata.name).join(', ');
  if (!first) throw new Misuse(names === '' ? 'there is no ReloadPolicy in the files' : `the files have ${names}, and no ${name}`);
  if (another) throw new Misuse(`the files have several policies: say which of ${names}`);
  if (first.metadata.name === '') throw new Misuse('the ReloadPolicy in the files has no metadata.name');
  return first;
}

/** The policy as it would be after `kubectl apply`. An existing policy keeps its status. */
function asAdmitted(
  { apiVersion, kind, metadata, spec }: ReloadPolicy,
  namespace: string,
  policyInCluster: ReloadPolicy | null,
): ReloadPolicy {
  const { uid = '', creationTimestamp = new Date().toISOString() } = policyInCluster?.metadata ?? {};
  const admitted = { apiVersion, kind, metadata: { ...metadata, namespace, uid, creationTimestamp }, spec };
  return policyInCluster?.status ? { ...admitted, status: policyInCluster.status } : admitted;
}

const stringMap = () => z.record(z.string(), z.string('a text is needed: put it in quotes')).default({});

/** A ConfigMap or Secret from a file. */
export type EditedSource = z.output<typeof EditedSource>;
const EditedSource = z.object({
  kind: z.enum(['ConfigMap', 'Secret']),
  metadata: z.object({ name: z.string(), namespace: z.string().optional() }),
  data: stringMap(),
  binaryData: stringMap(),
  stringData: stringMap(),
});

/** Picks the policy's sources from the objects. Other objects and other namespaces are ignored. */
function pickSourceEdits(objects: readonly LocatedObject[], policy: ReloadPolicy): readonly EditedSource[] {
  const isInPolicyNamespace = ({ metadata }: EditedSource) =>
    (metadata.namespace ?? policy.metadata.namespace) === policy.metadata.namespace;
  return objects.flatMap((located) => parseEdit(located, policy) ?? []).filter(isInPolicyNamespace);
}

/** Like `pickSourceEdits`, but throws `Misuse` for an object that is no source of the policy. The object's namespace does not matter. */
function requireSourceEdits(objects: readonly LocatedObject[], policy: ReloadPolicy): readonly EditedSource[] {
  return objects.flatMap((located) => {
    if (located.value === null || located.value === undefined) return [];
    const edit = parseEdit(located, policy);
    if (edit) return edit;
    const { kind, metadata } = located.value as { kind?: string; metadata?: { name?: string } };
    const sources = sourcesOfPolicy(policy).map((source) => `${source.kind} ${source.name}`);
    throw new Misuse(
      `${located.location}: ${kind ?? 'an object'} ${metadata?.name ?? 'without a name'} is no source of ${policy.metadata.name}: that has ${sources.join(', ')}`,
    );
  });
}

/** Returns null if the object is no source of the policy. Throws `Misuse` if the source is malformed. */
function parseEdit({ location, value }: LocatedObject, policy: ReloadPolicy): EditedSource | null {
  const { kind, metadata: objectMetadata } = (value ?? {}) as { kind?: unknown; metadata?: { name?: unknown } };
  const isSource = sourcesOfPolicy(policy).some((source) => source.kind === kind && source.name === objectMetadata?.name);
  if (!isSource) return null;
  const { data, error } = EditedSource.safeParse(value);
  if (data) return data;
  const [issue] = error.issues;
  throw new Misuse(`${location}: ${String(kind)} ${String(objectMetadata?.name)}: ${issue?.path.join('.')}: ${issue?.message}`);
}
