import { parseAllDocuments } from 'yaml';
import { kubectl, onCluster } from './kubectl.ts';

const FILES = ['-f', `${import.meta.dirname}/../../crds/`];

/** Installs the CRDs, for tests that run without the chart. */
export async function applyDefinitions(): Promise<void> {
  await kubectl(['apply', '--server-side', '--force-conflicts', ...FILES]);
  await kubectl(['wait', '--for=condition=Established', '--timeout=30s', ...FILES]);
}

/** The admission policies of a release that manages one namespace, as YAML. The release and its own namespace have the same name. */
export async function renderAdmissionPolicies(release: string, namespace: string): Promise<string> {
  const rendered = await onCluster(
    'helm',
    'template',
    release,
    'charts/fleet-reload',
    '-n',
    release,
    '--set',
    `namespaces={${namespace}}`,
  );
  return parseAllDocuments(rendered)
    .map((document) => document.toJS() as { readonly kind: string } | null)
    .filter((object) => object?.kind.startsWith('ValidatingAdmissionPolicy'))
    .map((object) => JSON.stringify(object))
    .join('\n---\n');
}
