import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { commands, createProgram } from '../../cli/program.ts';
import { commandsReference } from './reference-pages.ts';

const FILE = 'docs/reference/kubectl-reload.md';
const MARK =
  '<!-- From here on made of the help: UPDATE=1 node --test hack/generate/reference-pages.cli.test.ts -->\n';

test('docs/reference/kubectl-reload.md says of each command what its help says', () => {
  const [handWritten = '', generated = ''] = readFileSync(FILE, 'utf8').split(MARK);
  if (process.env['UPDATE']) writeFileSync(FILE, `${handWritten}${MARK}\n${commandsReference()}`);
  else assert.equal(generated, `\n${commandsReference()}`);
});

test('each command has an example that it takes', () => {
  for (const { help } of commands) {
    const name = help.usage.split(' ')[0] ?? '';
    assert.ok(help.example.includes(`kubectl reload ${name}`), help.example);
    const typed = help.example
      .slice(help.example.indexOf(`reload ${name}`) + 'reload '.length)
      .replace(/ > .*$/, '');
    const args = [...typed.matchAll(/'([^']*)'|(\S+)/g)].map(
      ([, quoted, word = '']) => quoted ?? word,
    );
    const program = createProgram();
    // Replace the command's action, so that the example is parsed but does not run.
    const command = program.commands.find((it) => it.name() === name)?.exitOverride();
    let parsedArgs: readonly string[] | null = null;
    command?.action(() => {
      parsedArgs = command.args;
    });
    program.parse(args, { from: 'user' });
    assert.ok(parsedArgs !== null, help.example);
  }
});
