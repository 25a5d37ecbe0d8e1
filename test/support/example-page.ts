import { globSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { importImage, kubectl } from './kubectl.ts';
import { walk } from './walkthrough.ts';

/**
 * Runs the commands of a page in examples/, and prints what the page has measured. On failure,
 * prints the objects in the page's namespace.
 */
export async function typePage(page: string): Promise<void> {
  const namespace = namespaceOf(page);
  await kubectl(['delete', 'namespace', namespace, '--ignore-not-found']);
  try {
    const printed = await walk(page);
    for (const line of printed.match(/^Measured: .*/gm) ?? []) console.log(`${page}: ${line}`);
  } catch (error) {
    console.log(
      await kubectl(['get', 'reloadpolicies,reloads,pods,events', '-n', namespace, '-o', 'wide']),
    );
    throw error;
  }
}

/** Finds the page's namespace in the cleanup command that ends each page. */
function namespaceOf(page: string): string {
  const [, namespace] = /^kubectl delete namespace (\S+)/m.exec(readFileSync(page, 'utf8')) ?? [];
  if (namespace === undefined) throw new Error(`${page} does not delete its namespace`);
  return namespace;
}

/** Makes the images that the manifests beside the page name, and puts them into the cluster. */
export async function importImagesOf(page: string): Promise<void> {
  const manifests = globSync(`${dirname(page)}/*.yaml`).map((file) => readFileSync(file, 'utf8'));
  const images = manifests.flatMap((text) =>
    [...text.matchAll(/image: localhost\/([\w-]+):/g)].map(([, name = '']) => name),
  );
  for (const image of new Set(images)) await importImage(image);
}
