/** Which version of each source does a new pod read? */

export { chooseStart, type PodKind, type Start, whyLive } from './choose-reads.ts';
export { listLostSources } from './lost-versions.ts';
export { recordVersions } from './record-versions.ts';
export { judgeOldSecret, type OldSecret } from './revocation.ts';
