/** Generates the CustomResourceDefinitions and their reference pages from the zod types in crds/. */

import { readFileSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { GATES } from '../../crds/gates/gates.ts';
import { HANDLES } from '../../crds/handles/handle.ts';
import { definition } from '../../crds/structural.ts';
import { externalConfigKind } from '../../crds/external-config.ts';
import { GROUP, type Kind } from '../../crds/kind.ts';
import { reference } from './api-reference.ts';
import { reloadKind } from '../../crds/reload.ts';
import { reloadClassKind, reloadPolicyKind } from '../../crds/reload-policy.ts';

export type Generated = { readonly path: URL; readonly text: string };

export const KINDS: readonly Kind[] = [reloadPolicyKind, reloadClassKind, reloadKind, externalConfigKind];

export function generated(): readonly Generated[] {
  return [...KINDS.flatMap(filesOf), guide()];
}

function filesOf(kind: Kind): readonly Generated[] {
  const name = `${GROUP}_${kind.plural}.yaml`;
  const text = `${MADE_BY}${stringify(definition(kind), { lineWidth: 0 })}`;
  return [
    { path: fromRoot(`crds/${name}`), text },
    { path: fromRoot(`charts/fleet-reload/definitions/${name}`), text },
    // A class has no fields of its own, so the page of the policy describes it.
    ...(kind.status ? [{ path: fromRoot(`docs/reference/${kind.singular}.md`), text: reference(kind, kind.status) }] : []),
  ];
}

/** docs/reloadpolicy.md is written by hand. Only its lists of handles and gates are generated. */
function guide(): Generated {
  const path = fromRoot('docs/reloadpolicy.md');
  const rows = Object.entries(HANDLES).map(
    ([name, { docs }]) => `| [\`${name}\`](reference/reloadpolicy.md#spec.handle.${name}) | ${docs.when} | ${docs.needs} |`,
  );
  const handles = ['| field | when | what the pod needs |', '|---|---|---|', ...rows];
  const gates = Object.entries(GATES).map(
    ([name, { docs }]) => `- [\`gates.${name}\`](reference/reloadpolicy.md#spec.gates.${name}): ${docs}`,
  );
  return { path, text: replaceSection(replaceSection(readFileSync(path, 'utf8'), 'handles', handles), 'gates', gates) };
}

/** Replaces the text between the comments `<!-- SECTION: … -->` and `<!-- end -->` with `lines`. */
function replaceSection(page: string, section: string, lines: readonly string[]): string {
  const [start = '', ...rest] = page.split(new RegExp(`(<!-- ${section}: .* -->\\n)`));
  const [comment = '', after = ''] = rest;
  return `${start}${comment}\n${lines.join('\n')}\n\n${after.slice(after.indexOf('<!-- end -->'))}`;
}

const MADE_BY = '# Made by hack/generate/crds.ts from the zod types in crds/: change those.\n';

function fromRoot(path: string): URL {
  return new URL(`../../${path}`, import.meta.url);
}

if (import.meta.main) for (const { path, text } of generated()) writeFileSync(path, text);
