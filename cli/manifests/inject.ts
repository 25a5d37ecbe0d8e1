/** `kubectl reload inject` adds the sidecar to the pods in manifests, as the admission webhook would. This is for users who want it in Git. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { injectEach, type InjectOptions } from '../../lib/inject/inject.ts';
import { type Outcome, misused, refused } from '../terminal/outcome.ts';
import {
  type ManifestFile,
  parsePolicy,
  findPodTemplate,
  isList,
  parseOrReport,
  sameNamespace,
  unpackList,
} from './files.ts';
import { editDocument } from './yaml-documents.ts';
import { Problem } from '../../lib/text/problem.ts';

/** A message about one object, with the exit code that it causes. */
type Note = { readonly exitCode: Outcome['exitCode']; readonly message: string };
type InjectedObject = { readonly value: unknown; readonly notes: readonly Note[] };

/** Prints `files` with the sidecars. Policies come from `files` and `policyFiles`. If a pod is refused or a file is wrong, stdout is empty. */
export function injectInto(
  files: readonly ManifestFile[],
  policyFiles: readonly ManifestFile[],
  options: InjectOptions,
): Outcome {
  const problems: string[] = [];
  const documentsByFile = files.map((file) => parseOrReport(file, problems));
  const objects = [
    ...documentsByFile.flat(),
    ...policyFiles.flatMap((file) => parseOrReport(file, problems)),
  ].flatMap(unpackList);
  const policies: ReloadPolicy[] = [];
  for (const { location, value } of objects) {
    const { policy = null, problems: policyProblems = [] } = parsePolicy(value) ?? {};
    problems.push(...policyProblems.map((it) => `${location}: ${it}`));
    // The same policy may be in several files.
    if (policy !== null && !policies.some((it) => isSamePolicy(it, policy))) policies.push(policy);
  }
  if (problems.length > 0) return misused(problems);
  if (policies.length === 0)
    return misused('there is no ReloadPolicy in the files: name a file that has it with --policy');

  const injectedFiles = documentsByFile.map((documents) =>
    documents.map((it) => ({ ...it, injected: injectObject(it.value, policies, options) })),
  );
  const notes = injectedFiles
    .flat()
    .flatMap(({ location, injected }) => injected.notes.map((note) => ({ ...note, location })));
  // The highest exit code wins, and only its messages are printed.
  const exitCode = Math.max(0, ...notes.map((note) => note.exitCode)) as Outcome['exitCode'];
  const stderr = notes
    .filter((note) => note.exitCode === exitCode)
    .map(({ location, message }) => `${location}: ${message}`);
  if (exitCode > 0) return refused(stderr, exitCode);
  const texts = injectedFiles.map((documents) =>
    documents.map((it) => editDocument(it, it.injected.value)).join(''),
  );
  return { exitCode, stdout: joinDocuments(texts), stderr };
}

function isSamePolicy({ metadata: a }: ReloadPolicy, { metadata: b }: ReloadPolicy): boolean {
  return a.name === b.name && a.namespace === b.namespace;
}

function injectObject(
  object: unknown,
  policies: readonly ReloadPolicy[],
  options: InjectOptions,
): InjectedObject {
  if (isList(object)) {
    const items = object.items.map((item) => injectObject(item, policies, options));
    return {
      value: { ...object, items: items.map(({ value }) => value) },
      notes: items.flatMap(({ notes }) => notes),
    };
  }
  const template = findPodTemplate(object);
  if (template === null) return { value: object, notes: [] };
  if (template instanceof Problem)
    return { value: object, notes: [{ exitCode: 2, message: template.message }] };
  const { owner, namespace } = template;
  const policiesInNamespace = policies.filter((policy) => sameNamespace(policy, namespace));
  const injections = injectEach(template.pod, policiesInNamespace, options, owner);
  // Each injection builds on the one before, so the last one has all sidecars.
  const injected = injections.findLast(({ kind }) => kind === 'injected');
  const notes = injections.flatMap((it): readonly Note[] => {
    if (it.kind === 'refused')
      return [
        { exitCode: 1, message: `${owner.key} is refused by policy ${it.policy}: ${it.message}` },
      ];
    return it.kind === 'none'
      ? [{ exitCode: 0, message: `${owner.key} stays as it is: ${it.message}` }]
      : [];
  });
  return { value: injected?.kind === 'injected' ? template.withPod(injected.pod) : object, notes };
}

/** Joins the texts to one YAML stream. */
function joinDocuments(texts: readonly string[]): string {
  return texts.reduce((joined, text) => {
    if (joined === '') return text;
    const ended = joined.endsWith('\n') ? joined : `${joined}\n`;
    return /^---(\s|$)/.test(text) ? ended + text : `${ended}---\n${text}`;
  }, '');
}
