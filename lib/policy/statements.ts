/** Reads the reasons of a status as statements, for explain.ts. */

import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { type ClauseText, readClauses, splitSentences } from '../model/clauses.ts';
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
import { shortenDigests } from '../text/cut.ts';
import { oneLine } from '../text/one-line.ts';
import { toFailureProse } from './prose.ts';

/** One reason or finding in words. The first clause is the main one. */
export type Statement = {
  readonly code: string;
  /** Null for a finding. */
  readonly reason: Reason | null;
  readonly clauses: readonly ClauseText[];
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
    if (reason !== null && isIntroduction(reason) && i < stored.length - 1) {
      // `r3 comes next` is followed by the reasons of r3, which keep their subject.
      if (!SAID_BY_HEADLINE.includes(code)) introduction = `${sayReasons([reason])}: `;
      continue;
    }
    const say = (text: string) =>
      introduction + (reason === null ? text : sayReasons([{ ...reason, text } as Reason]));
    statements.push({ code, reason, clauses: toClauses(entry, say, status) });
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
/** These may quote an app without quotation marks. So a semicolon inside a clause stays. */
const QUOTES_APP: readonly string[] = ['PodRefused', 'PodsNotBack', 'PreflightFailed'];

/** `say` puts the words of the reason's row around the first clause of its text. */
function toClauses(
  { reason: code, text = '', clauses }: NonNullable<ReloadPolicyStatus['reasons']>[number],
  say: (text: string) => string,
  status: ReloadPolicyStatus,
): readonly ClauseText[] {
  const { memory = {}, stableRevision = null, candidateRevision = null } = status;
  const message = isHealthFailure(code)
    ? toFailureProse(text, memory.progress?.podFailures ?? [], memory)
    : text;
  const failed = (status.quarantined ?? []).map(({ revision }) => revision);
  const revisions = [stableRevision, candidateRevision, status.sourceRevision ?? null, ...failed];
  const said = readClauses({ message, clauses })
    .map((it, i) => ({
      ...it,
      text: oneLine(shortenDigests(i === 0 ? say(it.text) : it.text, revisions)),
    }))
    // The headline says that the pods are back.
    .filter(({ kind }) => kind !== 'Back');
  const isQuote = isByPerson(code) || [...QUOTES_PERSON, ...QUOTES_APP].includes(code);
  return isQuote ? said : said.flatMap(splitSentences);
}
