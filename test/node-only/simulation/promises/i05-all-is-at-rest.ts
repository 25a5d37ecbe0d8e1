import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import { policyIn, sourceText } from '../api.ts';
import { revisionFor } from '../content.ts';
import type { Pod } from '../pod.ts';
import { waitsForPerson } from './facts.ts';
import type { Hooks } from './hooks.ts';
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
        text === null || isInStatus(revisionFor(text).name) || waitsForPerson(status);
      check(
        'the status accounts for the latest edit (I5)',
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

  function checkSettledPod(
    pod: Pod,
    { stableRevision, candidateRevision, phase, message }: ReloadPolicyStatus,
  ): void {
    const { name, uid, disk, app, sidecar } = pod;
    const journal = sidecar?.driver.state().journal;
    if (stableRevision === undefined || !journal) return;
    const wanted = [contentOf(stableRevision), contentOf(candidateRevision)];
    const report = contextOf().leader?.roster.report(uid);
    const hasOtherContent = !wanted.includes(disk.inPlace);
    const refuses = [journal.refused, report?.refused].some((it) =>
      wanted.includes(it?.content ?? ''),
    );
    // A rollout, a pause or a failure takes precedence over lagging pods in the message. A long
    // list of pods is shortened with "; and 2 more".
    const isExplained =
      candidateRevision !== undefined ||
      phase === 'Paused' ||
      phase === 'Degraded' ||
      (message?.includes(name) ?? false) ||
      /; and \d+ more\b/.test(message ?? '');
    check(
      'every started pod is on candidate or on stable (I5)',
      !hasOtherContent || refuses || isExplained,
      () => `${name} has ${textOf(disk.inPlace)}`,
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
      'the app runs its files (I5)',
      !isSure || app.runs === textOf(disk.inPlace),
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
