/** Runs the commands of the doc pages that change the installation, on a real cluster. */

import { test } from 'node:test';
import { parseAllDocuments, stringify } from 'yaml';
import { importImage, kubectl, onCluster } from '../../support/kubectl.ts';
import { SYSTEM } from '../../support/operator.ts';
import { examples } from '../../support/pages.ts';
import { story } from '../../support/story.ts';
import { walk } from '../../support/walkthrough.ts';

test('docs/tutorials/quickstart.md does what it says', async (t) => {
  t.after(() =>
    kubectl(['delete', 'namespace', 'quickstart', '--ignore-not-found', '--timeout=120s']),
  );
  // Start clean, like a new user. CRDs survive an uninstall, and the API tests apply their own.
  await onCluster(
    'helm',
    'uninstall',
    'fleet-reload',
    '-n',
    SYSTEM,
    '--ignore-not-found',
    '--wait',
  );
  const definitions = [
    'reloadpolicies.fleetreload.dev',
    'logkeys.fleetreload.dev',
    'reloadclasses.fleetreload.dev',
    'reloads.fleetreload.dev',
    'reloadrequests.fleetreload.dev',
  ];
  await kubectl([
    'delete',
    'customresourcedefinitions',
    ...definitions,
    '--ignore-not-found',
    '--timeout=120s',
  ]);
  await walk('docs/tutorials/quickstart.md');
});

story('docs/guides/external-config.md does what it says', async ({ t }) => {
  t.after(() =>
    kubectl(['delete', 'namespace', 'config-demo', '--ignore-not-found', '--timeout=120s']),
  );
  await importImage('busybox');
  // The API tests apply this CRD with kubectl, and Helm does not take over objects that it did not
  // create.
  await kubectl([
    'delete',
    'customresourcedefinition',
    'externalconfigs.fleetreload.dev',
    '--ignore-not-found',
    '--timeout=60s',
  ]);
  await walk('docs/guides/external-config.md');
});

story('the API server takes every example of every page', async () => {
  // The release has this kind only where it is turned on.
  const definition = 'charts/fleet-reload/definitions/fleetreload.dev_externalconfigs.yaml';
  await kubectl(['apply', '-f', definition]);
  await kubectl(['wait', '--for=condition=Established', '--timeout=30s', '-f', definition]);
  for (const { page, line, text } of examples()) {
    // The example's own namespace may not exist, so use `default`.
    const objects = parseAllDocuments(text)
      .map((document) => document.toJS() as { readonly metadata: object })
      .map((object) => ({ ...object, metadata: { ...object.metadata, namespace: 'default' } }));
    const manifests = objects.map((object) => stringify(object)).join('---\n');
    await kubectl(['create', '--dry-run=server', '-f', '-'], manifests).catch((error: unknown) => {
      throw new Error(`${page}:${line} is not taken`, { cause: error });
    });
  }
  await kubectl(['delete', '-f', definition, '--timeout=120s']);
});
