import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import { policyIn, sourceText } from '../api.ts';
import { revisionFor } from '../content.ts';
import type { Pod } from '../pod.ts';
import { waitsForPerson } from './facts.ts';
import { armed, EDIT_IS_ANSWERED, ON_A_TARGET, RUNS_ITS_FILES } from './floors.ts';
import type { Hooks } from './hooks.ts';
import { findHold } from './i10-holds-hold.ts';
import type { Judge } from './judge.ts';

/**
 * I5: once the system has settled, every started pod runs the candidate or stable. If one does not,
 * the status says why.
 */
export function allIsAtRest({
  context: contextOf,
  broken,
  check,
  textOf,
  contentOf,
}: Judge): Partial<Hooks> {
  return {
    onSettleTimeout: (lines) =>
      broken(
        'the system settles after disturbances stop (I5)',
        `still due: ${lines.slice(0, 5).join('; ')}`,
      ),
    onSettled: () => {
      const context = contextOf();
      const policy = policyIn(context.api);
      if (policy === undefined) return;
      const { status } = policy;
      if (status?.rollout === undefined)
        return broken('the settled state is recorded (I5)', 'nothing was ever recorded');
      const text = sourceText(context.api);
      const quarantined = (status.quarantined ?? []).map(({ revision }) => revision);
      const known = [
        status.stableRevision,
        status.candidateRevision,
        status.undone,
        ...quarantined,
      ];
      // An edit may be queued behind the current rollout or rollback.
      const next = status.reasons?.filter(
        ({ reason }) => reason === 'RevisionComesNext' || reason === 'RevisionComesAfter',
      );
      const isNext = (revision: string) => next?.some((it) => it.revision === revision) ?? false;
      const isInStatus = (revision: string) => known.includes(revision) || isNext(revision);
      const isAnswered =
        text === null ||
        !armed.count(EDIT_IS_ANSWERED, !waitsForPerson(status)) ||
        isInStatus(revisionFor(text).name);
      check(
        EDIT_IS_ANSWERED,
        isAnswered,
        () => `the source says ${text}; ${status.phase}: ${status.message}`,
      );
      check(
        'a reason is stated (I5)',
        (status.message ?? '') !== '',
        () => `${status.phase} without a reason`,
      );
      for (const pod of context.pods.values())
        if (pod.app.startedAt !== null && pod.sidecar !== null && !pod.stopped)
          checkSettledPod(pod, status);
    },
  };

  /**
   * A pod does not catch up during a hold, or without budget. Otherwise the status must name it.
   */
  function mayLagBehind({ name }: Pod, status: ReloadPolicyStatus): boolean {
    const { leader, api, pods } = contextOf();
    const hasCandidate = status.candidateRevision !== undefined;
    const isHeld = leader !== null && findHold(leader.observed, status, hasCandidate) !== null;
    // A long list of pods is shortened with "; and 2 more".
    const isNamed = new RegExp(`${name}|; and \\d+ more\\b`).test(status.message ?? '');
    const isInactive = sourceText(api) === null || api.tables.policies.has('elder');
    const mayLackBudget = [...pods.values()].some(
      (it) => it.name !== name && it.app.startedAt !== null && it.app.unreadySince !== null,
    );
    return isHeld || isInactive || (hasCandidate && mayLackBudget) || isNamed;
  }

  function checkSettledPod(pod: Pod, status: ReloadPolicyStatus): void {
    const { stableRevision, candidateRevision, phase, message } = status;
    const { name, uid, disk, app, sidecar } = pod;
    const journal = sidecar?.driver.state().journal;
    if (stableRevision === undefined || !journal) return;
    const wanted = [contentOf(stableRevision), contentOf(candidateRevision)];
    const report = contextOf().leader?.roster.report(uid);
    const hasOtherContent = !wanted.includes(disk.inPlace);
    const refuses = [journal.refused, report?.refused].some((it) =>
      wanted.includes(it?.content ?? ''),
    );
    const isExcused = refuses || mayLagBehind(pod, status);
    check(
      ON_A_TARGET,
      !armed.count(ON_A_TARGET, !isExcused) || !hasOtherContent,
      () => `${name} has ${textOf(disk.inPlace)}; ${phase}: ${message}`,
    );
    check(
      'a reason is stated (I5)',
      !hasOtherContent || phase !== 'Healthy',
      () => `${name} has other content, and the policy is Healthy: ${message}`,
    );
    check(
      'no attempt is left open (I5)',
      journal.try === null,
      () => `${name} is at ${journal.try?.step}`,
    );
    const isSure = app.alive && !journal.unsure && disk.inPlace !== null;
    check(
      RUNS_ITS_FILES,
      !armed.count(RUNS_ITS_FILES, isSure) || app.runs === textOf(disk.inPlace),
      () => `${name} runs ${app.runs}, and has ${textOf(disk.inPlace)}`,
    );
    // `elder` is an older policy that claims the same pods: see `rival` in user.ts.
    const hasRivalPolicy = contextOf().api.tables.policies.has('elder');
    check(
      'the leader does not wait for a pod that has answered (I5)',
      hasRivalPolicy || report === undefined || report.asked === null,
      () => `for ${name}, at ${report?.asked?.attempt}`,
    );
  }
}
