/** What do we tell the user? */

export { type StatusInput, whyAllLive } from './protection-gaps.ts';
export { judgeStatus } from './status.ts';
