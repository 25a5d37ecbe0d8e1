/** Runs one of the policy's commands by its loop, and words the result. */

import fs from 'node:fs';
import { LOOP_TOOLS } from '../../../lib/protocol/command-loop.ts';
import { seconds } from '../../../lib/text/one-line.ts';
import { appendQuote, type Quote } from '../../../lib/text/quote.ts';
import { type Failure, failed } from '../../state/work.ts';
import { askLoop, type LoopContext } from './ask-loop.ts';

export type LoopCommand = {
  /** The policy's field, such as `handle.check`. */
  readonly field: string;
  /** Names the command in messages, such as `check`. */
  readonly noun: string;
  readonly container: string;
  /** The loop ends the command after this time. */
  readonly timeoutMs: number;
};

/** The time that the loop needs to end a late command, and to say so. */
const ANSWER_GRACE_MS = 1000;

/**
 * Returns null if the loop can run the command now. The loop answers in order, so no earlier
 * command is still reading the files when they are swapped.
 */
export async function checkLoop(
  command: LoopCommand,
  context: LoopContext,
): Promise<Failure | null> {
  const { field, noun, container, timeoutMs } = command;
  if (!fs.existsSync(context.commands))
    return failed(`the pod is older than ${field}: run kubectl reload pin`);
  const times = { limitMs: timeoutMs, waitMs: timeoutMs + ANSWER_GRACE_MS };
  const answer = await askLoop({ verb: 'check', id: context.now(), ...times }, context);
  switch (answer.kind) {
    case 'exited':
      return answer.code === 0
        ? null
        : failed(`container ${container} lacks the program of its ${noun}`);
    case 'absent':
    case 'lost':
      return noLoop(command);
    case 'late':
    case 'unanswered':
      return failed(`an earlier ${noun} in container ${container} has not ended`);
  }
}

/** Like `checkLoop`, for a pod that is Ready. Its container runs, so the advice differs. */
export async function findLoopFault(
  command: LoopCommand,
  context: LoopContext,
): Promise<string | null> {
  const failure = await checkLoop(command, context);
  if (!failure?.absent) return failure?.message ?? null;
  return `container ${command.container} lacks the process that runs the ${command.noun}: if its image has ${LOOP_TOOLS}, that process was killed, so delete the pod`;
}

function noLoop({ container, noun }: LoopCommand): Failure {
  const message = `container ${container} is down, or the process that runs its ${noun} was killed: then delete the pod`;
  return failed(message, { absent: true });
}

/** The loop runs each `since` once. `timeoutMs` is how long to wait for the result. */
type RunContext = LoopContext & {
  readonly since: number;
  readonly timeoutMs: number;
  readonly quote: Quote;
};

/** Returns null if the command exits with 0. */
export async function runCommand(
  command: LoopCommand,
  context: RunContext,
): Promise<Failure | null> {
  const { field, noun, container, timeoutMs: limitMs } = command;
  const waitMs = context.timeoutMs + ANSWER_GRACE_MS;
  const answer = await askLoop({ verb: 'reload', id: context.since, limitMs, waitMs }, context);
  const refuse = (message: string, output = '') =>
    failed(appendQuote(message, findComplaint(output), context.quote, MAX_QUOTE_LENGTH), {
      appReached: true,
    });
  switch (answer.kind) {
    case 'exited': {
      if (answer.code === 0) return null;
      const meaning =
        answer.code === NOT_FOUND ? ` (a program of ${field}.command is missing)` : '';
      return refuse(`the ${noun} exited with ${answer.code}${meaning}`, answer.output);
    }
    case 'late':
      return refuse(`the ${noun} did not end within ${seconds(limitMs)}`);
    case 'unanswered':
      return refuse(`the ${noun} is still running`);
    case 'lost':
      return { ...refuse(`container ${container} ended during the ${noun}`), hasAppExited: true };
    case 'absent':
      return noLoop(command);
  }
}

/** The context for a command that has a volume of its own: all but that of `handle.exec`. */
export function inVolume<Context extends LoopContext>(digest: string, context: Context): Context {
  return { ...context, commands: `${context.commands}-${digest}` };
}

/** A shell's exit code for a program that it cannot find. */
const NOT_FOUND = 127;
const MAX_QUOTE_LENGTH = 300;
const COMPLAINT =
  /emerg|error|fail|fatal|illegal|invalid|message from|unable|unexpected|unknown|unrecogni[sz]ed|unsupported|\b(?:bad|can ?not|can't|could not|(?:at|on) line \d+)\b/i;

/**
 * Returns the output as one line. A check may print much before it complains, such as a line for
 * each zone. So a long output begins at its first complaint, or else is only its last line.
 */
function findComplaint(output: string): string {
  const lines = output.split('\n').flatMap((line) => line.replace(/\s+/g, ' ').trim() || []);
  const whole = lines.join(' ');
  if (whole.length <= MAX_QUOTE_LENGTH) return whole;
  return lines.slice(lines.findIndex((line) => COMPLAINT.test(line))).join(' ');
}
