/** Reads and formats the stored stories. regressions/README.md describes their files. */

import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Document, parse, visit } from 'yaml';
import type { StoredStory } from './script.ts';

const FOLDER = join(import.meta.dirname, 'regressions');

export function isRegression(name: string): boolean {
  return globSync(`*/${name}.yaml`, { cwd: FOLDER }).length > 0;
}

/** The stories of a simulation's variant, with the names of their files. */
export function readRegressions(simulation: string, variant: string, pattern = '*') {
  const files = globSync(`${simulation}/${pattern}.yaml`, { cwd: FOLDER });
  return files.toSorted().flatMap((file) => {
    const stories = parse(readFileSync(join(FOLDER, file), 'utf8')) as Record<string, StoredStory>;
    const story = stories[variant];
    return story === undefined ? [] : [{ name: basename(file, '.yaml'), story }];
  });
}

/** Each event takes one line, unless it is too long. */
export function formatStory(variant: string, story: StoredStory): string {
  const document = new Document({ [variant]: story }, { aliasDuplicateObjects: false });
  visit(document, {
    Collection(_, node, ancestors) {
      // The document, its map, the variant, the story and one of its two fields come before.
      node.flow = ancestors.length > 5;
    },
  });
  return document.toString({ lineWidth: 100, flowCollectionPadding: false });
}
