import { parseAllDocuments } from 'yaml';
import { helmTemplate, kubectl } from './kubectl.ts';
import { until } from './until.ts';

const PLURALS = [
  'reloadpolicies',
  'reloadclasses',
  'reloads',
  'reloadrequests',
  'logkeys',
  'externalconfigs',
];
const FILES = PLURALS.flatMap((plural) => [
  '-f',
  `${import.meta.dirname}/../../charts/fleet-reload/definitions/fleetreload.dev_${plural}.yaml`,
]);

/** Installs the CRDs, for tests that run without the chart. */
export async function applyDefinitions(): Promise<void> {
  await kubectl(['apply', '--server-side', '--force-conflicts', ...FILES]);
  // kubectl finds a kind by discovery, which lists a CRD some time after it is Established.
  await until('discovery lists our kinds', async () => {
    const served = await kubectl([
      'api-resources',
      '--api-group=fleetreload.dev',
      '-o',
      'name',
    ]).catch(() => '');
    return PLURALS.every((plural) => served.includes(`${plural}.fleetreload.dev`));
  });
}

/**
 * The admission policies of a release that manages one namespace, as YAML. The release and its own
 * namespace have the same name.
 */
export async function renderAdmissionPolicies(release: string, namespace: string): Promise<string> {
  const rendered = await helmTemplate(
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
