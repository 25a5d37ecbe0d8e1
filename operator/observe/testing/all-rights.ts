/** The rights of an operator that may read everything. */

import type { Rights, Sees } from '../installation/rights.ts';

export const ALL_RIGHTS: Rights = Object.freeze({
  namespaces: null,
  excludedNamespaces: [],
  usesSecrets: true,
  role: null,
  externalRole: null,
});
export const SEES_ALL: Sees = Object.freeze({
  policiesSince: () => 0,
  isCurrent: () => true,
  secrets: () => true,
  boundNamespaces: () => [],
  nodes: true,
});
