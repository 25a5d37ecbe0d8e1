import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { Ended } from './plugin.ts';

/**
 * Commands and their output, compared with a golden file. Random names and times are masked.
 * UPDATE=1 rewrites the file.
 */
export type Transcript = {
  readonly add: (command: string, ended: Ended) => void;
  /** Asserts that the text added since the last call equals the file's section with this title. */
  readonly matches: (title: string) => void;
};

export function transcript(file: string, namespace: string): Transcript {
  const mask = masking(namespace);
  let added = '';
  return {
    add: (command, { status, stdout, stderr }) => {
      added += `$ ${mask(command)}\n${mask(stdout)}${mask(stderr)}${status === 0 ? '' : `(${status})\n`}\n`;
    },
    matches: (title) => {
      const kept = sectionsOf(file);
      const section = added;
      added = '';
      if (process.env['UPDATE']) write(file, kept.set(title, section));
      else
        assert.equal(
          section,
          kept.get(title),
          `${file} has something else under "${title}": UPDATE=1 writes it anew`,
        );
    },
  };
}

function sectionsOf(file: string): Map<string, string> {
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const sections = text.split(/^# /m).slice(1);
  return new Map(
    sections.map((section) => [
      section.slice(0, section.indexOf('\n')),
      section.slice(section.indexOf('\n\n') + 2),
    ]),
  );
}

function write(file: string, sections: ReadonlyMap<string, string>): void {
  writeFileSync(
    file,
    `${[...sections]
      .map(([title, section]) => `# ${title}\n\n${section}`)
      .join('')
      .trimEnd()}\n\n`,
  );
}

/** A name gets the same mask each time it appears. */
function masking(namespace: string): (text: string) => string {
  const names = new Map<string, string>();
  const count: Record<string, number> = {};
  const masked = (what: string) => (name: string) => {
    const mask = names.get(name) ?? `<${what}-${(count[what] = (count[what] ?? 0) + 1)}>`;
    names.set(name, mask);
    return mask;
  };
  return (text) =>
    text
      .replaceAll(namespace, '<namespace>')
      .replaceAll(/\b[0-9a-f]{16}\b/g, (digest) => masked('revision')(digest.slice(0, 8)))
      .replaceAll(/(?<![\w-])[0-9a-f]{8}(?![\w-])/g, (digest) =>
        masked('revision')(digest).replace('<', '<short '),
      )
      // All pods share one mask, because the choice of the canary is random.
      .replaceAll(/\bweb-[0-9a-z]{6,10}-[0-9a-z]{5}\b/g, '<pod>')
      .replaceAll(/\bweb-(?:undo|retry)-[0-9a-z]{5}\b/g, masked('request'))
      .replaceAll(/\b(master|workers?) [0-9]+(, [0-9]+)*/g, '$1 <pid>')
      // A gate goes on measuring while its wave waits for an approval.
      .replaceAll(/(?<=│ +not judged: ).*/g, '<why>')
      .replaceAll(/\b[0-9]+[smh]\b|\b\d{4}-\d\d-\d\dT[\d:]+Z/g, '<time>')
      // Each new default changes the size of a policy.
      .replaceAll(/(?<=ReloadPolicy \S+, spec: changed, )[0-9]+ → [0-9]+ bytes/g, '<size>')
      // Column widths depend on the masked values, so collapse the padding.
      .replaceAll(/(?<=\S) {2,}/g, '  ');
}
