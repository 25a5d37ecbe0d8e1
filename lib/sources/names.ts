/**
 * Tracks sources whose object is renamed with each edit, as kustomize does it. The *source*
 * `ConfigMap/web` keeps its identity while its *object* changes from `ConfigMap/web-7c8d9bk4t2` to
 * another name. Revisions, copies and sidecars use the source's name. Pod templates use the
 * object's.
 */

import type { Memory } from '../../crds/memory.ts';
import { type Source, type Sourced, sourcesOfPolicy, withoutHash } from '../../crds/source.ts';
import { readNames } from '../model/source-table.ts';
import type { Template } from '../workloads/templates.ts';

/**
 * By source, such as `ConfigMap/web`: its objects, such as `ConfigMap/web-7c8d9bk4t2`. The first
 * one is read. A source with only its own name has no entry.
 */
export type Names = ReturnType<typeof readNames>;

type PolicyWithNames = Sourced & {
  readonly status?:
    | {
        readonly memory?: Pick<Memory, 'sources'> | undefined;
        readonly stableRevision?: string | undefined;
      }
    | undefined;
};

/** Kubernetes keeps ten old templates by default. */
const MAX_OBJECTS = 12;

/**
 * An object in a workload's newest template, followed by its predecessors in the older templates.
 * `since` is when that template became the newest.
 */
type Lineage = { readonly objects: readonly [string, ...string[]]; readonly since: number };

/**
 * Follows each source to the object that the newest pod template uses. `templates`: those of the
 * policy's workloads.
 * 1. Each source begins with the objects that it had before.
 * 2. Each object of a newest template is traced through the older templates (its lineage), which
 *    tells its source. A source that has split off may join its origin again.
 * 3. That source then has the object in use first, and the older objects after it.
 */
export function followNames(policy: PolicyWithNames, templates: readonly Template[]): Names {
  // A policy either lists its sources, or leaves the operator to discover them.
  const hasExplicitSources = policy.spec.sources.length > 0;
  const before = hasExplicitSources ? {} : readNames(policy.status);
  const sources = sourcesOfPolicy(policy);
  const known = new Set(sources.map(({ kind, name }) => `${kind}/${name}`));
  const lineages = [...Map.groupBy(templates, ({ owner }) => owner?.key).values()].flatMap((own) =>
    findLineages(own, { byUsage: !hasExplicitSources }),
  );
  // A lineage belongs to the first known source that one of its objects matches: by its exact name,
  // by the stored names, or without its hash. If there is none, it is a new source.
  const sourceOf = ({ objects }: Lineage) =>
    objects
      .flatMap((object) => [object, sourceFor(before, object), withoutHash(object)])
      .find((it) => known.has(it)) ?? withoutHash(objects[0]);
  // A source that no template uses keeps its object.
  const names = previousObjects(sources, before);
  const usedSources = new Set(lineages.map(sourceOf));
  for (const source of hasExplicitSources ? [] : findRejoining(policy, usedSources)) {
    // `sourceOf` now leads this source's lineages to its origin.
    known.delete(source);
    delete names[source];
  }
  const inUse = new Set(lineages.map(({ objects }) => objects[0]));
  for (const [source, ownLineages] of Map.groupBy(lineages, sourceOf)) {
    // A policy that lists its sources follows no others.
    if (hasExplicitSources && !known.has(source)) continue;
    const newestFirst = ownLineages
      .toSorted((a, b) => b.since - a.since)
      .map(({ objects }) => objects);
    // Two workloads may use different objects on purpose. So a source that the policy does not list
    // keeps its object while a workload uses it, and the other object becomes a new source.
    const stillUsed = hasExplicitSources
      ? undefined
      : [source, before[source]?.[0]].find((object) => object !== undefined && inUse.has(object));
    const current = stillUsed ?? newestFirst[0]?.[0] ?? source;
    const others = newestFirst
      .flat()
      .filter((object) => !known.has(object) && (hasExplicitSources || !inUse.has(object)));
    const objects = [...new Set([current, ...others])].slice(0, MAX_OBJECTS);
    if (objects.some((object) => object !== source)) names[source] = objects;
    else delete names[source];
  }
  return names;
}

/**
 * While two workloads use different objects, `web-7c8d9bk4t2` is a source beside its origin `web`.
 * It joins `web` again when no template uses `web` any more. Both must have the same stable
 * content: otherwise a rollback would give one workload the content of the other.
 */
function findRejoining({ status }: PolicyWithNames, usedSources: ReadonlySet<string>) {
  const stable = status?.revisions?.find(({ name }) => name === status.stableRevision);
  const digests = new Map(stable?.sources.map((it) => [`${it.kind}/${it.name}`, it.digest]));
  return [...usedSources].filter((source) => {
    const [origin, digest] = [withoutHash(source), digests.get(source)];
    return !usedSources.has(origin) && digest !== undefined && digest === digests.get(origin);
  });
}

