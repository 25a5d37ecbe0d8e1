/**
 * Finds out whether a Secret has changed after a refused edit. The planner then lets a
 * `kubectl rollout restart` through. The Secret need not be a source: pods may read it live.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { SOURCES_MAX } from '../../../crds/source.ts';
import { hasRefusedEdit } from '../../../lib/inject/claim.ts';
import type { Millis, Situation } from '../../../lib/model/situation.ts';
import type { Template } from '../../../lib/workloads/templates.ts';
import { newestTemplates } from '../workloads/observe-workloads.ts';
import type { Discovery } from './discover.ts';

/** `editedAt` has the last write of each source. Nothing is read unless a restart may be held. */
export async function observeLastWrites(
  policy: ReloadPolicy,
  templates: readonly Template[],
  editedAt: ReadonlyMap<string, Millis>,
  discovery: Pick<Discovery, 'secretWrittenAt'>,
): Promise<Situation['lastWrites']> {
  if (!hasRefusedEdit(policy)) return undefined;
  const restarted = [...newestTemplates(templates).values()].filter((it) => it.restartedAt);
  if (restarted.length === 0) return undefined;

  const references = new Set(restarted.flatMap(({ usages = {} }) => Object.keys(usages)));
  const secrets = [...references].filter((it) => it.startsWith('Secret/')).slice(0, SOURCES_MAX);
  const { namespace } = policy.metadata;
  const secretTimes = await Promise.all(
    secrets.map((it) => discovery.secretWrittenAt(namespace, it.slice('Secret/'.length))),
  );
  const configTimes = [...editedAt].flatMap(([it, at]) => (it.startsWith('ConfigMap/') ? at : []));
  return { configMap: Math.max(0, ...configTimes), secret: Math.max(0, ...secretTimes) };
}
