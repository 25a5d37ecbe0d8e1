/** Writes the last stages of the Dockerfile, so that its images start like those of a release. */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { PROGRAMS, processOf } from '../images/programs.ts';

const MARKER = '# `make generate` writes the rest of this file from hack/images/programs.ts.\n';

const [handwritten, generated] = readFileSync('Dockerfile', 'utf8').split(MARKER);
assert.ok(generated !== undefined, `The Dockerfile needs the line: ${MARKER}`);

const stages = Object.entries(PROGRAMS).map(([name, program]) => {
  const { entrypoint, env, user, dir } = processOf(program);
  return `
FROM runtime AS ${name}
COPY --from=build /out/${name}/ /
WORKDIR ${dir}
USER ${user}
ENV ${env.join(' ')}
ENTRYPOINT [${entrypoint.map((word) => JSON.stringify(word)).join(', ')}]
CMD []
`;
});
writeFileSync('Dockerfile', [handwritten, MARKER, ...stages].join(''));
