/** Writes manifests of any kind to the API server. */

import { type Kube, type Metadata, pathOf } from '../../../../lib/kube/client.ts';
import { KubeError } from '../../../../lib/kube/errors.ts';

export type Manifest = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Metadata & { readonly name: string };
};

type Body = {
  readonly metadata?: Metadata;
  readonly spec?: object;
  readonly data?: object;
  readonly webhooks?: readonly object[];
};

export function manifest(
  apiVersion: string,
  kind: string,
  name: string,
  body: Body = {},
): Manifest {
  return { apiVersion, kind, ...body, metadata: { ...body.metadata, name } };
}

export function pathTo({ apiVersion, kind, metadata }: Manifest, namespace?: string): string {
  const plural = `${kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie')}s`;
  return pathOf({ apiVersion, plural }, { namespace, name: metadata.name });
}

export async function apply(kube: Kube, object: Manifest, namespace?: string): Promise<void> {
  const options = { query: { force: true }, timeoutMs: 60_000 };
  await kube.patch(pathTo(object, namespace), object, 'apply', options);
}

/** The API server understood the request, and said no. A budget refuses an eviction with 429. */
export function isRefusal(error: unknown): error is KubeError {
  return error instanceof KubeError && (error.kind === 'refusal' || error.status === 429);
}
