/** Watches workloads, and their ReplicaSets and ControllerRevisions. */

import { readProtectable } from '../../../lib/policy/protection.ts';
import { selects } from '../../../lib/workloads/selector.ts';
import {
  type RawTemplate,
  stripTemplate,
  TEMPLATES,
  type Template,
} from '../../../lib/workloads/templates.ts';
import { type RawWorkload, stripWorkload, WORKLOADS } from '../../../lib/workloads/workloads.ts';
import type { AnalysedKind } from './analysis-scope.ts';
import type { WatchedWorkload } from './find-workloads.ts';
import { type Analysis, isSame, type WatchTools } from './watch-tools.ts';

export function watchWorkloads(
  tools: WatchTools,
  analysis: Analysis,
  namespacesKnown: Promise<void>,
) {
  const { listener, reflectors, concerned, intern, inScopes, enqueueOnChange } = tools;
  /** Resolves at the next change of a Rollout's ReplicaSet, which shows that Argo is installed. */
  let signOfArgo = Promise.withResolvers<void>();
  const watchKind = ({ kind, ...resource }: (typeof WORKLOADS)[number]) => {
    const analysed: AnalysedKind = { resource, stripAgain: (raw) => cache.stripAgain(raw) };
    const cache = reflectors.watch<RawWorkload, WatchedWorkload>({
      after: namespacesKnown,
      ...inScopes(resource),
      ...(kind === 'Rollout' && { nextSignOfKind: () => signOfArgo.promise }),
      ifRefused: 'do without',
      strip: (raw) =>
        analysis.strip(analysed, raw, (shouldAnalyse) => ({
          ...stripWorkload(kind, raw),
          protectable: {
            ...readProtectable(kind, raw, { shouldAnalyse }),
            namespace: raw.metadata.namespace ?? '',
          },
        })),
      onChange: enqueueOnChange((change) => {
        const { namespace, owner, protectable } = change.object;
        if (change.kind === 'removed') analysis.forget(namespace, protectable.uid);
        if (
          change.kind !== 'changed' ||
          !isSame(change.before.protectable, protectable) ||
          change.before.templateFrom !== change.object.templateFrom
        )
          listener.protectionChanged(namespace);
        // A policy that names its workload looks at no other.
        return concerned.matching(
          namespace,
          ({ spec }) => !spec.targets.workload || selects(spec.targets, { labels: {}, owner }),
        );
      }),
    });
    return cache;
  };
  /** By kind, such as `Deployment`. */
  const workloads = new Map(WORKLOADS.map((it) => [it.kind as string, watchKind(it)]));

  const templates = TEMPLATES.map(({ plural }) =>
    reflectors.watch<RawTemplate, Template>({
      ...inScopes({ apiVersion: 'apps/v1', plural }),
      ifRefused: 'do without',
      strip: (raw, before) => intern(stripTemplate(raw, before), 'owner', 'labels', 'usages'),
      onChange: enqueueOnChange(({ object }) => {
        if (object.owner?.kind === 'Rollout') {
          signOfArgo.resolve();
          signOfArgo = Promise.withResolvers();
        }
        return concerned.matching(object.namespace, ({ spec }) => selects(spec.targets, object));
      }),
    }),
  );
  return { workloads, templates };
}
