/**
 * Where the demo plays: by default on a cluster that this machine is a neighbour of, and that has the images. On a person's own cluster,
 * hack/make/demo-there.sh gives two variables: the registry with the images, and a `kubectl proxy`, through which the API server reaches the pods.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { kubectl } from './kubectl.ts';

const { DEMO_REGISTRY: registry = 'localhost', DEMO_PROXY: proxy } = process.env;
const NAMESPACE = `${proxy}/api/v1/namespaces/shop`;

/** Each request goes through the API server there, which has other work, too. */
export const REQUESTS_A_SECOND = proxy === undefined ? 100 : 20;

/** For the chart, whose images are of `localhost` by default. */
export const IMAGE_VALUES: readonly string[] = [
  '--set',
  `image.repository=${registry}/fleet-reload-operator,sidecar.image.repository=${registry}/fleet-reload-sidecar`,
];

/** `kubectl apply` of files, with their images from that registry. */
export async function applyFiles(...files: readonly string[]): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'fleet-reload-demo-'));
  try {
    const file = join(folder, 'all.yaml');
    writeFileSync(file, files.map((it) => readFileSync(it, 'utf8').replaceAll('image: localhost/', `image: ${registry}/`)).join('\n---\n'));
    await kubectl('apply', '-f', file);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function serviceUrl(): Promise<string> {
  if (proxy !== undefined) return `${NAMESPACE}/services/web:http/proxy/`;
  return `http://${await kubectl('get', 'service', 'web', '-n', 'shop', '-o', 'jsonpath={.spec.clusterIP}')}/`;
}

/** Of each pod of an app. */
export async function podUrls(app: string): Promise<readonly string[]> {
  const { items } = JSON.parse(await kubectl('get', 'pods', '-n', 'shop', '-l', `app=${app}`, '-o', 'json')) as {
    readonly items: readonly { readonly metadata: { readonly name: string }; readonly status: { readonly podIP?: string } }[];
  };
  return items.flatMap(({ metadata, status: { podIP } }) => {
    if (podIP === undefined) return [];
    return proxy === undefined ? `http://${podIP}:8080/` : `${NAMESPACE}/pods/${metadata.name}:8080/proxy/`;
  });
}
