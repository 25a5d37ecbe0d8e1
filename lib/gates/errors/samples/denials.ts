/**
 * Recognizes denials: the answers, log lines and counters that say that a login was refused. They
 * are the expected result of a revocation, so a change of Secrets alone is judged without them.
 * A block is a denial of a known client, such as 403. Any edit may intend that.
 * Logs are untrusted, so each expression must run in linear time.
 */

import { countAnswers, type Sample, sumValues, type Tally } from './sample.ts';
import { SERVER_ERROR } from './statuses.ts';

const BLOCKED_STATUSES = ['403', 'PermissionDenied', 'REFUSED'];
/** As statuses.ts groups them. A counter with only the class `4xx` may be counting 401. */
const DENIED_STATUSES = new Set([...BLOCKED_STATUSES, '401', '407', '4xx', 'Unauthenticated']);

const LOGIN = String.raw`(?:auth(?:n|z|entic[a-z]{0,8}|ori[sz][a-z]{0,6})|log ?[io]ns?|sign ?in|credentials?|(?:ht)?passw(?:or)?ds?|sasl|jwt|(?:api|access|public) ?keys?)`;
const REFUSAL = '(?:fail(?:ed|s|ures?)?|invalid|wrong|bad|incorrect|mismatch|rejected|required)';

const SAYS_DENIED = new RegExp(
  [
    String.raw`\b(?:(?:un|no|not )auth(?:entic[a-z]{0,8}|ori[sz][a-z]{0,6})?|wrongpass)\b`,
    String.raw`\b(?:forbidden|denied|revoked|40[137])\b`,
    String.raw`\b(?:${LOGIN}|auth)[ .:]{1,2}(?:(?:attempt|request|check)s? )?(?:${REFUSAL}|errors?|expired)\b`,
    String.raw`\b${REFUSAL} (?:${LOGIN}|auth)\b|\b(?:reason|type|cause)\W{1,3}auth\b`,
    String.raw`\b(?:invalid|unknown|illegal|bad|expired|no such) (?:user|token|client|key|signature|certificate)`,
    String.raw`\b(?:user|role|token|signature|certificate)\b.{0,80}\b(?:not found|not exist|unknown|invalid|expired|verif)`,
  ].join('|'),
);
/** The word is no part of a name, such as `shop.login.Worker` or `login-db`. */
const MENTIONS_LOGIN = new RegExp(
  String.raw`(?<![./[]|\b(?:service|logger|component|module|app|name)\W{1,3})\b${LOGIN}\b(?![./-]\w)`,
);
/** The login was never tried, or the Secret is malformed. */
const NAMES_OTHER_CAUSE =
  /\b(?:pars(?:e|ing)|decod(?:e|ing)|connection (?:refused|reset)|timed? ?out|no such (?:host|file))\b/;
/** `permission denied` about a path is a fault of the files, and no login. */
const ABOUT_FILE =
  /\b(?:eacces|errno 13)\b|\(13: permission denied\)|\bopen \/\S{1,200}: permission denied/;

const STRAY_SHARE = 0.01;
/** Stray blocks explain no line. One block explains this many: a firewall logs each rule. */
const BLOCK = { minShare: 0.1, maxLines: 4 };

export function isBlockedStatus(group: string): boolean {
  return BLOCKED_STATUSES.includes(group);
}

export function isDeniedStatus(group: string): boolean {
  return DENIED_STATUSES.has(group);
}

/** For a log line that says failure, or a counter's name and label. */
export function isAboutLogin(text: string): boolean {
  const words = text.replaceAll(/_|(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase();
  if (ABOUT_FILE.test(words)) return false;
  return SAYS_DENIED.test(words) || (MENTIONS_LOGIN.test(words) && !NAMES_OTHER_CAUSE.test(words));
}

export function hasDenials({ tallies, denials, counters }: Sample): boolean {
  const hasStatus = tallies.some(({ answers }) =>
    answers.entries().some(([status, count]) => count > 0 && isDeniedStatus(status)),
  );
  return hasStatus || denials.shapes.size > 0 || counters.counts.keys().some(isAboutLogin);
}

/** The group of all denied answers in a sample that {@link setDenialsAside} has changed. */
export const DENIED = 'denied';

/** Moves the denials to where no signal fails the gate for them. */
export function setDenialsAside(sample: Sample): Sample {
  if (!hasDenials(sample)) return sample;
  const { tallies, denials } = sample;
  return {
    ...withoutDeniedLines(sample),
    tallies: tallies.map((it) => ({
      ...it,
      answers: joinDenied(it.answers),
      durations: mayDelayAnswers(sample, it) ? new Map() : it.durations,
    })),
    denials: { ...denials, setAside: sumValues(denials.shapes) },
  };
}

/**
 * A server may log a line such as `access forbidden by rule` with each block, or count it. Those
 * lines must not fail the gate, because the statuses tell a deny list from a fault.
 */
export function setBlockLinesAside(sample: Sample): Sample {
  const explainsLines = (tally: Tally) => {
    const blocks = BLOCKED_STATUSES.reduce((sum, it) => sum + (tally.answers.get(it) ?? 0), 0);
    const isFrequent = blocks > 0 && blocks >= BLOCK.minShare * countAnswers(tally);
    return isFrequent && sumValues(sample.denials.shapes) <= BLOCK.maxLines * blocks;
  };
  return sample.tallies.some(explainsLines) ? withoutDeniedLines(sample) : sample;
}

function withoutDeniedLines(sample: Sample): Sample {
  const { lines, shapes, counters, denials } = sample;
  const otherFailures = [...shapes.counts]
    .map(([shape, count]) => [shape, count - (denials.shapes.get(shape) ?? 0)] as const)
    .filter(([, count]) => count > 0);
  // The user's own pattern or counter decides for itself what an error is.
  const deniedErrors = lines.source === undefined ? Math.min(lines.errors, denials.errorLines) : 0;
  return {
    ...sample,
    lines: { ...lines, errors: lines.errors - deniedErrors, calm: lines.calm + deniedErrors },
    shapes: {
      ...shapes,
      counts: new Map(otherFailures),
      others: shapes.others + sumValues(denials.shapes),
    },
    counters: {
      ...counters,
      counts: new Map(counters.counts.entries().filter(([name]) => !isAboutLogin(name))),
    },
  };
}

/** Many servers delay a refused login on purpose. A stray denial explains no slowness. */
function mayDelayAnswers({ denials, counters }: Sample, { answers }: Tally): boolean {
  const counted = new Map(counters.counts.entries().filter(([name]) => isAboutLogin(name)));
  const answered = joinDenied(answers).get(DENIED) ?? 0;
  const most = Math.max(answered, sumValues(denials.shapes), sumValues(counted));
  return most > STRAY_SHARE * sumValues(answers);
}

/** Counts the denied answers as server errors. */
export function countDenialsAsErrors(sample: Sample): Sample {
  const count = (it: Tally) => ({ ...it, answers: joinDenied(it.answers, SERVER_ERROR) });
  return { ...sample, tallies: sample.tallies.map(count) };
}

function joinDenied(answers: Tally['answers'], group = DENIED): Tally['answers'] {
  const denied = new Map(answers.entries().filter(([status]) => isDeniedStatus(status)));
  const others = answers.entries().filter(([status]) => !denied.has(status));
  const count = sumValues(denied) + (answers.get(group) ?? 0);
  return denied.size === 0 ? answers : new Map([...others, [group, count]]);
}
