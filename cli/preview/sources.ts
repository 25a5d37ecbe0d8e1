import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOfPolicy } from '../../crds/source.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import { kinds, type SourceData } from '../../lib/sources/source-kinds.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { readContents } from '../cluster/contents.ts';
import { describeError } from '../terminal/outcome.ts';
import type { EditedSource } from './proposal.ts';

/**
 * `from` is the stable revision, and `to` is the proposed content. A forbidden source is in neither: `unread` maps `ConfigMap web` to the
 * error.
 */
export type Comparison = {
  readonly from: readonly SourceContent[];
  readonly to: readonly SourceContent[];
  readonly unread: ReadonlyMap<string, string>;
};

/** Reads the stable revision and the live sources. `edits` replace live sources. Throws if a required source is missing. */
export async function readComparison(
  cluster: Cluster,
  policy: ReloadPolicy,
  stable: readonly SourceRef[],
  edits: readonly EditedSource[],
): Promise<Comparison> {
  const unread = new Map<string, string>();
  const readUnlessForbidden = async <T>({ kind, name }: SourceRef | Source, read: () => Promise<T>): Promise<readonly T[]> => {
    try {
      return [await read()];
    } catch (error) {
      if (!isKube(error, 'Forbidden')) throw error;
      unread.set(`${kind} ${name}`, describeError(error));
      return [];
    }
  };
  const [from, to] = await Promise.all([
    Promise.all(stable.map((ref) => readUnlessForbidden(ref, () => readContents(cluster, [ref])))),
    Promise.all(
      sourcesOfPolicy(policy).map((source) =>
        readUnlessForbidden(source, () => readSource(cluster, policy.metadata.namespace, source, edits)),
      ),
    ),
  ]);
  const isReadable = ({ kind, name }: SourceContent) => !unread.has(`${kind} ${name}`);
  return { from: from.flat(2).filter(isReadable), to: to.flat().filter(isReadable), unread };
}

async function readSource({ kube }: Cluster, namespace: string, source: Source, edits: readonly EditedSource[]): Promise<SourceContent> {
  const { kind, name, optional, keys } = source;
  const edited = edits.findLast((it) => it.kind === kind && it.metadata.name === name);
  const object = edited
    ? asStored(edited)
    : await kube.get<SourceData>(pathOf({ apiVersion: 'v1', plural: kinds[kind].plural }, { namespace, name }));
  if (object === null && !optional)
    throw new Error(`${kind} ${name} is a source that is not there: the policy holds until it is, or a file says what it will be (--with)`);
  const files = object === null ? [] : kinds[kind].filesOf(object as SourceData);
  return { kind, name, digest: null, files: files.filter(({ key }) => keys === null || keys.includes(key)) };
}

/** Moves `stringData` into `data`, as the API server does for a Secret. */
function asStored({ data, stringData, binaryData }: EditedSource): Pick<SourceData, 'data' | 'binaryData'> {
  const encoded = Object.entries(stringData).map(([key, text]) => [key, Buffer.from(text, 'utf8').toString('base64')] as const);
  return { data: { ...data, ...Object.fromEntries(encoded) }, binaryData };
}
