/**
 * Decides which new pod templates stay unfinished while there is no leader. A leader would fence a
 * template that reads a refused or held edit. Its pods could only start on the old config, and a
 * pipeline would succeed although its edit has reached no pod.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { withoutHash } from '../../crds/source.ts';
import { keepsLiveOut } from '../../lib/inject/claim.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { listRecords } from '../../lib/model/source-table.ts';
import { referencesIn } from '../../lib/workloads/pod-spec.ts';
import { digestSpec } from '../../lib/workloads/template-digests.ts';
import { digestSpecList } from '../plan/state/index.ts';
import type { IsFixed } from './fixed-edits.ts';
import { type PresentOwner, readSets } from './read-owner.ts';

/** `name` is that of the present template, if it is known. */
type NewTemplate = { readonly workload: PresentOwner; readonly name?: string | undefined };

/** What the reads of the workload leave of a review. end-bounds.ts repeats a read that is late. */
const FIX_TIMEOUT_MS = 250;

export const FENCE_ADVICE =
  'the config has a refused or held edit, and the operator is down: see kubectl reload off';

export async function wouldBeFenced(
  policy: ReloadPolicy,
  { workload, name }: NewTemplate,
  isFixed: IsFixed,
): Promise<boolean> {
  const { metadata = {}, spec } = workload.podTemplate;
  if (spec === undefined || !keepsLiveOut(policy, metadata.annotations)) return false;
  const isFenced =
    canWait(workload) &&
    readsKeptOutEdit(policy, referencesIn(spec)) &&
    !returnsToEarlierSpec(policy, digestSpec(spec)) &&
    !isAllowedOnStable(policy, { workload, name });
  return isFenced && !(await isFixed(policy, { metadata, spec }, FIX_TIMEOUT_MS));
}

/** The name of a Deployment's present ReplicaSet, if that is capped and has no pods. */
export async function findWaitingSet(
  kube: Pick<Kube, 'list'>,
  deployment: PresentOwner,
  timeoutMs: number,
): Promise<string | null> {
  const sets = await readSets(kube, deployment, timeoutMs);
  if (sets === 'unknown') return null;
  const present = sets.find(({ digest }) => digest === deployment.template);
  return present?.bound?.role === 'candidate' && present.size === 0 ? present.name : null;
}

/** The leader knows the pod's template, and no release is taking pods away from it. */
export function isSettled({ status }: ReloadPolicy, template: string | null): boolean {
  const { templates = [], progress: { releases = [] } = {} } = status?.memory ?? {};
  const isLeft = releases.some((it) => (it.isPassed ? it.from : it.template) === template);
  return template !== null && templates.includes(template) && !isLeft;
}

/** The old pods keep serving while the template waits. */
function canWait({ owner, ownPace, surgesOnNodes, unavailable, wanted, available }: PresentOwner) {
  if (ownPace !== undefined || surgesOnNodes) return false;
  return owner.kind !== 'Deployment' || (available > 0 && unavailable < wanted);
}

function readsKeptOutEdit({ status }: ReloadPolicy, references: readonly string[]): boolean {
  const read = new Set([...references, ...references.map(withoutHash)]);
  return listRecords(status).some(({ source, versions = [], refused }) => {
    // A migrated record has no versions until a leader has written them.
    const verdict = versions.at(-1)?.verdict ?? (refused && 'refused');
    return read.has(source) && (verdict === 'held' || verdict === 'refused');
  });
}

/** As after `kubectl rollout undo`. */
function returnsToEarlierSpec({ status }: ReloadPolicy, spec: string): boolean {
  const { stableSpecs, earlier = [] } = status?.memory?.progress ?? {};
  const specs = digestSpecList([spec]);
  return specs !== stableSpecs && earlier.some((it) => it.specs === specs);
}

/** Without a `name`, the annotation counts unless it names a template that the leader knows. */
function isAllowedOnStable({ status }: ReloadPolicy, { workload, name }: NewTemplate): boolean {
  const allowed = workload.restartsOnStable;
  if (allowed === undefined) return false;
  return name === undefined ? !status?.memory?.templates?.includes(allowed) : name === allowed;
}
