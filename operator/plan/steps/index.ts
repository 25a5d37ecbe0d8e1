/** What is the next step of the rollout? */

export { whyActionRefused } from './actions.ts';
export { recordArrivals } from './fleet-record.ts';
export { firstSeenAt } from './judge-sources.ts';
export { findRefusal } from './new-workload.ts';
export { plan, snapshotOf, viewOf } from './plan.ts';
export { whyRefused } from './refuse-request.ts';
export { isTooEarlyToResume } from './resume-after-off.ts';
