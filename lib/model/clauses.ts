/**
 * A message is a list of clauses, joined by semicolons. Its writer states the kind of each clause,
 * so that no reader depends on the words. The kinds are stored beside the text.
 */

import { cut } from '../text/cut.ts';

/** crds/rollout.ts documents the fields, and has the same limit. */
export type Clause = {
  readonly kind:
    | 'Plain'
    | 'Person'
    | 'Gate'
    | 'Unjudged'
    | 'Rejection'
    | 'Split'
    | 'Exit'
    | 'Log'
    | 'Back';
  readonly gate?: string | undefined;
  readonly semicolons?: number | undefined;
};
const CLAUSES_MAX = 32;

/** Without `clauses`, the whole message is one plain clause. */
export type Message = {
  readonly message: string;
  readonly clauses?: readonly Clause[] | undefined;
};

export type ClauseText = Pick<Clause, 'kind' | 'gate'> & { readonly text: string };

/** A message of one clause. */
export function clause(kind: Clause['kind'], text: string, gate?: string): Message {
  return writeClauses([{ kind, text, gate }]);
}

/** A clause is measured in semicolons, so the message may have been cut, escaped or shortened. */
export function readClauses({ message, clauses = [{ kind: 'Plain' }] }: Message): ClauseText[] {
  const pieces = message.split(';');
  return clauses.flatMap(({ kind, gate, semicolons = 0 }, i) => {
    const own = pieces.splice(0, i === clauses.length - 1 ? Infinity : semicolons + 1);
    const text = own.join(';');
    return own.length === 0 ? [] : { kind, gate, text: i === 0 ? text : text.replace(/^ /, '') };
  });
}

export function writeClauses(all: readonly ClauseText[]): Message {
  const message = all.map(({ text }) => text).join('; ');
  if (all.length <= 1 && all.every(({ kind }) => kind === 'Plain')) return { message };
  const clauses = all.slice(0, CLAUSES_MAX).map(({ kind, gate, text }) => {
    const semicolons = text.split(';').length - 1;
    return { kind, ...(gate && { gate }), ...(semicolons > 0 && { semicolons }) };
  });
  return { message, clauses };
}

export function joinMessages(parts: readonly (Message | string)[]): Message {
  return writeClauses(parts.map(toMessage).flatMap(readClauses));
}

export function toMessage(part: Message | string): Message {
  return typeof part === 'string' ? { message: part } : part;
}

/** Puts words in front of the first clause. */
export function prefixMessage(words: string, message: Message): Message {
  const all = readClauses(message);
  return writeClauses(all.map((it, i) => (i === 0 ? { ...it, text: words + it.text } : it)));
}

export function cutMessage({ message, clauses }: Message, max: number): Message {
  const short = cut(message, max);
  // Joining drops the clauses that are cut off, but may add a space to the text.
  return { ...joinMessages([{ message: short, clauses }]), message: short };
}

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

/** Only the first sentence has the clause's kind. All keep its gate. */
export function splitSentences({ kind, gate, text }: ClauseText): readonly ClauseText[] {
  return splitClauses(text).map((it, i) => ({ kind: i === 0 ? kind : 'Plain', gate, text: it }));
}

export function hasCommand({ text }: ClauseText): boolean {
  return text.includes('kubectl ');
}

/** An English word. A command, a field, a revision and a pod keep their case. */
const FIRST_WORD = /^(?!kubectl |helm |[a-f]{8})[a-z]+(?=[ ,:]|$)/;

/** `the policy is paused` becomes `The policy is paused.` */
export function toSentence(text: string): string {
  return withPeriod(capitalize({ kind: 'Plain', text }));
}

/** Joins the clauses as sentences. The first keeps its case, and the last gets no period. */
export function joinClauses(clauses: readonly ClauseText[]): string {
  return clauses
    .map((it, i) => (i === 0 ? it.text : capitalize(it)))
    .map((text, i) => (i === clauses.length - 1 ? text : withPeriod(text)))
    .join(' ');
}

export function withPeriod(text: string): string {
  return /[.!?…]$/.test(text) ? text : `${text}.`;
}

export function capitalize({ kind, text }: ClauseText): string {
  if (kind === 'Person') return text;
  return text.replace(FIRST_WORD, (word) => word.charAt(0).toUpperCase() + word.slice(1));
}
