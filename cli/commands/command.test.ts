import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import type { Kube } from '../../lib/kube/client.ts';
import { Misuse } from '../terminal/outcome.ts';
import { multiClusterCommand } from './command.ts';

const HELP = { usage: 'try', summary: '', description: '', example: '' };
const misuse = () => Promise.reject(new Misuse('web is ambiguous'));

for (const [where, command] of [
  ['each context', multiClusterCommand(HELP, misuse)],
  ['all contexts at once', multiClusterCommand(HELP, misuse, misuse)],
] as const)
  test(`a wrong command line exits with 2 in a command for ${where}`, async () => {
    const program = new Command();
    const exitCodes: number[] = [];
    const kube = { close: async () => {} } as unknown as Kube;
    command.add(program, {
      open: async () => ({ kube, namespace: 'shop' }),
      end: ({ exitCode }) => void exitCodes.push(exitCode),
    });
    await program.parseAsync(['try', '--contexts', 'eu,us'], { from: 'user' });
    assert.equal(exitCodes.at(-1), 2);
  });
