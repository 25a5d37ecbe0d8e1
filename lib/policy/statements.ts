/** Reads the reasons of a status as statements, for explain.ts. */

import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { FINDINGS } from '../model/public-status.ts';
import {
  isByPerson,
  isHealthFailure,
  isIntroduction,
  phaseOf,
  type Reason,
  readReason,
  sayReasons,
  traitsOf,
} from '../model/reasons.ts';
import { splitClauses } from '../text/clauses.ts';
import { shortenDigests } from '../text/cut.ts';
import { oneLine } from '../text/one-line.ts';
import { toFailureProse } from './prose.ts';

/** One reason or finding in words. The first clause is the main one. */
export type Statement = {
  readonly code: string;
  /** Null for a finding. */
  readonly reason: Reason | null;
  readonly clauses: readonly string[];
};

/** The headline of an explanation says what these introductions would say. */
const SAID_BY_HEADLINE: readonly string[] = ['RevisionWaits', 'RevisionRefused', 'NoStable'];

/** Null if the status has no reasons, or has one that this version does not know. */
export function readStatements(status: ReloadPolicyStatus): readonly Statement[] | null {
  const { reasons: stored = [] } = status;
  const statements: Statement[] = [];
  let introduction = '';
  for (const [i, entry] of stored.entries()) {
    const code = entry.reason;
    // Some codes, such as `Unmanaged` and `WebhookDown`, are also findings, which come first.
    const findingCount = stored.length - (status.memory?.progress?.reasons ?? stored).length;
    const mayBeFinding = FINDINGS.some((it) => it === code) && entry.text !== undefined;
    const reason = mayBeFinding && i < findingCount ? null : readReason(entry);
    if (code === 'Unclassified' || (reason === null && !mayBeFinding)) return null;
    const text = reason === null ? (entry.text ?? '') : sayReasons([reason]);
    if (reason !== null && isIntroduction(reason) && i < stored.length - 1) {
      // `r3 comes next` is followed by the reasons of r3, which keep their subject.
      if (!SAID_BY_HEADLINE.includes(code)) introduction = `${text}: `;
      continue;
    }
    statements.push({ code, reason, clauses: toClauses(code, introduction + text, status) });
    introduction = '';
  }
  return statements.length === 0 ? null : selectRelevant(statements, status);
}

function selectRelevant(
  statements: readonly Statement[],
  { phase }: ReloadPolicyStatus,
): readonly Statement[] {
  // The planner has not run, so the other reasons are from before.
  const unplanned = statements.find(({ code }) => traitsOf({ reason: code })?.kind === 'unplanned');
  if (unplanned !== undefined) return [unplanned];
  const hasFinding = statements.some(({ reason }) => reason === null);
  // "All is well" would contradict the phase, and a finding says more than `Unmanaged`.
  const relevant = statements.filter(({ reason }) => {
    if (reason === null) return true;
    if (reason.reason === 'Unmanaged') return !hasFinding;
    return phase === 'Healthy' || phaseOf([reason]) !== 'Healthy';
  });
  return relevant.length > 0 ? relevant : statements;
}

/** These messages end with the words of a person. */
const QUOTES_PERSON: readonly string[] = ['HeldByUndo', 'RolloutPaused', 'Frozen'];
/** These may quote an app without quotation marks. So they split only before our own words. */
const QUOTES_APP: readonly string[] = ['PodRefused', 'PodsNotBack', 'PreflightFailed'];
const OUR_NEXT_CLAUSE =
  /; (?=back on |the files are those |going back to |told the app |then the app |container \S+ exited |kubectl |and \d+ more$|\S+ (?:refused \w+:|still serves|did not answer|keeps the) |its output is not|(?:ConfigMap|Secret) \S+[,: ])/;
/** The headline says that the pods are back. */
const IS_BACK = /^(back on \w+|the files are those of \w+ again)$/;

function toClauses(code: string, text: string, status: ReloadPolicyStatus): readonly string[] {
  const { memory = {}, stableRevision = null, candidateRevision = null } = status;
  const withProbe = isHealthFailure(code)
    ? toFailureProse(text, memory.progress?.podFailures ?? [], memory)
    : text;
  const failed = (status.quarantined ?? []).map(({ revision }) => revision);
  const revisions = [stableRevision, candidateRevision, status.sourceRevision ?? null, ...failed];
  const prose = oneLine(shortenDigests(withProbe, revisions));
  if (isByPerson(code) || QUOTES_PERSON.includes(code)) return [prose];
  const clauses = QUOTES_APP.includes(code) ? prose.split(OUR_NEXT_CLAUSE) : splitClauses(prose);
  return clauses.filter((clause) => !IS_BACK.test(clause));
}
