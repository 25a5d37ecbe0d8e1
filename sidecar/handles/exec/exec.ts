/** The handle `exec` reloads the app by the policy's command, which runs in the app's container. */

import fs from 'node:fs';
import { LOOP_TOOLS } from '../../../lib/protocol/command-loop.ts';
import { seconds } from '../../../lib/text/one-line.ts';
import { appendQuote } from '../../../lib/text/quote.ts';
import { type Failure, failed } from '../../state/work.ts';
import { integer, string } from '../frame-fields.ts';
import { type FireResult, type HandleContext, handleRunner } from '../kind.ts';
import { askLoop, type LoopContext } from './ask-loop.ts';

type Exec = {
  readonly container: string;
  /** The policy's `handle.timeout`. */
  readonly timeoutMs: number;
};

/** The time that the loop needs to end a late command, and to say so. */
const ANSWER_GRACE_MS = 1000;

export const exec = handleRunner({
  isIdempotent: true,
  isBlindToStart: true,
  confirmsEarly: true,
  recheckMs: 60_000,
  read: (fields): Exec => ({
    container: string(fields['container'], 'container', 253),
    timeoutMs: integer(fields['timeoutMs'], 'timeoutMs', 1, 24 * 3600 * 1000),
  }),
  name: () => 'the command',
  findFault: async (handle, _containerId, context) => {
    const failure = await checkLoop(handle, context);
    if (!failure?.absent) return failure?.message ?? null;
    // Only a Ready pod is checked, so the container runs.
    return `container ${handle.container} lacks the process that runs the command: if its image has ${LOOP_TOOLS}, that process was killed, so delete the pod`;
  },
  precheck: async (handle, _containerId, context) =>
    (await checkLoop(handle, context)) ?? { kind: 'seen', before: null },
  fire: (handle, _before, context) => runCommand(handle, context),
});

/**
 * Returns null if the loop can run the command now. The loop answers in order, so no earlier
 * command is still reading the files when they are swapped.
 */
async function checkLoop(handle: Exec, context: LoopContext): Promise<Failure | null> {
  const { container, timeoutMs } = handle;
  if (!fs.existsSync(context.commands))
    return failed('the pod is older than handle.exec: run kubectl reload pin');
  const times = { limitMs: timeoutMs, waitMs: timeoutMs + ANSWER_GRACE_MS };
  const answer = await askLoop({ verb: 'check', id: context.now(), ...times }, context);
  switch (answer.kind) {
    case 'exited':
      return answer.code === 0
        ? null
        : failed(`container ${container} lacks the program of its command`);
    case 'absent':
    case 'lost':
      return noLoop(handle);
    case 'late':
    case 'unanswered':
      return failed(`an earlier command in container ${container} has not ended`);
  }
}

function noLoop({ container }: Exec): Failure {
  const message = `container ${container} is down, or the process that runs its command was killed: then delete the pod`;
  return failed(message, { absent: true });
}

async function runCommand(handle: Exec, context: HandleContext): Promise<FireResult> {
  const at = context.wallClock();
  const { timeoutMs: limitMs, container } = handle;
  const waitMs = context.timeoutMs + ANSWER_GRACE_MS;
  const answer = await askLoop({ verb: 'reload', id: context.since, limitMs, waitMs }, context);
  const refuse = (message: string, output = '') =>
    failed(appendQuote(message, findComplaint(output), context.quote, MAX_QUOTE_LENGTH), {
      appReached: true,
    });
  switch (answer.kind) {
    case 'exited': {
      if (answer.code === 0) return { kind: 'fired', at, proved: true };
      const meaning =
        answer.code === NOT_FOUND ? ' (a program of handle.exec.command is missing)' : '';
      return refuse(`the command exited with ${answer.code}${meaning}`, answer.output);
    }
    case 'late':
      return refuse(`the command did not end within ${seconds(limitMs)}`);
    case 'unanswered':
      return refuse('the command is still running');
    case 'lost':
      return { ...refuse(`container ${container} ended during the command`), hasAppExited: true };
    case 'absent':
      return noLoop(handle);
  }
}

/** A shell's exit code for a program that it cannot find. */
const NOT_FOUND = 127;
const MAX_QUOTE_LENGTH = 300;
const COMPLAINT = /emerg|error|fail|fatal|invalid|message from|unexpected|unknown/i;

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
