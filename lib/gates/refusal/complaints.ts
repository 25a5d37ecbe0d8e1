/**
 * A complaint is a log line in which an app says that it could not load its config, or
 * that one of its processes gives up.
 * Logs are untrusted input, so each regular expression must run in linear time.
 */

import { NEGATION } from '../errors/samples/failure-words.ts';
import { FATAL_PREFIX, levelOf } from '../errors/samples/log-levels.ts';
import { saysFailure } from '../errors/samples/log-shapes.ts';

const MAX_LINE_LENGTH = 1024;
const COLOUR = /\p{Cc}\[[0-9;]{0,32}m/gu;

const FAILURE =
  "(?:fail(?:ed|ure)|errors?|invalid|bad|unable|cannot|could not|can't|couldn't|rejected)";
const CONFIG_FILE = String.raw`\w\.(?:conf|cfg?|cnf|ini|ya?ml|toml|hcl|properties|zone|vcl)`;
const SUBJECT = '(?:config|configuration|reload|reloading|(?:master|zone|rules?) ?file)';
const FEW_WORDS = ' (?:[a-z]{1,20} ){0,3}?';
/** Other sentences use these nouns too, so they count only after a verb of loading. */
const LOADING = '(?:load|loading|parse|parsing) (?:the )?(?:zones?|rules|<file>)';
const TOPIC = `(?:${SUBJECT}|${LOADING})`;

/** Each is a way to complain. A word in a path or a field's name does not count. */
const PHRASES = [
  `${FAILURE}${FEW_WORDS}${TOPIC}`, // failed to reload
  `${TOPIC}(?: <file>)?${FEW_WORDS}(?<!${NEGATION})${FAILURE}`, // config is invalid
  `${SUBJECT}(?: <file>)?${FEW_WORDS}not (?:loaded|reloaded|applied)`,
  `not (?:loaded|reloaded) (?:due to|because of)${FEW_WORDS}errors?`,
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

/** A client can write any words into a line about its request. */
const REQUEST =
  /http\/\d|\b(?:get|head|post|put|patch|delete) "?\/|\b(?:client|remote_?(?:addr|ip)|uri|(?:request|req|trace)[_.]?id)"?[=:]/;
/** The content is not the cause. */
const OTHER_CAUSE =
  /connection (?:refused|reset|closed)|closed (?:network )?connection|broken pipe|timed out|i\/o timeout|deadline exceeded|context canceled|no such host/;
/** A file can be missing for a moment, while the app scans its directory. */
const MISSING_FILE = 'no such file';

/**
 * The few words that make the line a complaint, or null. They are only compared, and never shown.
 */
export function findComplaint(wholeLine: string): string | null {
  const line = wholeLine.slice(0, MAX_LINE_LENGTH).replaceAll(COLOUR, '');
  const text = line.toLowerCase();
  if (REQUEST.test(text) || OTHER_CAUSE.test(text)) return null;
  const fatal = FATAL.exec(line);
  if (fatal !== null) return fatal.slice(1).join(': ');

  // The level is no part of the sentence: `ERROR config` may only name a logger.
  const sentence = line.replace('ERROR ', '').toLowerCase().replaceAll(FILE_NAME, '<file>');
  const words = (SENTENCE.exec(sentence) ?? POSITION.exec(text))?.[0];
  if (words === undefined || text.includes(MISSING_FILE)) return null;
  const level = levelOf(line);
  const isError =
    level === null
      ? /\b(?:errors?|failed)\b(?! pages?\b)/.test(text) && saysFailure(line)
      : level === 'error';
  return isError ? words : null;
}
