/**
 * Volumes in temporary folders, for tests of the sidecar's file handling. They are removed when the
 * test ends.
 */

import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { contentOf, type FileEntry, type SourcePath } from '../../lib/protocol/protocol.ts';
import type { Volume } from '../files/layout.ts';
import { parseVolumes, volumesByHand } from '../files/read-volumes.ts';
import { receive, stage } from '../files/staging.ts';
import { createFolders, type Folders } from '../files/volume-folders.ts';
import type { DiskRevision } from '../state/journal.ts';

/** The files of a revision, such as `{ 'configmaps/web': { 'app.conf': 'x' } }`. */
export type Texts = { readonly [source in SourcePath]?: Readonly<Record<string, string | Buffer>> };

/** A folder in memory, if there is one, so that fsync takes no time. */
export const IN_MEMORY = fs.existsSync('/dev/shm') ? '/dev/shm' : os.tmpdir();

/** The volumes of a pod with a handwritten manifest: one for each source. */
export function aVolume(
  t: TestContext,
  sources: readonly string[] = ['configmaps/web'],
  parentFolder = os.tmpdir(),
) {
  const root = fs.mkdtempSync(path.join(parentFolder, 'sidecar-files-'));
  for (const source of sources)
    fs.mkdirSync(path.join(root, 'volumes', source), { recursive: true });
  return openVolumes(t, root, volumesByHand(path.join(root, 'volumes')));
}

/**
 * Writes sources as the kubelet mounts them, with each key a symlink through `..data`. Returns
 * their parent folder.
 */
export function mountedSources(t: TestContext, texts: Texts): string {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), 'sidecar-sources-'));
  t.after(() => fs.rmSync(root, { recursive: true }));
  for (const [source, keys] of Object.entries(texts)) {
    const folder = path.join(root, source);
    fs.mkdirSync(path.join(folder, '..2026'), { recursive: true });
    fs.symlinkSync('..2026', path.join(folder, '..data'));
    for (const [key, text] of Object.entries(keys ?? {})) {
      fs.writeFileSync(path.join(folder, '..2026', key), text);
      fs.symlinkSync(`..data/${key}`, path.join(folder, key));
    }
  }
  return root;
}

/** The volumes of an injected pod. `volumes` has the format of FLEETRELOAD_VOLUMES. */
export function injectedVolumes(t: TestContext, volumes: readonly object[]) {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), 'sidecar-files-'));
  const layout = parseVolumes(JSON.stringify(volumes));
  for (const { name } of layout)
    fs.mkdirSync(path.join(root, 'volumes', name), { recursive: true });
  return openVolumes(t, root, layout);
}

function openVolumes(t: TestContext, root: string, volumes: readonly Volume[]) {
  const folders = createFolders(root, volumes);
  t.after(() => {
    for (const { fd, app } of folders.values()) for (const each of [fd, app.fd]) fs.closeSync(each);
    fs.rmSync(root, { recursive: true, force: true });
  });
  /** A path in the folder that the app mounts. */
  const at = (source: string, name = '') => path.join(root, 'volumes', source, 'files', name);
  /** A path in the volume's root, where the sidecar stores the revisions. */
  const volume = (source: string, name = '') => path.join(root, 'volumes', source, name);
  return {
    root,
    folders,
    /** The parent folder of all volumes. */
    mounts: path.join(root, 'volumes'),
    at,
    volume,
    put: (revision: string | null, texts: Texts, reuse: readonly DiskRevision[] = []) =>
      put(folders, revision, texts, reuse),
    list: (source: string) => fs.readdirSync(at(source)).toSorted(),
    /** Like `list`, without the sidecar's own entries, such as `..data`. */
    visible: (volume: string) =>
      fs
        .readdirSync(at(volume))
        .filter((name) => !name.startsWith('..'))
        .toSorted(),
    /** The timestamped folders of the stored revisions. */
    kept: (source: string) => fs.readdirSync(volume(source)).filter((name) => /^\.\.\d/.test(name)),
    read: (source: string, key: string) => fs.readFileSync(at(source, key), 'utf8'),
  };
}

/** Stages a revision and writes its files. The app sees them only after a swap. */
export function put(
  folders: Folders,
  revision: string | null,
  texts: Texts,
  reuse: readonly DiskRevision[] = [],
): DiskRevision {
  const wanted = wantedOf(revision, texts);
  const { onDisk, missingFiles } = stage(folders, wanted, reuse, new Date('2026-11-24T22:48:33Z'));
  const receiver = receive(folders, onDisk, missingFiles);
  try {
    for (const { source, key } of missingFiles)
      receiver.write(Buffer.from(texts[source]?.[key] ?? ''));
    return onDisk;
  } finally {
    receiver.close();
  }
}

/** Describes these files in the form that `stage` takes. */
export function wantedOf(revision: string | null, texts: Texts) {
  const sources = Object.keys(texts) as SourcePath[];
  const files = sources.flatMap((source) =>
    Object.entries(texts[source] ?? {}).map(([key, text]) => entryOf(source, key, text)),
  );
  return { revision, content: contentOf(files), files, sources };
}

export function entryOf(source: SourcePath, key: string, text: string | Buffer): FileEntry {
  const bytes = Buffer.from(text);
  return {
    source,
    key,
    sha256: createHash('sha256').update(bytes).digest('hex'),
    bytes: bytes.length,
    mode: 0o644,
  };
}