/**
 * When the last pod has left the source `web`, a source `web-7c8d9bk4t2` takes over that name: see
 * `sourcesOf`. It must then read its own object, because the object of `web` may be deleted.
 * `templates`: the newest template of each workload.
 */
export function withTakenOverNames(
  names: Names,
  sources: readonly Source[],
  templates: readonly Template[],
): Names {
  const inUse = new Set(templates.flatMap(({ usages = {} }) => Object.keys(usages)));
  const result = { ...names };
  for (const { kind, name, object } of sources) {
    const own = `${kind}/${object}`;
    const isAbandoned = !inUse.has(`${kind}/${objectFor(names, { kind, name })}`);
    // An edit may have renamed the object since the split. The pods' copies still have its name.
    const [current = own, ...older] = names[own] ?? [];
    if (object === undefined || !inUse.has(current) || !isAbandoned) continue;
    result[`${kind}/${name}`] = [...new Set([current, own, ...older])].slice(0, MAX_OBJECTS);
    delete result[own];
  }
  return result;
}

/** `template` names the `source` in place of its `origin`. */
type Split = { readonly template: Template; readonly source: string; readonly origin: string };

/**
 * A workload that renames `web-<old>` to `web-<new>` before the others splits a source off. The new
 * source starts with its origin's stable content, so that the rename is an edit. Secrets are left
 * out, because their old value may be revoked. A split ends with the last pod of an older template.
 */
export function findSplits(
  names: Names,
  templates: readonly Template[],
  hasPods: (template: Template) => boolean,
): readonly Split[] {
  return [...Map.groupBy(templates, ({ owner }) => owner?.key).values()].flatMap((own) => {
    const [template, ...older] = own.toSorted((a, b) => b.number - a.number);
    const running = older.find(hasPods);
    if (template === undefined || running === undefined) return [];
    const isGoingBack = (template.createdAt ?? 0) < (running.createdAt ?? 0);
    if (isGoingBack) return [];
    return findLineages([template, running], { byUsage: false }).flatMap(({ objects }) => {
      const [object, predecessor = object] = objects;
      const [source, origin] = [sourceFor(names, object), sourceFor(names, predecessor)];
      const isSplit = source !== origin && source.startsWith('ConfigMap/');
      return isSplit ? { template, source, origin } : [];
    });
  });
}

function previousObjects(sources: readonly Source[], before: Names) {
  const names: Record<string, readonly string[]> = {};
  for (const { kind, name, object } of sources) {
    const objects = object === undefined ? before[`${kind}/${name}`] : [`${kind}/${object}`];
    if (objects !== undefined) names[`${kind}/${name}`] = objects;
  }
  return names;
}

/**
 * Returns a lineage for each object in the newest template of one workload. An older object belongs
 * to it if the names differ only in their hash. With `byUsage`, an object with another name counts
 * too, if it was in the same volume, envFrom entry or variable.
 */
function findLineages(
  templates: readonly Template[],
  { byUsage }: { readonly byUsage: boolean },
): readonly Lineage[] {
  const [newest, ...older] = templates.toSorted((a, b) => b.number - a.number);
  const usages = Object.entries(newest?.usages ?? {});
  const stems = new Set(usages.map(([object]) => withoutHash(object)));
  return usages.map(([object, usage]) => {
    const predecessors = older.flatMap((template) => {
      const olderUsages = Object.entries(template.usages ?? {});
      const found =
        olderUsages.find(([other]) => withoutHash(other) === withoutHash(object)) ??
        olderUsages.find(
          ([other, otherUsage]) =>
            byUsage && otherUsage === usage && !stems.has(withoutHash(other)),
        );
      return found?.[0] ?? [];
    });
    return { objects: [object, ...predecessors], since: newest?.since ?? 0 };
  });
}

/**
 * Returns the entries for these sources only. A source without an entry falls back to its own
 * `object`, because a pod may refer to an object before the watch has delivered its template.
 */
export function namesOfSources(names: Names, sources: readonly Source[]): Names {
  return Object.fromEntries(
    sources.flatMap(({ kind, name, object = name }) => {
      const objects = names[`${kind}/${name}`] ?? (object === name ? null : [`${kind}/${object}`]);
      return objects === null ? [] : [[`${kind}/${name}`, objects]];
    }),
  );
}

/** The source that an object stands for. Both are written like `ConfigMap/web`. */
export function sourceFor(names: Names, object: string): string {
  for (const source in names) if (names[source]?.includes(object)) return source;
  return object;
}

/** The name of the object that has the source's present content. */
export function objectFor(
  names: Names | undefined,
  source: Pick<Source, 'kind' | 'name' | 'object'>,
): string {
  return (
    names?.[`${source.kind}/${source.name}`]?.[0]?.split('/')[1] ?? source.object ?? source.name
  );
}
