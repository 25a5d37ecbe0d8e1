/**
 * A test app that logs the files in its mounts. Pods run this source with `node -e`, so the app
 * needs no volume of its own.
 *
 * It logs `saw [...]` whenever the files change, with one entry `path mode[:group] content` for
 * each file. It logs `told` for each reload signal or request.
 */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:http';

type Options = {
  readonly mounts: readonly string[];
  /**
   * Also log each file's group. With an fsGroup, the group does not depend on who wrote the file.
   */
  readonly isGrouped: boolean;
  /** Read once and exit, as an init container or a Job does. */
  readonly endsAtOnce: boolean;
  /** The process name, for the signal handle. */
  readonly title?: string;
  readonly port?: number;
};

const { mounts, isGrouped, endsAtOnce, title, port } = JSON.parse(process.argv[1] ?? '') as Options;
let shown = '';

if (title !== undefined) process.title = title;
process.on('SIGTERM', () => process.exit(0));
process.on('SIGHUP', () => console.log('told'));
if (port !== undefined && !endsAtOnce) {
  createServer(({ method }, response) => {
    if (method === 'POST') console.log('told');
    response.end(JSON.stringify({ v: readFileSync(`${mounts[0]}/..revision`, 'utf8').trim() }));
  }).listen(port);
}
logChanges();
if (!endsAtOnce) setInterval(logChanges, 200);

function logChanges(): void {
  const seen = JSON.stringify([...new Set(mounts.flatMap(filesIn))].toSorted());
  if (seen !== shown) console.log(`saw ${seen}`);
  shown = seen;
}

/** Lists the files as an app sees them, following symlinks. */
function filesIn(path: string): string[] {
  try {
    const stat = statSync(path);
    if (stat.isDirectory())
      return readdirSync(path)
        .filter((name) => !name.startsWith('..'))
        .flatMap((name) => filesIn(`${path}/${name}`));
    return [
      `${path} ${(stat.mode & 0o7777).toString(8)}${isGrouped ? `:${stat.gid}` : ''} ${readFileSync(path, 'utf8')}`,
    ];
  } catch (error) {
    // A swap may happen during the listing. The next poll is consistent again.
    return [`${path} ${(error as Error).message}`];
  }
}
