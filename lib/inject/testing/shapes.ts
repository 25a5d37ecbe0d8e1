/**
 * Loads the test cases for sidecar injection ("shapes") from ../golden/. Each file has a comment on
 * its first line, then the input (`policy`, `pod`, and optionally `status`), then `---` and the
 * expected result.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import type { PodManifest } from '../../workloads/pod-spec.ts';
import type { Injection } from '../inject.ts';
import { inject } from './inject-all.ts';

export type Shape = {
  readonly name: string;
  /** The purpose of the case, from the file's first line. */
  readonly why: string;
  readonly policy: ReloadPolicy;
  readonly pod: PodManifest;
  /** The expected result of `inject`. */
  readonly answer: Injection;
};

export const OPTIONS = {
  image: 'localhost/fleet-reload-sidecar:dev',
  operator: 'fleet-reload.fleet-reload-system.svc:8443',
};

const FOLDER = new URL('../golden/', import.meta.url);
const DOCUMENT_SEPARATOR = '---\n';

/**
 * Returns all cases, sorted by file name. With UPDATE=1, the expected results are regenerated
 * first: review the diff before you commit it.
 */
export function shapes(): readonly Shape[] {
  return readdirSync(FOLDER)
    .toSorted()
    .map((file) => {
      if (process.env.UPDATE) updateGoldenFile(new URL(file, FOLDER));
      const [inputYaml = '', answer = ''] = readFileSync(new URL(file, FOLDER), 'utf8').split(
        DOCUMENT_SEPARATOR,
      );
      return {
        name: file.replace('.yaml', ''),
        why: inputYaml.slice('# '.length, inputYaml.indexOf('\n')),
        ...parseInput(inputYaml),
        answer: parse(answer),
      };
    });
}

function updateGoldenFile(file: URL): void {
  const [inputYaml = ''] = readFileSync(file, 'utf8').split(DOCUMENT_SEPARATOR);
  const { pod, policy } = parseInput(inputYaml);
  writeFileSync(
    file,
    `${inputYaml}${DOCUMENT_SEPARATOR}${stringify(inject(pod, [policy], OPTIONS), { lineWidth: 0 })}`,
  );
}

function parseInput(text: string): { readonly policy: ReloadPolicy; readonly pod: PodManifest } {
  const { policy, status, pod } = parse(text);
  return {
    policy: { ...aPolicy(policy), ...(status && { status: ReloadPolicyStatus.parse(status) }) },
    pod,
  };
}

/** Builds the policy shop/web. By default it selects pods with the label `app: web`. */
export function aPolicy(spec: object, metadata: object = {}): ReloadPolicy {
  return ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web', namespace: 'shop', uid: 'web', resourceVersion: '1', ...metadata },
    spec: { targets: { selector: { matchLabels: { app: 'web' } } }, ...spec },
  });
}
