/** Puts the Lua scripts of charts/argo-cd into `argocd-cm.yaml`, in the format of Argo CD's ConfigMap `argocd-cm`. */

import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { stringify } from 'yaml';

const GROUP = 'fleetreload.dev';
const FOLDER = `${import.meta.dirname}/../../charts/argo-cd`;
export const FILE = `${FOLDER}/argocd-cm.yaml`;

/** Returns the YAML that users merge into that ConfigMap. */
export function configMap(): string {
  const data = Object.fromEntries(
    ['Reload', 'ReloadPolicy'].flatMap((kind) => [
      [`resource.customizations.health.${GROUP}_${kind}`, scriptOf(`${kind}/health.lua`)],
      [`resource.customizations.actions.${GROUP}_${kind}`, actionsOf(kind)],
    ]),
  );
  return `# Made by hack/generate/argo-cd.ts from the scripts beside it: change those.\n${stringify({ data }, { lineWidth: 0 })}`;
}

function actionsOf(kind: string): string {
  const definitions = globSync(`${kind}/actions/*/action.lua`, { cwd: `${FOLDER}/${GROUP}` })
    .toSorted()
    .map((file) => ({ name: basename(dirname(file)), 'action.lua': scriptOf(file) }));
  return stringify({ 'discovery.lua': scriptOf(`${kind}/actions/discovery.lua`), definitions }, { lineWidth: 0 });
}

function scriptOf(file: string): string {
  return readFileSync(`${FOLDER}/${GROUP}/${file}`, 'utf8');
}

if (import.meta.main) writeFileSync(FILE, configMap());
