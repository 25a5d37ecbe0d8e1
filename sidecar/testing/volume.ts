import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { type Folders, createFolders } from '../files/volume-folders.ts';
import type { DiskRevision } from '../state/journal.ts';
import type { Volume } from '../files/layout.ts';
import { contentOf, type FileEntry, type SourcePath } from '../../lib/protocol/protocol.ts';
import { stage, receive } from '../files/staging.ts';
import { volumesByHand, parseVolumes } from '../files/read-volumes.ts';

export type Texts = { readonly [source in SourcePath]?: Readonly<Record<string, string | Buffer>> };

/** Where the volumes of a pod are, so that to sync them takes no time. */
export const IN_MEMORY = fs.existsSync('/dev/shm') ? '/dev/shm' : os.tmpdir();

/** Source folders in a temporary place, which goes with the test. */
export function aVolume(
  t: TestContext,
  sources: readonly string[] = ['configmaps/web'],
  optional: readonly string[] = [],
  below = os.tmpdir(),
) {
  const root = fs.mkdtempSync(path.join(below, 'sidecar-files-'));
  for (const source of sources)
    fs.mkdirSync(path.join(root, 'volumes', source), { recursive: true });
  return inVolumes(t, root, volumesByHand(path.join(root, 'volumes'), new Set(optional)));
}

/** Sources as the kubelet mounts them: each key is a symlink through `..data`. The folder that they are in. */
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

/** An injected pod's volumes; the text is FLEETRELOAD_VOLUMES. */
export function injectedVolumes(t: TestContext, volumes: readonly object[]) {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), 'sidecar-files-'));
  const layout = parseVolumes(JSON.stringify(volumes));
  for (const { name } of layout)
    fs.mkdirSync(path.join(root, 'volumes', name), { recursive: true });
  return inVolumes(t, root, layout);
}

function inVolumes(t: TestContext, root: string, volumes: readonly Volume[]) {
  const folders = createFolders(root, volumes);
  t.after(() => {
    for (const { fd, app } of folders.values()) for (const each of [fd, app.fd]) fs.closeSync(each);
    fs.rmSync(root, { recursive: true, force: true });
  });
  /** What the app sees. */
  const at = (source: string, name = '') => path.join(root, 'volumes', source, 'files', name);
  /** What the sidecar keeps. */
  const volume = (source: string, name = '') => path.join(root, 'volumes', source, name);
  return {
    root,
    folders,
    /** With a folder for each volume. */
    mounts: path.join(root, 'volumes'),
    at,
    volume,
    /** Stages, and writes what is missing. */
    put: (revision: string | null, texts: Texts, reuse: readonly DiskRevision[] = []) =>
      put(folders, revision, texts, reuse),
    list: (source: string) => fs.readdirSync(at(source)).toSorted(),
    /** What the app sees of the volume, but for our names. */
    visible: (volume: string) =>
      fs
        .readdirSync(at(volume))
        .filter((name) => !name.startsWith('..'))
        .toSorted(),
    /** Timestamped folders. */
    kept: (source: string) => fs.readdirSync(volume(source)).filter((name) => /^\.\.\d/.test(name)),
    read: (source: string, key: string) => fs.readFileSync(at(source, key), 'utf8'),
  };
}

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
