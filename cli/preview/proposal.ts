import { z } from 'zod';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../crds/source.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { findPolicy, policyOf } from '../cluster/objects.ts';
import { objectsIn, type Placed, readFiles } from '../manifests/files.ts';
import { policyIn } from '../manifests/policies.ts';
import { Misuse } from '../terminal/outcome.ts';

/** What is to be planned. `present`: the policy as the cluster has it; null where it is not there yet. */
export type Proposed = { readonly policy: ReloadPolicy; readonly present: ReloadPolicy | null; readonly edits: readonly Edited[] };

type Asked = {
  readonly name: string | undefined;
  readonly filename?: readonly string[];
  readonly with?: readonly string[];
  readonly namespace?: string;
};

/** A policy of the cluster, or of a file with the status that the cluster has of it; and sources that files say otherwise. */
export async function proposed(cluster: Cluster, { name, filename = [], with: edited = [], namespace }: Asked): Promise<Proposed> {
  if (filename.length === 0) {
    if (name === undefined) throw new Misuse('say which policy: its name, or -f and a file that has it');
    const policy = await policyOf(cluster, name);
    return { policy, present: policy, edits: editsOnly(objectsIn(readFiles(edited)), policy) };
  }
  const objects = objectsIn(readFiles(filename));
  const file = onlyOne(policiesAmong(objects), name);
  const at = file.metadata.namespace || cluster.namespace;
  if (namespace !== undefined && at !== namespace)
    throw new Misuse(`${file.metadata.name} is of the namespace ${at}, and --namespace says ${namespace}`);
  const present = await findPolicy({ ...cluster, namespace: at }, file.metadata.name);
  const policy = asAdmitted(file, at, present);
  return { policy, present, edits: [...editsAmong(objects, policy), ...editsOnly(objectsIn(readFiles(edited)), policy)] };
}

function policiesAmong(objects: readonly Placed[]): readonly ReloadPolicy[] {
  return objects.flatMap(({ place, value }) => {
    const { policy = null, wrong = [] } = policyIn(value) ?? {};
    if (wrong.length > 0) throw new Misuse(wrong.map((it) => `${place}: ${it}`).join('\n'));
    return policy ?? [];
  });
}

function onlyOne(policies: readonly ReloadPolicy[], name: string | undefined): ReloadPolicy {
  const [first, another] = policies.filter(({ metadata }) => (name ?? metadata.name) === metadata.name);
  const names = policies.map(({ metadata }) => metadata.name).join(', ');
  if (!first) throw new Misuse(names === '' ? 'there is no ReloadPolicy in the files' : `the files have ${names}, and no ${name}`);
  if (another) throw new Misuse(`the files have several policies: say which of ${names}`);
  if (first.metadata.name === '') throw new Misuse('the ReloadPolicy in the files has no metadata.name');
  return first;
}

/** As it would be there after `kubectl apply`. */
function asAdmitted({ apiVersion, kind, metadata, spec }: ReloadPolicy, namespace: string, present: ReloadPolicy | null): ReloadPolicy {
  const { uid = '', creationTimestamp = new Date().toISOString() } = present?.metadata ?? {};
  const admitted = { apiVersion, kind, metadata: { ...metadata, namespace, uid, creationTimestamp }, spec };
  return present?.status ? { ...admitted, status: present.status } : admitted;
}

const texts = () => z.record(z.string(), z.string('a text is needed: put it in quotes')).default({});

/** A ConfigMap or Secret as a file has it. */
export type Edited = z.output<typeof Edited>;
const Edited = z.object({
  kind: z.enum(['ConfigMap', 'Secret']),
  metadata: z.object({ name: z.string(), namespace: z.string().optional() }),
  data: texts(),
  binaryData: texts(),
  stringData: texts(),
});

/** Those of the policy's sources that are among the objects, which may be of several namespaces. */
export function editsAmong(objects: readonly Placed[], policy: ReloadPolicy): readonly Edited[] {
  const isHere = ({ metadata }: Edited) => (metadata.namespace ?? policy.metadata.namespace) === policy.metadata.namespace;
  return objects.flatMap((placed) => editOf(placed, policy) ?? []).filter(isHere);
}

/** The same, where an object that is no source of the policy is a mistake. What it is called counts, and not for which namespace it was written. */
export function editsOnly(objects: readonly Placed[], policy: ReloadPolicy): readonly Edited[] {
  return objects.flatMap((placed) => {
    if (placed.value === null || placed.value === undefined) return [];
    const edit = editOf(placed, policy);
    if (edit) return edit;
    const { kind, metadata } = placed.value as { kind?: string; metadata?: { name?: string } };
    const sources = sourcesOfPolicy(policy).map((source) => `${source.kind} ${source.name}`);
    throw new Misuse(
      `${placed.place}: ${kind ?? 'an object'} ${metadata?.name ?? 'without a name'} is no source of ${policy.metadata.name}: that has ${sources.join(', ')}`,
    );
  });
}

/** Null where it is something else. Throws in words where it is a source, and not as Kubernetes has them. */
function editOf({ place, value }: Placed, policy: ReloadPolicy): Edited | null {
  const { kind, metadata: its } = (value ?? {}) as { kind?: unknown; metadata?: { name?: unknown } };
  const isSource = sourcesOfPolicy(policy).some((source) => source.kind === kind && source.name === its?.name);
  if (!isSource) return null;
  const { data, error } = Edited.safeParse(value);
  if (data) return data;
  const [issue] = error.issues;
  throw new Misuse(`${place}: ${String(kind)} ${String(its?.name)}: ${issue?.path.join('.')}: ${issue?.message}`);
}
