/**
 * Finds failures in a log of any format. A *shape* is a line with its variable parts masked, so
 * the lines of one log statement share a shape.
 *
 * Drain and Loki learn their masks from the lines that they have seen. Ours depend on the line
 * alone, so the shapes of different pods and times can be compared without shared state.
 * Logs are untrusted, so each expression must run in linear time.
 */

import { hasDoubtfulWord, hasFailureWord, listFailureWords } from './failure-words.ts';
import { levelOf } from './log-levels.ts';

const MAX_LINE_LENGTH = 2000;
const MAX_SHAPE_LENGTH = 280;
const MASK = '<_>';

const TOKEN = /[^\s"'=,;()[\]{}<>]+/g;
/** Numbers, times, addresses, paths and most identifiers. */
const VARIABLE_TOKEN = /[\d/@]/;
/** A pod's name ends in an ordinal, or in five random characters without vowels. */
const POD_NAME = /^[a-z][a-z\d-]{0,62}-(?:\d{1,5}|[b-df-hj-np-tv-xz24-9]{5})[:.]?$/;
/** A name in quotes, unless it is part of JSON. */
const QUOTED_NAME = /(?<=[\w:] |=)(["'])[^\s"']{1,80}\1/g;

/** A field such as `timeout=5` or `"error":""` reports no failure. */
const EMPTY_FIELD =
  /(?<![\w-])[\w-]{1,60}(?:=|": ?)"?(?:<?(?:null|nil|none|false)>?|\d[\w.]{0,30}|-|\[\]|\{\})?(?=[\s,}]|"[\s,}]|"?$)/gi;
/** Clients choose paths. A dotted name belongs to a logger, a host or a file. */
const NAME_TOKEN = /^\/|:\/\/|^[\w-]+\.[a-z]/;
const EXCEPTION_NAME = /(?:Exception|Error):?$/;

/** A number is taken for a status only in a line about HTTP, so `read 512 rows` has none. */
const ABOUT_HTTP = /\b(?:GET|HEAD|POST|PUT|PATCH|DELETE|CONNECT|HTTP)\b/;
const STATUS =
  /(?<! took| in| after)(?:[\s|]|[A-Z]\/|(?:[sS]tatus|[cC]ode)"?[=:]"?)([1-5]\d\d)(?=$|[\s,}"|])(?! (?:[num]?s|bytes?|[kKM]?B)\b)/;

/** `10:02 dial 10.0.0.7:80: refused` becomes `<_> dial <_> refused`. It can still hold a secret. */
export function shapeOf(line: string): string {
  const tokens = line
    .slice(0, MAX_LINE_LENGTH)
    .replaceAll(QUOTED_NAME, MASK)
    .replaceAll(TOKEN, (token) =>
      VARIABLE_TOKEN.test(token) || POD_NAME.test(token) ? MASK : token,
    )
    .split(/\s+/);
  return tokens
    .filter((token, i) => token !== MASK || tokens[i - 1] !== MASK)
    .join(' ')
    .slice(0, MAX_SHAPE_LENGTH);
}

/** Whether a line reports a failure: by its level, by an HTTP status, or by its words. */
export function saysFailure(wholeLine: string, level = levelOf(wholeLine)): boolean {
  if (level === 'error' || level === 'debug') return level === 'error';
  const line = wholeLine.slice(0, MAX_LINE_LENGTH);
  const status = ABOUT_HTTP.test(line) ? STATUS.exec(line)?.[1] : undefined;
  if (Number(status) >= 400) return true;
  const prose = toProse(line);
  return hasFailureWord(prose) || (level !== 'info' && hasDoubtfulWord(prose));
}

/** The words by which a shape says failure. */
export function listWordsOfShape(shape: string): readonly string[] {
  // A masked value was usually a number, as in `timeout=5`.
  return [...new Set(listFailureWords(toProse(shape.replaceAll(MASK, '1'))))];
}

function toProse(line: string): string {
  return line
    .replaceAll(EMPTY_FIELD, '')
    .replaceAll(TOKEN, (token) => (isName(token) ? '' : token));
}

function isName(token: string): boolean {
  return (NAME_TOKEN.test(token) || POD_NAME.test(token)) && !EXCEPTION_NAME.test(token);
}
