import { actionsAreAcknowledgedOnce } from './promises/actions.ts';
import { attempts } from './promises/attempts.ts';
import { hooked } from './promises/hooks.ts';
import { budgetAndReach } from './promises/i01-budget-and-reach.ts';
import { recordedFirst } from './promises/i02-recorded-first.ts';
import { epochsRise } from './promises/i03-epochs-rise.ts';
import { filesAreWhole } from './promises/i04-files-are-whole.ts';
import { allIsAtRest } from './promises/i05-all-is-at-rest.ts';
import { equalBytes } from './promises/i06-equal-bytes.ts';
import { calm } from './promises/i07-calm.ts';
import { aliveIsKept } from './promises/i08-alive-is-kept.ts';
import { secretsStay } from './promises/i09-secrets-stay.ts';
import { holdsHold } from './promises/i10-holds-hold.ts';
import { oneEffect } from './promises/i11-one-effect.ts';
import { appsRunOn } from './promises/i12-apps-run-on.ts';
import { claimsAreProved } from './promises/i13-claims-are-proved.ts';
import { rolloutsEnd } from './promises/i14-rollouts-end.ts';
import { probesAreAwaited } from './promises/i25-probes-are-awaited.ts';
import { startsAreSpared } from './promises/i28-starts-are-spared.ts';
import { createJudge } from './promises/judge.ts';
import { quarantineLasts } from './promises/quarantine.ts';
import { requestsAreAnswered } from './promises/requests.ts';
import { rolloutsAreCounted } from './promises/rollouts.ts';
import type { Context } from './world.ts';

/**
 * The invariants of the simulation. Each one listens to the events of promises/hooks.ts, and fails
 * the story if it is broken. Numbers such as I1 refer to docs/design/promises.md.
 */
export type Promises = ReturnType<typeof createPromises>;

export function createPromises(context: () => Context) {
  const judge = createJudge(context);
  return {
    receivedAssigns: judge.receivedAssigns,
    ...hooked([
      budgetAndReach(judge),
      recordedFirst(judge),
      epochsRise(judge),
      filesAreWhole(judge),
      allIsAtRest(judge),
      equalBytes(judge),
      calm(judge),
      aliveIsKept(judge),
      secretsStay(judge),
      holdsHold(judge),
      oneEffect(judge),
      appsRunOn(judge),
      claimsAreProved(judge),
      rolloutsEnd(judge),
      probesAreAwaited(judge),
      startsAreSpared(judge),
      rolloutsAreCounted(judge),
      attempts(judge),
      quarantineLasts(judge),
      actionsAreAcknowledgedOnce(judge),
      requestsAreAnswered(judge),
    ]),
  };
}
