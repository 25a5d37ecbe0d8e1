/**
 * Generates two files in charts/: the table of values in the chart's README, from values.yaml, and
 * the ConfigMap for Argo CD.
 */

import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { isMap, isScalar, type Pair, parseDocument, stringify, type YAMLMap } from 'yaml';
import { GROUP } from '../../crds/kind.ts';

/**
 * One value of the chart. `fallback` is its default, as JSON. `says` is the comment above it, or
 * null if only its parent has a comment.
 */
export type Value = {
  readonly path: string;
  readonly fallback: string;
  readonly says: string | null;
};

export const README = new URL('../../charts/fleet-reload/README.md', import.meta.url);
const HEADING = '## Values\n';

/** Returns the whole README. The text above the heading is written by hand, and is kept. */
export function readme(): string {
  const [handWritten] = readFileSync(README, 'utf8').split(HEADING);
  const rows = values().map(
    ({ path, fallback, says }) => `| \`${path}\` | \`${fallback}\` | ${says ?? ''} |`,
  );
  return `${handWritten}${HEADING}\n| value | default | |\n|---|---|---|\n${rows.join('\n')}\n`;
}

/**
 * Returns the values in the order of the file. A map counts as one value, unless its entries have
 * comments.
 */
export function values(): readonly Value[] {
  const document = parseDocument(
    readFileSync(new URL('../../charts/fleet-reload/values.yaml', import.meta.url), 'utf8'),
  );
  return valuesOfMap(document.contents as YAMLMap, '');
}

function valuesOfMap({ items, commentBefore }: YAMLMap, pathPrefix: string): readonly Value[] {
  return items.flatMap((pair, i) => {
    // The yaml package attaches the comment above a nested map's first key to the map itself.
    const says =
      commentOf(pair) ??
      (i === 0 && pathPrefix !== '' && commentBefore ? toTableCell(commentBefore) : null);
    const path = `${pathPrefix}${String(pair.key)}`;
    const { value } = pair;
    if (isMap(value) && value.items.length > 0 && hasComments(value))
      return valuesOfMap(value, `${path}.`);
    return [
      { path, fallback: JSON.stringify((value as { toJSON: () => unknown }).toJSON()), says },
    ];
  });
}

function hasComments({ items, commentBefore }: YAMLMap): boolean {
  return (
    Boolean(commentBefore) ||
    items.some((pair) => commentOf(pair) !== null || (isMap(pair.value) && hasComments(pair.value)))
  );
}

function commentOf({ key }: Pair): string | null {
  return isScalar(key) && key.commentBefore ? toTableCell(key.commentBefore) : null;
}

function toTableCell(comment: string): string {
  return comment.replaceAll(/\n */g, ' ').replaceAll('|', '\\|').trim();
}

const FOLDER = `${import.meta.dirname}/../../charts/argo-cd`;
export const ARGO_CD_FILE = `${FOLDER}/argocd-cm.yaml`;

/**
 * Returns the Lua scripts of charts/argo-cd as the YAML that users merge into Argo CD's ConfigMap
 * `argocd-cm`.
 */
export function argoCdConfigMap(): string {
  const data = Object.fromEntries([
    ...['ExternalConfig', 'Reload', 'ReloadPolicy', 'ReloadRequest'].map((kind) => [
      `resource.customizations.health.${GROUP}_${kind}`,
      scriptOf(`${kind}/health.lua`),
    ]),
    [
      `resource.customizations.actions.${GROUP}_Reload`,
      actionsOf('Reload', scriptOf('Reload/actions/prelude.lua')),
    ],
    [`resource.customizations.actions.${GROUP}_ReloadPolicy`, actionsOf('ReloadPolicy')],
  ]);
  return `# Made by hack/generate/charts.ts from the scripts beside it: change those.\n${stringify({ data }, { lineWidth: 0 })}`;
}

/** Argo CD's scripts cannot import each other, so `prelude` is copied into each action. */
function actionsOf(kind: string, prelude = ''): string {
  const definitions = globSync(`${kind}/actions/*/action.lua`, { cwd: `${FOLDER}/${GROUP}` })
    .toSorted()
    .map((file) => ({ name: basename(dirname(file)), 'action.lua': prelude + scriptOf(file) }));
  return stringify(
    { 'discovery.lua': scriptOf(`${kind}/actions/discovery.lua`), definitions },
    { lineWidth: 0 },
  );
}

function scriptOf(file: string): string {
  return readFileSync(`${FOLDER}/${GROUP}/${file}`, 'utf8');
}

if (import.meta.main) {
  writeFileSync(README, readme());
  writeFileSync(ARGO_CD_FILE, argoCdConfigMap());
}
