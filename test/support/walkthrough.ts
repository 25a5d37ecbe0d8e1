/** Tests a Markdown page: runs its shell blocks, and compares their output with the page. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';

/** A block of commands and its expected output. `prints` is null if the page shows no output. */
export type Step = {
  readonly line: number;
  readonly commands: string;
  readonly prints: string | null;
};

/**
 * Extracts a page's `sh` blocks in order, each with the `text` block that follows it. Skips blocks
 * marked `<!-- not run: why -->`.
 */
export function stepsOf(markdown: string): readonly Step[] {
  const steps: Step[] = [];
  for (const { index, 1: skip, 2: language, 3: body = '' } of markdown.matchAll(BLOCK)) {
    if (skip !== undefined) continue;
    const last = steps.at(-1);
    if (language === 'sh')
      steps.push({
        line: markdown.slice(0, index).split('\n').length,
        commands: body,
        prints: null,
      });
    else if (language === 'text' && last?.prints === null)
      steps[steps.length - 1] = { ...last, prints: body };
  }
  return steps;
}

const BLOCK = /^(<!-- not run: .* -->\n)?```(\w*)\n([\s\S]*?)^```$/gm;

/**
 * Runs each block in its own shell in the project folder. Throws at the first failure or unexpected
 * output. Returns all that the blocks printed.
 */
export async function walk(page: string, onStep: (step: Step) => void = () => {}): Promise<string> {
  const bin = createBinFolder();
  let printed = '';
  try {
    for (const step of stepsOf(readFileSync(page, 'utf8'))) {
      onStep(step);
      const { status, stdout, stderr } = await runBlock(step.commands, bin);
      assert.equal(
        status,
        0,
        `${page}:${step.line} ended with ${status}:\n${step.commands}${stdout}${stderr}`,
      );
      const differs =
        step.prints === null ? null : difference(step.prints, withoutProgress(stdout));
      assert.equal(
        differs,
        null,
        `${page}:${step.line} prints something else:\n${step.commands}${differs}`,
      );
      printed += stdout;
    }
    return printed;
  } finally {
    rmSync(bin, { recursive: true });
  }
}

/**
 * Returns null if the output matches the page, ignoring values that vary between runs. A line `…`
 * matches any lines, and `…` within a line matches any text.
 */
export function difference(expected: string, printed: string): string | null {
  const pattern = masked(expected)
    .split('\n')
    .map((line) => (line === '…' ? '(?:.*\n)*' : `${line.split('…').map(escaped).join('.*')}\n`))
    .join('');
  if (new RegExp(`^${pattern}$`).test(`${masked(printed)}\n`)) return null;
  return `the page says\n${masked(expected)}\nit prints\n${masked(printed)}`;
}

/** Drops the progress lines of `kubectl reload wait`. Their number depends on the machine's speed. */
export function withoutProgress(printed: string): string {
  return printed.replaceAll(/^\[\d+s\] .*\n/gm, '');
}

function escaped(text: string): string {
  return text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&');
}

/** Masks random names, times and column widths. */
function masked(text: string): string {
  return text
    .replaceAll(/\b[0-9a-f]{16}\b/g, '<revision>')
    .replaceAll(/(?<![\w.-])[0-9a-f]{8}(?![\w-])/g, '<short revision>')
    .replaceAll(/\b([a-z][a-z0-9-]*?)-[0-9a-f]{6,10}-[0-9a-z]{5}\b/g, '<pod of $1>')
    .replaceAll(/\b(master|workers?) [0-9]+(, [0-9]+)*/g, '$1 <pid>')
    .replaceAll(/\b\d{4}-\d\d-\d\dT[0-9:.]+Z/g, '<time>')
    .replaceAll(/\b([0-9]+[smhd])+\b/g, '<time>')
    .replaceAll(/[ \t]+/g, ' ')
    .replaceAll(/ $/gm, '')
    .trimEnd();
}

/** Creates a folder for the PATH with kubectl, helm and the plugin. */
function createBinFolder(): string {
  const bin = mkdtempSync(join(tmpdir(), 'walkthrough-'));
  const kubectl = process.env.KUBECTL;
  if (kubectl !== undefined)
    for (const name of ['kubectl', 'helm'])
      symlinkSync(resolve(kubectl, '..', name), join(bin, name));
  const plugin = join(bin, 'kubectl-reload');
  writeFileSync(plugin, `#!/bin/sh\nexec '${process.execPath}' '${resolve('cli/main.ts')}' "$@"\n`);
  chmodSync(plugin, 0o755);
  return bin;
}

function runBlock(
  commands: string,
  bin: string,
): Promise<{ readonly status: number; readonly stdout: string; readonly stderr: string }> {
  const env = { ...process.env, PATH: [bin, process.env.PATH].join(delimiter) };
  const options = {
    env,
    timeout: BLOCK_TIMEOUT_MS,
    killSignal: 'SIGKILL',
    maxBuffer: 16 << 20,
  } as const;
  return new Promise((done) =>
    execFile('bash', ['-euo', 'pipefail', '-c', commands], options, (error, stdout, stderr) =>
      done({
        status: error === null ? 0 : typeof error.code === 'number' ? error.code : -1,
        stdout,
        stderr,
      }),
    ),
  );
}

/** Longer than any `--timeout` of a page, so that the command reports what it waited for. */
const BLOCK_TIMEOUT_MS = 360_000;
