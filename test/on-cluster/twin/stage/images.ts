/** The images of the real pods. Each tag is an image of its own, and all share one layer. */

import { execFile } from 'node:child_process';
import { copyFile, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { promisify } from 'node:util';
import { importImage } from '../../../support/kubectl.ts';

const MKIMAGE = `${import.meta.dirname}/../../../cluster/src/mkimage.mjs`;
const run = promisify(execFile);

export function imageName(tag: string): string {
  return `localhost/twin:${tag}`;
}

export function imageTag(name = ''): string {
  return name.slice(name.indexOf(':') + 1);
}

/** Returns a function that puts the image of a tag into the cluster, once. */
export function createImageLoader(): (tag: string) => Promise<void> {
  const loads = new Map<string, Promise<void>>();
  return (tag) => {
    const load = loads.get(tag) ?? buildAndImport(tag);
    loads.set(tag, load);
    return load;
  };
}

async function buildAndImport(tag: string): Promise<void> {
  const folder = await mkdtemp(`${tmpdir()}/twin-image-`);
  const root = `${folder}/root`;
  const archive = `${folder}/twin-${tag}.tar`;
  try {
    await unpackBusybox(folder, root);
    await copyFile(`${import.meta.dirname}/app.sh`, `${root}/bin/app`);

    const config = ['--env', `IMAGE=${tag}`, '--entrypoint', '/bin/app'];
    await run(process.execPath, [MKIMAGE, root, imageName(tag), archive, ...config]);
    await importImage(archive);
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function unpackBusybox(folder: string, root: string): Promise<void> {
  await importImage('busybox');
  const cache = process.env.XDG_CACHE_HOME || `${homedir()}/.cache`;
  await mkdir(root);
  await run('tar', ['-xf', `${cache}/fleet-reload/images/busybox.tar`, '-C', folder, 'layer.tar']);
  await run('tar', ['-xf', `${folder}/layer.tar`, '-C', root]);
}
