/** `make images`: builds the images, and saves or pushes them. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { layOut, tar } from '../../cli/install/archive.ts';
import { IMAGE_NAMES } from '../../cli/install/assemble.ts';
import { buildImages, sendImages } from '../../cli/install/images.ts';
import type { Machine } from '../../cli/install/machine.ts';
import { registryOf, selectTarget } from '../../cli/install/target.ts';
import { localRef } from './engine.ts';
import { runScript } from './run-script.ts';

async function pushImages(machine: Machine): Promise<void> {
  const { architectures, destination } = await selectTarget(machine);
  await sendImages(machine, await buildImages(machine, architectures), destination);
}

/** An archive has one architecture, because `docker load` takes no more. */
async function saveImages(machine: Machine): Promise<void> {
  const images = await buildImages(machine, [machine.env['ARCH'] || machine.architecture]);
  mkdirSync('dist/images/whole', { recursive: true });
  for (const name of IMAGE_NAMES) {
    const file = `dist/images/whole/${name}.tar`;
    writeFileSync(file, await tar(layOut(images[name], localRef(name))));
    machine.say(`Saved ${localRef(name)} in ${file}`);
  }
}

await runScript((machine) => (registryOf(machine) ? pushImages(machine) : saveImages(machine)));
