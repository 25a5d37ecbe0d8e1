/** Which version of each source does a new pod read? */

export { chooseStart, type PodKind, type Start, type WhyLive, whyLive } from './choose-reads.ts';
export { recordVersions } from './record-versions.ts';
export { judgeOldSecret, type OldSecret } from './revocation.ts';
