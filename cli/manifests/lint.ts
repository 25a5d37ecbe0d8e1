import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isReplacing } from '../../lib/inject/claim.ts';
import { objectsIn, type Placed } from './documents.ts';
import type { File } from './inject.ts';
import { mistakesIn } from './mistakes.ts';
import type { Outcome } from '../terminal/outcome.ts';
import { policyIn } from './policies.ts';
import { provesEdits } from '../cluster/proof.ts';
import { sentenceOf } from '../terminal/sentence.ts';
import { templateOf } from './templates.ts';

/** What the API server would refuse, and what it would take and nobody wants. Exit code 1: there is something to mend. 3: an app could ignore its reload, and nobody would know. */
export function lint(files: readonly File[]): Outcome {
  const wrong: string[] = [];
  const objects = files.flatMap((file) => opened(file, wrong));
  const policies = objects.flatMap(({ place, value }) => {
    const written = policyIn(value);
    return written === null ? [] : [{ place, ...written }];
  });
  const found = [
    ...wrong,
    ...policies.flatMap((it) => it.wrong.map((says) => `${it.place}: ${says}`)),
    ...mistakesIn({
      policies: policies.flatMap(({ place, policy }) => (policy ? [{ place, policy }] : [])),
      templates: objects.flatMap(({ place, value }) => {
        const template = templateOf(value);
        return template === null || typeof template === 'string' ? [] : [{ place, template }];
      }),
      sources: objects.filter(({ value }) => ['ConfigMap', 'Secret'].includes(kindOf(value))),
    }),
  ];
  if (wrong.length > 0) return { exitCode: 2, stdout: '', said: wrong };
  if (policies.length === 0) return { exitCode: 2, stdout: '', said: ['there is no ReloadPolicy in the files'] };
  if (found.length > 0) return { exitCode: 1, stdout: '', said: found };
  const unproved = policies.flatMap(({ place, policy }) =>
    policy !== null && !provesEdits(policy.spec) ? [`${place}: ReloadPolicy ${policy.metadata.name}: ${adviceFor(policy)}\n`] : [],
  );
  const checked = `${policies.length === 1 ? '1 policy' : `${policies.length} policies`}: nothing to mend\n`;
  return { exitCode: unproved.length > 0 ? 3 : 0, stdout: checked + unproved.join(''), said: [] };
}

/** How an edit can be proved. A pod that is replaced needs no proof that it took the edit, but one that its app does well with it. */
function adviceFor(policy: ReloadPolicy): string {
  if (!isReplacing(policy)) return 'apps are told, and prove nothing: set handle.verify';
  return `without a gate, an edit that leaves the probes green reaches all pods. Add a gate to spec, with the app's own port and path:
  gates:
    http: [{ name: health, port: 8080, path: /healthz }]`;
}

function opened(file: File, wrong: string[]): readonly Placed[] {
  try {
    return objectsIn([file]);
  } catch (error) {
    wrong.push(sentenceOf(error));
    return [];
  }
}

function kindOf(value: unknown): string {
  const { kind } = (value ?? {}) as { kind?: unknown };
  return typeof kind === 'string' ? kind : '';
}
