/** Users copy the policies of the examples and the docs, so none may have the times of a test. */

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseAllDocuments, visit } from 'yaml';
import { millis } from '../crds/duration.ts';
import { blocksOf, heredocsIn } from './support/pages.ts';

/** The gate `errors` needs this bake for its first result. It is also the default of `bake`. */
const SAFE_BAKE = '30s';
/** The default. With a shorter timeout, a busy app can fail a good edit. */
const SAFE_TIMEOUT = '20s';

type Spec = {
  readonly waves?: readonly { readonly bake?: string }[];
  readonly handle?: { readonly timeout?: string; readonly restart?: { readonly timeout?: string } };
  readonly maxUnavailable?: number | string;
};

test('every policy in the examples and the docs is safe to copy', () => {
  const specs = readYamlTexts().flatMap(({ page, text }) =>
    findSpecs(text).map((spec) => ({ page, spec })),
  );
  const withWaves = specs.filter(({ spec }) => spec.waves).map(({ page }) => page);
  for (const page of ['README.md', 'docs/guides/reloadpolicy.md', 'examples/nginx/3-policy.yaml'])
    assert.ok(withWaves.includes(page), `the waves of ${page} are not found`);
  assert.deepEqual(
    specs.flatMap(({ page, spec }) => findRisks(spec).map((risk) => `${page}: ${risk}`)),
    [],
  );
});

function findRisks({ waves = [], handle, maxUnavailable = 1 }: Spec): readonly string[] {
  const bakesMs = waves.map(({ bake = SAFE_BAKE }) => millis(bake));

  const timeout = handle?.timeout ?? handle?.restart?.timeout ?? SAFE_TIMEOUT;
  const takesManyPods =
    typeof maxUnavailable === 'number' ? maxUnavailable > 1 : parseInt(maxUnavailable) > 25;
  return [
    bakesMs.some((ms) => ms < millis(SAFE_BAKE)) && `a bake is under ${SAFE_BAKE}`,
    millis(timeout) < millis(SAFE_TIMEOUT) && `the timeout is under ${SAFE_TIMEOUT}`,
    takesManyPods && 'maxUnavailable is over one pod or 25%',
  ].filter((risk) => risk !== false);
}

/** The manifests of the examples, and the YAML blocks, heredocs and patches of the pages. */
function readYamlTexts(): readonly { readonly page: string; readonly text: string }[] {
  const blocks = globSync(['README.md', '{docs,examples,charts}/**/*.md']).flatMap(blocksOf);
  return [
    ...globSync('examples/**/*.yaml').map((page) => ({ page, text: readFileSync(page, 'utf8') })),
    ...blocks.filter(({ language }) => language === 'yaml'),
    ...blocks.flatMap(heredocsIn),
    ...blocks.flatMap(({ page, text }) =>
      [...text.matchAll(/'(\{.*\})'/g)].map(({ 1: patch = '' }) => ({ page, text: patch })),
    ),
  ];
}

/** Searches at any depth, because a page may show only a part of a policy. */
function findSpecs(text: string): readonly Spec[] {
  const specs: Spec[] = [];
  for (const document of parseAllDocuments(text))
    visit(document, {
      Map(_, map) {
        if (map.has('waves') || map.has('handle')) specs.push(map.toJS(document) as Spec);
      },
    });
  return specs;
}
