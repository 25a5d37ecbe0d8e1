/** Gives each pod its verdict, and groups the pods for `status.verdicts`. */

import { sayKeys } from '../../../lib/model/file-names.ts';
import type { PublicStatus } from '../../../lib/model/public-status.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  countPodsIn,
  VERDICTS,
  type VerdictCode,
  type VerdictGroup,
} from '../../../lib/model/verdicts.ts';
import { earliest } from '../../../lib/model/words.ts';
import {
  byName,
  describeEdit,
  type Edit,
  judgePod,
  type PodVerdict,
  reportsDeadline,
} from '../pods/index.ts';
import type { StatusFacts } from './check-phase.ts';
import { findLiveEdit, findOldVariable } from './live-source-edits.ts';
import { createLeftoverTest } from './protection-gaps.ts';
import { ADVICE } from './verdict-advice.ts';

type Facts = Omit<StatusFacts, 'verdicts'>;
type Judged = { readonly pod: TargetPod; readonly verdict: PodVerdict };

export function listVerdicts(facts: Facts): Pick<PublicStatus, 'verdicts' | 'changesAt'> {
  const { situation, input } = facts;
  const edit = describeSources(facts);
  const judged = situation.pods.flatMap((pod) => {
    const verdict = judgePod(pod, edit, situation);
    return verdict === null ? [] : { pod, verdict };
  });
  const byCode = Map.groupBy(judged, ({ verdict }) => verdict.code);
  const verdicts = (Object.keys(VERDICTS) as readonly VerdictCode[]).flatMap((code) => {
    const group = byCode.get(code);
    return group === undefined ? [] : describeGroup(code, group, facts);
  });
  // A new leader believes its predecessor until the sidecars have reported, unless it sees that
  // fewer pods can run the edit. In a rollout it could not see that a canary has left.
  const lastVerdicts = facts.progress.candidate === null ? input.lastVerdicts : undefined;
  const awaited = byCode.get('AwaitingReport')?.length ?? 0;
  const mayRun = countPodsIn(verdicts, 'Runs') + awaited;
  if (awaited > 0 && lastVerdicts !== undefined && countPodsIn(lastVerdicts, 'Runs') <= mayRun)
    return { verdicts: lastVerdicts, changesAt: reportsDeadline(situation) };

  const loading = byCode.get('Loading')?.map(({ verdict }) => verdict.changesAt ?? null) ?? [];
  const reportsAt = awaited > 0 ? reportsDeadline(situation) : null;
  return { verdicts, changesAt: earliest([...loading, reportsAt]) };
}

function describeSources({ situation, progress, input }: Facts): Edit {
  const revision = situation.isObserving ? null : (progress.candidate ?? progress.stable);
  const vitals = new Map(
    input.startupSources?.length ? input.vitals.map((it) => [it.uid, it]) : [],
  );
  const askVitals = (find: typeof findLiveEdit) => (pod: TargetPod) => {
    const own = vitals.get(pod.uid);
    return own && find(own, input);
  };
  return {
    ...describeEdit(progress, situation.policy, revision),
    hasLeftoverPin: createLeftoverTest(input),
    findOldVariable: askVitals(findOldVariable),
    findLiveEdit: askVitals(findLiveEdit),
  };
}

function describeGroup(code: VerdictCode, group: readonly Judged[], facts: Facts): VerdictGroup {
  const { state, say } = VERDICTS[code];
  const count = `${group.length} of ${facts.situation.pods.length} pods`;
  const counted = { reason: code, state, pods: group.length };
  // Most pods of a large rollout have another revision, and their names would only cause writes.
  if (state === 'Runs' || code === 'OtherRevision')
    return { ...counted, message: `${count} ${say('')}` };

  const pods = group.map(({ pod }) => pod).toSorted(byName);
  const keys = group.flatMap(({ verdict }) => verdict.keys ?? []).map((key) => ({ key }));
  const [source] = group.flatMap(({ verdict }) => verdict.source ?? []).toSorted();
  const next = ADVICE[code]?.({ pods, source }, facts);
  return {
    ...counted,
    names: pods.map(({ name }) => name),
    message: `${count} ${say(source?.replace('/', ' ') ?? sayKeys(keys))}`,
    ...(next !== undefined && { next }),
  };
}
