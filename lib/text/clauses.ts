/** Turns a stored message, whose clauses are joined by semicolons, into sentences. */

/** Splits at each `; ` that is outside of double quotes and parentheses. */
export function splitClauses(text: string): readonly string[] {
  const clauses: string[] = [];
  let start = 0;
  for (const { 0: found, index } of text.matchAll(/"(?:[^"\\]|\\.)*"|\([^()]*\)|; /g)) {
    if (found !== '; ') continue;
    clauses.push(text.slice(start, index));
    start = index + found.length;
  }
  return [...clauses, text.slice(start)];
}

/** An English word. A command, a field, a revision, a pod and a user keep their case. */
const FIRST_WORD = /^(?!kubectl |helm |[a-f]{8}|\S+ skipped )[a-z]+(?=[ ,:]|$)/;

/** `the policy is paused` becomes `The policy is paused.` */
export function toSentence(clause: string): string {
  return withPeriod(capitalize(clause));
}

/** Joins the clauses as sentences. The first keeps its case, and the last gets no period. */
export function joinClauses(clauses: readonly string[]): string {
  return clauses
    .map((clause, i) => (i === 0 ? clause : capitalize(clause)))
    .map((clause, i) => (i === clauses.length - 1 ? clause : withPeriod(clause)))
    .join(' ');
}

export function withPeriod(text: string): string {
  return /[.!?…]$/.test(text) ? text : `${text}.`;
}

function capitalize(clause: string): string {
  return clause.replace(FIRST_WORD, (word) => word.charAt(0).toUpperCase() + word.slice(1));
}
