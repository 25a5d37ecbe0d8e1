import type { Help } from '../../cli/commands/command.ts';
import { commands } from '../../cli/program.ts';

/** Returns the section of docs/reference/kubectl-reload.md for each command, generated from the command's help. */
export function reference(): string {
  return commands.map(({ help }) => section(help)).join('\n');
}

function section({ usage, description, example, options = [], exitCodes }: Help): string {
  const rows = options.map(({ flags, description, argChoices, defaultValue }) => {
    const choices = argChoices ? `: ${argChoices.join(', ')}` : '';
    const preset = defaultValue === undefined ? '' : `; default ${String(defaultValue)}`;
    return `| \`${flags}\` | ${description}${choices}${preset} |\n`;
  });
  return [
    `### \`${usage}\`\n\n${description[0]?.toUpperCase()}${description.slice(1)}.\n`,
    `\n\`\`\`sh\n${example}\n\`\`\`\n`,
    ...(rows.length > 0 ? [`\n| option | what it does |\n|---|---|\n${rows.join('')}`] : []),
    ...(exitCodes ? [`\nExit codes: ${exitCodes}\n`] : []),
  ].join('');
}
