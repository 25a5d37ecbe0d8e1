/** What do we tell the user? */

export { type StatusInput, whyAllLive } from './protection-gaps.ts';
export { sayStartupEdit } from './startup-edits.ts';
export { judgeStatus } from './status.ts';
