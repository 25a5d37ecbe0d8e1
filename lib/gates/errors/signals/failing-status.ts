/** Answers with a status that means failure. */

import { countAnswers } from '../samples/sample.ts';
import { GOOD, SERVER_ERROR } from '../samples/statuses.ts';
import { countIn, MIN_REQUESTS_PER_SECOND, type Side, type Signal } from './signal-kind.ts';

export const serverErrors: Signal = {
  verb: 'failed',
  topic: 'errors',
  per: 'requests',
  minLead: 0.01,
  isFailure: true,
  count: countStatus(SERVER_ERROR),
};

/** A wrong password or a lost route may concern only a part of the requests. */
const PARTIAL_FAULTS = ['401', '404', '4xx', 'Unauthenticated'];

/** A status that blames the client. Clients do cause these, so the canary needs a larger lead. */
export function rejections(status: string): Signal {
  return {
    ...serverErrors,
    verb: `answered ${status} to`,
    minLead: PARTIAL_FAULTS.includes(status) ? 0.1 : 0.25,
    appliesTo: (canary, stable) => !hasExtraClient(canary, stable),
    count: countStatus(status),
  };
}

/** Refuses nothing. It keeps a verdict from saying "like stable" about rejections that were excused. */
export const allRejections: Signal = {
  ...serverErrors,
  verb: 'rejected',
  minLead: Infinity,
  count: ({ statuses }) => {
    const requests = countAnswers(statuses);
    const others = (statuses.answers.get(GOOD) ?? 0) + (statuses.answers.get(SERVER_ERROR) ?? 0);
    return countIn(statuses, requests - others, requests);
  },
};

function countStatus(status: string): Signal['count'] {
  return ({ statuses }) =>
    countIn(statuses, statuses.answers.get(status) ?? 0, countAnswers(statuses));
}

/**
 * A scanner adds bad requests to the good ones, and a bad edit turns good requests into bad ones.
 * So a canary that has far more traffic than stable, and still serves its users, is not at fault.
 */
function hasExtraClient(canary: Side, stable: Side): boolean {
  const all = ({ statuses }: Side) => countAnswers(statuses) / statuses.seconds;
  const good = ({ statuses }: Side) => (statuses.answers.get(GOOD) ?? 0) / statuses.seconds;
  const isMostlyGood = all(canary) < 1.5 * good(canary);
  if (isMostlyGood) return false;
  const isUsualRateKnown = stable.statuses.seconds > 0;
  if (!isUsualRateKnown)
    return good(canary) >= Math.max(MIN_REQUESTS_PER_SECOND, 0.05 * all(canary));
  return all(canary) > 1.5 * all(stable) && good(canary) > 0.15 * good(stable);
}
