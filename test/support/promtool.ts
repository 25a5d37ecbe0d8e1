import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { stringify } from 'yaml';

/** Runs promtool in a temporary folder with these files. Throws with its output on failure. */
export async function promtool(
  args: readonly string[],
  files: Readonly<Record<string, unknown>>,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'promtool-'));
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(folder, name), stringify(content));
  try {
    await promisify(execFile)(`${import.meta.dirname}/../cluster/promtool.sh`, args, {
      cwd: folder,
    });
  } catch (error) {
    const { stdout = '', stderr = '' } = error as {
      readonly stdout?: string;
      readonly stderr?: string;
    };
    throw new Error(`promtool ${args.join(' ')}: ${stderr}${stdout}`, { cause: error });
  } finally {
    rmSync(folder, { recursive: true });
  }
}
