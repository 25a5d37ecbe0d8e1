/**
 * A complaint is a log line in which an app says that it could not load its config.
 * Logs are untrusted input, so each regular expression must run in linear time.
 */

import { NEGATION } from '../errors/samples/failure-words.ts';
import { levelOf } from '../errors/samples/log-levels.ts';
import { saysFailure } from '../errors/samples/log-shapes.ts';

const MAX_LINE_LENGTH = 1024;
const COLOUR = /\p{Cc}\[[0-9;]{0,32}m/gu;

const FAILURE =
  "(?:fail(?:ed|ure)|errors?|invalid|bad|unable|cannot|could not|can't|couldn't|rejected)";
const SUBJECT = '(?:config|configuration|reload|reloading)';
const FEW_WORDS = ' (?:[a-z]{1,20} ){0,3}?';
const CONFIG_FILE = String.raw`\w\.(?:conf|cfg|cnf|ini|ya?ml|toml|hcl|properties)`;

/**
 * Such as "failed to reload" or "config is invalid". A word in a path or a field's name does not
 * count.
 */
const SENTENCE = new RegExp(
  String.raw`(?<![\w./-])(?<!${NEGATION})(?:${FAILURE}${FEW_WORDS}${SUBJECT}|${SUBJECT}${FEW_WORDS}(?<!${NEGATION})${FAILURE})(?![\w/=-]|\.\w)`,
);
/** Such as "nginx.conf:12". */
const POSITION = new RegExp(String.raw`${CONFIG_FILE}(?=["']?(?::|[:,]? line )\d)`);

/** A client can write any words into a line about its request. */
const REQUEST =
  /http\/\d|\b(?:get|head|post|put|patch|delete) "?\/|\b(?:client|remote_?(?:addr|ip)|uri|(?:request|req|trace)[_.]?id)"?[=:]/;
/**
 * The content is not the cause. A file can be missing for a moment, while the app scans its
 * directory.
 */
const OTHER_CAUSE =
  /connection (?:refused|reset|closed)|closed (?:network )?connection|broken pipe|timed out|i\/o timeout|deadline exceeded|context canceled|no such (?:file|host)/;

/**
 * The few words that make the line a complaint, or null. They are only compared, and never shown.
 */
export function findComplaint(wholeLine: string): string | null {
  const line = wholeLine.slice(0, MAX_LINE_LENGTH).replaceAll(COLOUR, '');
  const text = line.toLowerCase();
  // The level is no part of the sentence: `ERROR config` may only name a logger.
  const sentence = line.replace('ERROR ', '').toLowerCase();
  const words = (SENTENCE.exec(sentence) ?? POSITION.exec(text))?.[0];
  if (words === undefined || REQUEST.test(text) || OTHER_CAUSE.test(text)) return null;
  const level = levelOf(line);
  const isError =
    level === null
      ? /\b(?:error|failed)\b(?! pages?\b)/.test(text) && saysFailure(line)
      : level === 'error';
  return isError ? words : null;
}
