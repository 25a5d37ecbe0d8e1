/**
 * The signals of the gate `errors` that count responses by status: server errors such as 5xx, and
 * rejections such as 403. A lead is the canary's share of such responses minus that of stable.
 */

import { isBlockedStatus } from '../samples/denials.ts';
import { countAnswers } from '../samples/sample.ts';
import { GOOD, SERVER_ERROR } from '../samples/statuses.ts';
import {
  type Count,
  countIn,
  MIN_REQUESTS_PER_SECOND,
  type Side,
  type Signal,
} from './signal-kind.ts';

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
    blamesClient: true,
    minLead: PARTIAL_FAULTS.includes(status) ? 0.1 : 0.25,
    appliesTo: (canary, stable) => !hasExtraClient(canary, stable),
    count: countStatus(status),
    ...(isBlockedStatus(status) && { isBlock: true, count: countBlocks(status) }),
  };
}

function countBlocks(status: string): Signal['count'] {
  return (side, stable, canary) => {
    const { answers, probes = 0 } = side.statuses;
    const served = (answers.get(GOOD) ?? 0) - probes;
    return { ...countStatus(status)(side, stable, canary), served };
  };
}

/**
 * All rejections together. This signal never fails the gate, because its lead cannot be reached. It
 * makes the verdict say "tolerated" instead of "like stable" when `hasExtraClient` has excused
 * them.
 */
export const allRejections: Signal = {
  ...serverErrors,
  verb: 'rejected',
  blamesClient: true,
  minLead: Infinity,
  count: (side) => countAllExcept(side, GOOD, SERVER_ERROR),
};

/** Counts each answer as an error, unless it has one of these statuses. */
function countAllExcept({ statuses }: Side, ...excepted: readonly string[]): Count {
  const requests = countAnswers(statuses);
  const others = excepted.reduce((sum, it) => sum + (statuses.answers.get(it) ?? 0), 0);
  return countIn(statuses, requests - others, requests);
}

function countStatus(status: string): Signal['count'] {
  return ({ statuses }) =>
    countIn(statuses, statuses.answers.get(status) ?? 0, countAnswers(statuses));
}

/** Traffic has to be about this many times the expected rate to suggest an extra client. */
const EXTRA_TRAFFIC_FACTOR = 1.5;
/** A canary still serves its users if it has more than this share of stable's good responses. */
const MIN_SHARE_OF_STABLE = 0.15;
/** If stable's rate is unknown, this share of the canary's own responses must be good. */
const MIN_GOOD_SHARE = 0.05;

function hasExtraClient(canary: Side, stable: Side): boolean {
  return isExtraTraffic(countAllExcept(canary, GOOD), countAllExcept(stable, GOOD));
}

/**
 * A scanner adds bad requests to the good ones, and a bad edit turns good requests into bad ones.
 * So a canary that has far more traffic than stable, and still serves its users, is not at fault.
 */
export function isExtraTraffic(canary: Count, stable: Count): boolean {
  const totalRate = ({ requests, seconds }: Count) => requests / seconds;
  const goodRate = ({ requests, errors, seconds }: Count) => (requests - errors) / seconds;
  const isMostlyGood = totalRate(canary) < EXTRA_TRAFFIC_FACTOR * goodRate(canary);
  if (isMostlyGood) return false;
  const isUsualRateKnown = stable.seconds > 0;
  if (!isUsualRateKnown)
    return (
      goodRate(canary) >= Math.max(MIN_REQUESTS_PER_SECOND, MIN_GOOD_SHARE * totalRate(canary))
    );
  return (
    totalRate(canary) > EXTRA_TRAFFIC_FACTOR * totalRate(stable) &&
    goodRate(canary) > MIN_SHARE_OF_STABLE * goodRate(stable)
  );
}
