/** What do we tell the user? */

export type { StatusInput } from './protection-gaps.ts';
export { judgeStatus } from './status.ts';
