/** Finds out where the change of a rollout comes from, for the spec of its Reload. */

import type { Reload, ReloadSpec } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import { readNames } from '../../../lib/model/source-table.ts';
import type { Change } from '../../../lib/policy/advise-revert.ts';
import {
  findServingRevision,
  HELM_MANAGERS,
  helmRevisionAt,
  listHelmRevisions,
  readEdits,
} from '../../../lib/policy/last-edit.ts';
import { rememberedIn } from '../../../lib/policy/policy-status.ts';
import { findSource } from '../../../lib/sources/content.ts';
import { objectFor } from '../../../lib/sources/names.ts';
import { cut } from '../../../lib/text/cut.ts';

const MANAGER_MAX = 253;

/** Sends requests only for a new pod template, or for an edit by Helm. */
export async function readOrigin(
  kube: Pick<Kube, 'get' | 'list'>,
  { metadata: { namespace }, status = {} }: ReloadPolicy,
  { rollout, changedBy, sources = [], fromSources = [] }: ReloadSpec,
): Promise<Pick<ReloadSpec, 'changedBy' | 'helm'>> {
  const workloads = changedBy === undefined ? listReleased(status, rollout) : [];
  if (workloads.length === 0 && !HELM_MANAGERS.includes(changedBy ?? '')) return {};
  const edited = sources
    .filter((it) => changedBy !== undefined && findSource(fromSources, it)?.digest !== it.digest)
    .map((it) => ({ ...it, name: objectFor(readNames(status), it) }));
  const edits = await readEdits(kube, namespace, edited, workloads);
  const last = edits.at(-1);
  if (last?.manager === undefined) return {};
  const editor = { changedBy: changedBy ?? cut(last.manager, MANAGER_MAX) };
  const release = last.helmRelease;
  if (release === undefined || !HELM_MANAGERS.includes(last.manager)) return editor;

  const { helmNamespace = namespace } = last;
  const revisions = await listHelmRevisions(kube, helmNamespace, release);
  const revision = helmRevisionAt(revisions, Date.parse(last.time));
  const serving = findServingRevision(revisions, status, edits);
  const numbers = { ...(revision && { revision }), ...(serving && { serving }) };
  const elsewhere = helmNamespace !== namespace && { namespace: helmNamespace };
  return { ...editor, helm: { release: cut(release, MANAGER_MAX), ...elsewhere, ...numbers } };
}

/** The change as the Reload has recorded it. */
export function recallChange({ spec }: Reload, { metadata, status }: ReloadPolicy): Change {
  return {
    namespace: metadata.namespace,
    policy: metadata.name,
    manager: spec.changedBy,
    helmRelease: spec.helm?.release,
    helmNamespace: spec.helm?.namespace,
    servingRevision: spec.helm?.serving,
    workload: listReleased(status, spec.rollout)[0]?.toLowerCase().replace(' ', '/'),
    hasEdit: spec.revision !== spec.from,
  };
}

/** The workloads whose new templates the rollout brings, such as `Deployment web`. */
function listReleased(status: ReloadPolicy['status'], rollout: number): readonly string[] {
  return rememberedIn(status).releases.flatMap((it) => (it.rollout === rollout ? it.owner : []));
}
