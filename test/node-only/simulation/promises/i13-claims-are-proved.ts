import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import { policyIn } from '../api.ts';
import type { Operator } from '../operator.ts';
import { isAllReady, isLive, isRollingBack } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I13 in docs/design/promises.md: a sidecar reports content as applied only if its app runs it, and
 * the status claims no more than the sidecars have reported. For example, Delivered does not count
 * as Confirmed. `reportedContent` collects those reports, from each hello (`onHello`) and each ack.
 */
export function claimsAreProved({
  context: contextOf,
  check,
  note,
  textOf,
  contentOf,
  revisionOf,
  reportedContent,
}: Judge): Partial<Hooks> {
  return {
    onHello: ({ uid }, { running }) => {
      if (running !== null)
        reportedContent
          .add(`${uid} ${running.content}`)
          .add(`${uid} ${running.content} ${running.proof}`);
    },
    onAck: (pod, { outcome, content, revision }) => {
      note(
        `${pod.name} says of ${textOf(content)}: ${outcome.kind} ${outcome.kind === 'applied' ? outcome.proof : outcome.message}`,
      );
      if (outcome.kind !== 'applied') return;
      reportedContent.add(`${pod.uid} ${content}`).add(`${pod.uid} ${content} ${outcome.proof}`);
      const { app } = pod;
      const runs = !app.alive || app.runs === textOf(content);
      check(
        'a sidecar acks Applied only for content that the app runs (I13)',
        runs,
        () => `${pod.name} runs ${app.runs}, and says ${revision}`,
      );
    },
    onStatusWritten: (operator, { status: before = {} }, { status: after = {} }) => {
      checkPodCounts(operator, after);
      if (after.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True'))
        checkReadyCondition(operator, after);
      const isReturned = after.outcome === 'RolledBack' || after.outcome === 'Aborted';
      if (isReturned && before.outcome === undefined && before.candidateRevision === undefined)
        checkRollbackComplete(operator, after);
    },
    onSettled: () => {
      const { pods, leader, api } = contextOf();
      if (policyIn(api) === undefined) return;
      for (const { name, uid, app, sidecar, stopped, disk } of pods.values()) {
        const journal = sidecar?.driver.state().journal;
        if (app.startedAt === null || journal === undefined || stopped) continue;
        const knows = leader?.roster.report(uid)?.running?.content ?? null;
        check(
          'the leader knows which content each pod runs (I13)',
          knows === (journal.unsure ? null : disk.inPlace),
          () => `of ${name} it knows ${textOf(knows)}`,
        );
      }
    },
  };

  function checkPodCounts(
    { observed }: Operator,
    { pods, candidateRevision, stableRevision }: ReloadPolicyStatus,
  ): void {
    const content = contentOf(candidateRevision ?? stableRevision);
    if (pods === undefined || content === null) return;
    const reporting = observed.pods.filter(({ uid }) =>
      reportedContent.has(`${uid} ${content}`),
    ).length;
    const claim = 'status claims no more than acks prove (I13)';
    check(claim, pods.applied <= reporting, () => `${pods.applied} applied, ${reporting} said so`);
    const { upToDate = 0 } = pods;
    check(claim, upToDate <= reporting, () => `${upToDate} up to date, ${reporting} said so`);
    const proved = observed.pods.filter((pod) => {
      const hasReported = (proof: string) => reportedContent.has(`${pod.uid} ${content} ${proof}`);
      const hasStartedWithIt = hasReported('Booted') || hasReported('Adopted');
      return hasReported('Confirmed') || (hasStartedWithIt && isAllReady(pod));
    }).length;
    check(claim, pods.confirmed <= proved, () => `${pods.confirmed} confirmed, ${proved} said so`);
  }

  /** As far as this leader can know: a pod that has not reported may run anything. */
  function checkReadyCondition(
    { observed: { pods, reports } }: Operator,
    { stableRevision, sourceRevision = stableRevision }: ReloadPolicyStatus,
  ): void {
    const stable = contentOf(stableRevision);
    const others = pods.filter(
      (pod) =>
        isLive(pod) &&
        !pod.terminating &&
        (reports.get(pod.uid)?.running?.content ?? stable) !== stable,
    );
    const holds = others.length === 0 && sourceRevision === stableRevision;
    check('Ready means that all pods run the content of the sources (I13)', holds, () =>
      others.map(({ name }) => name).join(', '),
    );
  }

  /**
   * After a rollback, every pod that the rollout reached is on stable, as far as the leader knows.
   */
  function checkRollbackComplete(
    { observed: { pods, reports } }: Operator,
    status: ReloadPolicyStatus,
  ): void {
    const { stableRevision } = status;
    if (stableRevision === undefined) return;
    const stable = contentOf(stableRevision);
    const left = pods.filter(isLive).filter(({ uid }) => {
      const report = reports.get(uid);
      // The rollout never reached a disconnected pod that has no open assignment.
      if (report === undefined || (report.link.kind === 'away' && report.asked === null))
        return false;
      // A pod that is still on an earlier stable revision does not count either.
      return (
        report.asked !== null ||
        (report.running?.content !== stable && isRollingBack(report, status, revisionOf))
      );
    });
    check('after a rollback, all reached pods are on stable (I13)', left.length === 0, () =>
      left.map(({ name }) => name).join(', '),
    );
  }
}
