/** Checks the files of profiles/, and joins them into the one file that the programs bundle. */

import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { parse } from 'yaml';
import { z } from 'zod';
import { Profile } from '../../crds/profile.ts';

const profiles = globSync('profiles/*.yaml')
  .toSorted()
  .map((file) => {
    const { data, error } = Profile.strict().safeParse(parse(readFileSync(file, 'utf8')));
    if (error) throw new Error(`${file}: ${z.prettifyError(error)}`);
    return data;
  });

writeFileSync(
  'lib/delivery/built-in-profiles.ts',
  `// \`make generate\` writes this file from profiles/.

import type { Profile } from '../../crds/profile.ts';

// biome-ignore format: generated
export const BUILT_IN_PROFILES: readonly Profile[] = [
${profiles.map((profile) => `  ${JSON.stringify(profile)},`).join('\n')}
];
`,
);
