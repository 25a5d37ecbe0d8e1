import type { EgressLists } from '../egress.ts';

export const NOTHING_LISTED: EgressLists = { egressAllow: [], egressDeny: [] };
