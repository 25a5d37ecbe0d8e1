/**
 * A complaint is a log line that plainly reports a failure of the app itself, at any level but
 * debug. This file finds complaints, and says which of them are new. It is pure.
 * Logs are untrusted input, so each regular expression must run in linear time.
 */

import { isAboutLogin } from '../errors/samples/denials.ts';
import { NEGATION, NO_FAILURE } from '../errors/samples/failure-words.ts';
import { FATAL_PREFIX, levelOf } from '../errors/samples/log-levels.ts';
import { saysFailure } from '../errors/samples/log-shapes.ts';

/** The clearest kind is first. */
const KINDS = ['config error', 'config warning', 'failure'] as const;

export type Complaint = {
  /** A `failure` names no config, so something other than the edit may have caused it. */
  readonly kind: (typeof KINDS)[number];
  /** The few words that make the line a complaint. They are only compared, and never shown. */
  readonly words: string;
};

const MAX_LINE_LENGTH = 1024;
const COLOUR = /\p{Cc}\[[0-9;]{0,32}m/gu;

const FAILURE =
  "(?:fail(?:ed|ure)|errors?|invalid|bad|unable|cannot|could not|can't|couldn't|rejected)";
const CONFIG_FILE = String.raw`\w\.(?:conf|cfg?|cnf|ini|ya?ml|toml|hcl|properties|zone|vcl)`;
const SUBJECT = '(?:config|configuration|reload|reloading|(?:master|zone|rules?) ?file)';
const FEW_WORDS = ' (?:[a-z]{1,20} ){0,3}?';
/** Other sentences use these nouns too, so they count only after a verb of loading. */
const LOADING = '(?:load|loading|parse|parsing) (?:the )?(?:zones?|rules|settings|<file>)';
const TOPIC = `(?:${SUBJECT}|${LOADING})`;
const UNKNOWN_KEY =
  '(?:unknown|unrecogni[sz]ed) (?:config(?:uration)?[ -](?:key|option|parameter)|directive|setting)s?';

/** Each is a way to complain. A word in a path or a field's name does not count. */
const PHRASES = [
  `${FAILURE}${FEW_WORDS}${TOPIC}`, // failed to reload
  `${TOPIC}(?: <file>)?${FEW_WORDS}(?<!${NEGATION})${FAILURE}`, // config is invalid
  `${SUBJECT}(?: <file>)?${FEW_WORDS}not (?:loaded|reloaded|applied)`,
  `not (?:loaded|reloaded) (?:due to|because of)${FEW_WORDS}errors?`,
  UNKNOWN_KEY,
];
const SENTENCE = new RegExp(
  String.raw`(?<![\w./-])(?<!${NEGATION})(?:${PHRASES.join('|')})(?![\w/=-]|\.\w)`,
);
/** A sentence has `<file>` in place of this name, which may differ with each copy of the files. */
const FILE_NAME = new RegExp(String.raw`(?<= )["']?[\w./-]{0,200}${CONFIG_FILE}\b["']?`, 'g');
/** Such as "nginx.conf:12", or "line 12 of nginx.conf". */
const POSITION = new RegExp(
  String.raw`${CONFIG_FILE}(?=["']?(?::|[:,]? line )\d)|(?<=line \d{1,9} (?:of|in) \S{0,200})${CONFIG_FILE}\b`,
);
/** A process has given up. That is a complaint in any words, and its first words name it. */
const FATAL = new RegExp(`${FATAL_PREFIX.source}((?:[A-Za-z]{1,20} ?){0,3})`);

/** Nouns such as "error" and "failure" are left out, because they also name pages and settings. */
const PLAIN_FAILURES = [
  "could not|couldn't|cannot|can not|can't|unable to|giving up|gave up",
  'invalid|malformed|illegal|unpars[e]?able|unreadable|not (?:a )?valid|unexpected (?:token|end|char[a-z]{0,8})',
  `${UNKNOWN_KEY}|${SUBJECT}${FEW_WORDS}rejected|rejected${FEW_WORDS}${SUBJECT}`,
  // "failed jobs" only names the jobs.
  String.raw`failed(?= (?:to|with|because|due|for|on|in|at|after|[a-z]{2,20}ing)\b|\s*(?:[^\w\s]|$))`,
  String.raw`error(?=: | (?:in|on|at|while|when|during|occurred|(?:read|load|pars|open|apply|start)ing)\b)`,
  '(?:syntax|parse|parsing|validation|fatal) error|fatal state|[a-z.]{1,60}(?:error|exception)(?=: )',
];
/** The next words tell one failure from another. Punctuation ends them, in any log format. */
const PLAIN_FAILURE = new RegExp(
  String.raw`(?<![\w./=-])(?<!${NEGATION})(?:${PLAIN_FAILURES.join('|')})(?![\w/=-]|\.\w|["']: ?(?:0|null|false)\b)(?: [a-z]{1,20}(?![\w/=.-])){0,2}`,
);

/** A summary that counts no failure, such as "0 of 12 plugins failed" or "invalid entries: 0". */
const NONE_FAILED = new RegExp(
  [
    String.raw`(?:\bnothing |${NEGATION}(?:of \d{1,9} )?[a-z]{1,20}[^\Wsu]s (?:were |are |have )?)(?:failed|invalid|rejected)\b`,
    String.raw`\b(?:failed|invalid|rejected)(?: (?:entries|items|lines|records|rows|keys|files))?["']?[:=] ?(?:0(?![\w.:]| is)|\[\]|\{\})`,
  ].join('|'),
  'g',
);

/** A client can write any words into a line about its request. */
const REQUEST =
  /http\/\d|\b(?:get|head|post|put|patch|delete) "?\/|\b(?:client|remote_?(?:addr|ip)|uri|(?:request|req|trace)[_.]?id)"?[=:]/;
/** The content is not the cause. */
const OTHER_CAUSE =
  /connection (?:refused|reset|closed)|closed (?:network )?connection|broken pipe|timed out|i\/o timeout|deadline exceeded|context canceled|no such host/;
/** Clients and other servers cause these failures. The gate compares their rates instead. */
const TRAFFIC =
  /(?<![\w./-])(?:clients?|requests?|responses?|connect(?:ions?|ing)?|handshake|peers?|packets?|query)(?![\w/=-]|\.\w)/;
/** A warning may quote what a client has sent, as in `bad command from unknown[10.0.0.7]: …`. */
const FROM_CLIENT = /\bfrom [\w.[-]{0,80}\d\.\d{1,3}\.\d{1,3}\.\d/;
/** A file can be missing for a moment, while the app scans its directory. */
const MISSING_FILE = 'no such file';

/** The lines of a stack trace that are not indented. */
const EXCEPTION = /^(?:Caused by: |[\w.$]{0,120}(?:Error|Exception)(?::|$))/;

/** One result for each line of a log. The stack trace below a debug line is part of that line. */
export function findComplaints(lines: readonly string[]): readonly (Complaint | null)[] {
  let isDebug = false;
  return lines.map((line) => {
    if (EXCEPTION.test(line)) return isDebug ? null : findComplaint(line);
    const level = levelOf(line.slice(0, MAX_LINE_LENGTH).replaceAll(COLOUR, ''));
    if (level !== null) isDebug = level === 'debug';
    return findComplaint(line);
  });
}

export function findComplaint(wholeLine: string): Complaint | null {
  const line = wholeLine.slice(0, MAX_LINE_LENGTH).replaceAll(COLOUR, '');
  const text = line.toLowerCase();
  if (REQUEST.test(text) || OTHER_CAUSE.test(text)) return null;
  const level = levelOf(line);
  if (level === 'debug') return null;
  const fatal = FATAL.exec(line);
  if (fatal !== null) return { kind: 'config error', words: fatal.slice(1).join(': ') };

  // The level is no part of the sentence: `ERROR config` may only name a logger.
  const sentence = line
    .replace('ERROR ', '')
    .toLowerCase()
    .replaceAll(FILE_NAME, '<file>')
    .replaceAll(NO_FAILURE, '')
    .replaceAll(NONE_FAILED, '');
  const plain = PLAIN_FAILURE.exec(sentence)?.[0];
  const phrase = SENTENCE.exec(sentence)?.[0];
  const words = phrase ?? POSITION.exec(text)?.[0];
  if (words !== undefined && !text.includes(MISSING_FILE)) {
    if (level === null ? saysError(line) : level === 'error')
      return { kind: 'config error', words };
    const isWarning = plain !== undefined || (level === 'warning' && phrase !== undefined);
    if (isWarning && !FROM_CLIENT.test(text)) return { kind: 'config warning', words };
  }
  return plain !== undefined && isOwnEntry(line) ? { kind: 'failure', words: plain } : null;
}

/** For a line without a level. */
function saysError(line: string): boolean {
  return /\b(?:errors?|failed)\b(?! pages?\b)/i.test(line) && saysFailure(line);
}

/** Whether the line is about the app itself, and not about its clients or other servers. */
function isOwnEntry(line: string): boolean {
  // An indented line belongs to a stack trace, or to a dump of the settings.
  if (/^\s/.test(line)) return false;
  const text = line.toLowerCase();
  return !TRAFFIC.test(text) && !FROM_CLIENT.test(text) && !isAboutLogin(line);
}

/** `isAtStart`: the pod had just started or reloaded. Many healthy apps complain at that time. */
export type UsualComplaint = Complaint & { readonly isAtStart: boolean };

/** With this many complaints on stable, in any words, one more proves nothing. */
const NOISY_COMPLAINTS = 3;

/** The clearest complaint of the canary that stable does not explain. `onStable` is by pod. */
export function findNewComplaint<It extends Complaint>(
  onCanary: readonly It[],
  onStable: readonly (readonly UsualComplaint[])[],
): It | undefined {
  const usual = new Set(onStable.flat().map(({ words }) => words));
  return KINDS.filter((kind) => !isNoisy(kind, onStable))
    .flatMap((kind) => onCanary.filter((it) => it.kind === kind))
    .find(({ words }) => !usual.has(words));
}

/** Noise hides only its own kind. One warning that keeps recurring hides no other warning. */
function isNoisy(kind: Complaint['kind'], onStable: readonly (readonly UsualComplaint[])[]) {
  const noise = onStable.map((all) => all.filter((it) => it.kind === kind && !it.isAtStart));
  if (kind === 'config error') return noise.some(({ length }) => length >= NOISY_COMPLAINTS);
  return new Set(noise.flat().map(({ words }) => words)).size >= NOISY_COMPLAINTS;
}
