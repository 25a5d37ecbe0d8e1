/** Gives the message of a rollout that has succeeded. */

import { clause, joinMessages, type Message, prefixMessage } from '../../../lib/model/clauses.ts';
import { rankByFinding, sayFindings } from '../../../lib/model/findings.ts';
import { findEvidence } from '../../../lib/model/progress.ts';
import type { WaveRecord } from '../../../lib/model/situation.ts';
import { formatDuration } from '../../../lib/model/words.ts';
import { isEditUnread, isPinnedTo } from '../pods/index.ts';
import { NO_WAVES, passesAtZero, recordsOfRollout } from '../releases/index.ts';
import { type ActiveView, bakingSince, findPromoter } from '../state/index.ts';
import { openBakeMs, pinsWithoutBakes } from '../waves/index.ts';
import { probesAnswerAt } from './await-probes.ts';
import { judgeGates } from './measured-gates.ts';
import { wasRolloutBlind } from './seen-signals.ts';

/** Findings come first, because a long message is cut. */
export function sayChecked(view: ActiveView): Message {
  return joinMessages([...sayFindings(view.rollout.waves), ...sayArrival(view), sayChecks(view)]);
}

/** With `restartOn.auto`, only the rollout knows whether pods have reloaded or were replaced. */
function sayArrival(view: ActiveView): readonly string[] {
  const { policy, state, rollout, candidate, stable, pods, replacesPods } = view;
  const isEditAlone = candidate !== stable && recordsOfRollout(view).length === 0;
  if (policy.auto === undefined || !isEditAlone || passesAtZero(view) || isEditUnread(view))
    return [];
  const hasReplaced = findEvidence(state, candidate)?.replacedWave?.rollout === rollout.number;
  if (!replacesPods && !hasReplaced) return ['the pods reloaded, and none was replaced'];
  // Kubernetes gives the time of a pod's creation in whole seconds.
  const startedAt = 1000 * Math.floor((rollout.startedAt ?? 0) / 1000);
  const kept = pods.filter((pod) => pod.bornAt < startedAt && !pod.isLost).length;
  if (!hasReplaced || kept === 0) return ['the pods were replaced'];
  const others = pods.length - kept;
  return [
    `${kept} of ${pods.length} pods reloaded, and ${others} ${others === 1 ? 'was' : 'were'} replaced`,
  ];
}

/** Says what was checked or skipped, for example "3 pods stayed Ready for 30s". */
function sayChecks(view: ActiveView): Message | string {
  const { rollout, answers, now } = view;
  const applied = answers.filter(({ answer }) => answer.kind === 'applied').length;
  const count = applied + countPodsThatLeftWave(view);
  const pods = count === 1 ? '1 pod' : `${count} pods`;
  const promoter = findPromoter(rollout);
  if (passesAtZero(view)) return 'nothing was checked, since there were no replicas';
  if (isEditUnread(view)) return 'no pod was replaced, since none reads the changed keys';
  if (rollout.noWaves !== null)
    return `${pods} became Ready; no bake and no gate ran, since ${NO_WAVES[rollout.noWaves].words}`;
  if (promoter !== null)
    return joinMessages([
      `${pods} became Ready`,
      clause('Person', `${promoter} skipped the last bake and its gates`),
    ]);
  const skipped = rollout.skippedGates.map(
    (gate) => `gate ${gate} was skipped, since it failed on stable, too`,
  );
  if (rollout.isUrgent)
    return [`${pods} got it; bakes were skipped, since the edit was urgent`, ...skipped].join('; ');
  if (rollout.isCure)
    return `${pods} became Ready; bakes were skipped, since pods on stable were failing`;
  if (pinsWithoutBakes(view))
    return `${pods} became Ready; bakes were skipped, since their config is the same`;

  const since = bakingSince(rollout) ?? now;
  const wholeMsUntil = (at: number) => 1000 * Math.floor((at - since) / 1000);
  const bakeMs = Math.max(openBakeMs(view), wholeMsUntil(probesAnswerAt(view)));
  const baked = formatDuration(Math.min(bakeMs, wholeMsUntil(now)));
  const hasSeenErrors = rollout.waves.some(({ finding }) => finding === 'MoreErrors');
  const isBlind = wasRolloutBlind(view) && !hasSeenErrors;
  // The next template may end the last bake before its gates have a result: see early-success.ts.
  const gates = rollout.kind === 'Baking' ? judgeGates(view) : [];
  const unfinished = gates.filter(({ kind }) => kind === 'wait').map(({ gate }) => gate);
  return joinMessages([
    `${pods} stayed Ready for ${baked}`,
    ...(isBlind ? ['judged by probes only, since no gate saw enough requests'] : []),
    ...unfinished.map(
      (gate) => `the next change came before gate ${gate} had judged the last wave`,
    ),
    ...sayGatesOfWaves(rollout.waves),
  ]);
}

/**
 * Counts the pods that serve the candidate but are missing from `answers`. When a workload gets its
 * next template, its pods of this rollout's template become `ignored`, and leave the wave.
 */
function countPodsThatLeftWave(view: ActiveView): number {
  const templates = recordsOfRollout(view).map(({ template }) => template);
  return view.pods
    .filter(({ role, template }) => role === 'ignored' && templates.includes(template ?? ''))
    .filter((pod) => pod.ready && isPinnedTo(pod, view.candidate)).length;
}

/**
 * A wave's `gates` is the text about the gates that it passed. Two waves are reported at most: the
 * first has the longest bake, and the last has all pods. A wave with a finding replaces the first.
 */
function sayGatesOfWaves(waves: readonly WaveRecord[]): readonly Message[] {
  const summaries = waves.flatMap(({ gates, clauses, finding }, i) =>
    gates === undefined ? [] : { message: gates, clauses, finding, wave: i + 1 },
  );
  const first = rankByFinding(summaries.slice(0, -1))[0] ?? summaries[0];
  const last = summaries.at(-1);
  if (first === undefined || last === undefined) return [];
  if (first.message === last.message) return [first];
  return [first, last].map((it) => prefixMessage(`in wave ${it.wave}, `, it));
}
