import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { injectEach, type InjectOptions } from '../../lib/inject/inject.ts';
import { type Outcome, describeError } from '../terminal/outcome.ts';
import { type ManifestFile, parsePolicy, findPodTemplate } from './files.ts';
import { editDocument, type Manifest, parseManifests } from './yaml-documents.ts';

type ParsedFile = ManifestFile & { readonly manifests: readonly Manifest[] };

/** A message about one object, with the exit code that it causes. */
type Note = { readonly exitCode: Outcome['exitCode']; readonly message: string } | null;
type InjectedObject = { readonly value: unknown; readonly notes: readonly Note[] };

/**
 * Applies the webhook's change to manifests, for users who want it in Git. Policies come from `files` and `policyFiles`. If a pod is
 * refused or a file is wrong, stdout is empty.
 */
export function injectInto(files: readonly ManifestFile[], policyFiles: readonly ManifestFile[], options: InjectOptions): Outcome {
  const problems: string[] = [];
  const parsedFiles = files.map((file) => parseFile(file, problems));
  const allPolicies = policiesIn([...parsedFiles, ...policyFiles.map((file) => parseFile(file, problems))], problems);
  // The same policy may be in several files.
  const policies = allPolicies.filter((policy, i) => i === allPolicies.findIndex((it) => isSamePolicy(it, policy)));
  if (problems.length === 0 && policies.length === 0)
    problems.push('there is no ReloadPolicy in the files: name a file that has it with --policy');
  if (problems.length > 0) return { exitCode: 2, stdout: '', stderr: problems };

  const injectedFiles = parsedFiles.map((file) => ({
    ...file,
    changes: file.manifests.map(({ value }) => injectObject(value, policies, options)),
  }));
  const notes = injectedFiles.flatMap(({ name, changes }) =>
    changes.flatMap((change, i) =>
      change.notes.flatMap((note) => (note ? { ...note, message: `${formatLocation(name, i)}: ${note.message}` } : [])),
    ),
  );
  // The highest exit code wins, and only its messages are printed.
  const exitCode = Math.max(0, ...notes.map((note) => note.exitCode)) as Outcome['exitCode'];
  const stderr = notes.filter((note) => note.exitCode === exitCode).map(({ message }) => message);
  if (exitCode > 0) return { exitCode, stdout: '', stderr };
  const texts = injectedFiles.map(({ manifests, changes }) =>
    manifests.map((manifest, i) => editDocument(manifest, changes[i]?.value)).join(''),
  );
  return { exitCode, stdout: joinDocuments(texts), stderr };
}

function isSamePolicy({ metadata: a }: ReloadPolicy, { metadata: b }: ReloadPolicy): boolean {
  return a.name === b.name && a.namespace === b.namespace;
}

function parseFile(file: ManifestFile, problems: string[]): ParsedFile {
  try {
    return { ...file, manifests: parseManifests(file.text) };
  } catch (error) {
    problems.push(`${file.name}: ${describeError(error)}`);
    return { ...file, manifests: [] };
  }
}

function policiesIn(files: readonly ParsedFile[], problems: string[]): readonly ReloadPolicy[] {
  return files.flatMap(({ name, manifests }) =>
    manifests.flatMap(({ value }, i) =>
      objectsIn(value).flatMap((object) => {
        const parsed = parsePolicy(object);
        problems.push(...(parsed?.problems ?? []).map((it) => `${formatLocation(name, i)}: ${it}`));
        return parsed?.policy ?? [];
      }),
    ),
  );
}

function injectObject(object: unknown, policies: readonly ReloadPolicy[], options: InjectOptions): InjectedObject {
  if (isList(object)) {
    const items = object.items.map((item) => injectObject(item, policies, options));
    return { value: { ...object, items: items.map(({ value }) => value) }, notes: items.flatMap(({ notes }) => notes) };
  }
  const template = findPodTemplate(object);
  if (template === null) return { value: object, notes: [] };
  if (typeof template === 'string') return { value: object, notes: [{ exitCode: 2, message: template }] };
  const { label, namespace } = template;
  const injections = injectEach(
    template.pod,
    policies.filter(({ metadata }) => metadata.namespace === '' || namespace === undefined || metadata.namespace === namespace),
    options,
    label,
  );
  // Each injection builds on the one before, so the last one has all sidecars.
  const injected = injections.findLast(({ kind }) => kind === 'injected');
  return {
    value: injected?.kind === 'injected' ? template.with(injected.pod) : object,
    notes: injections.flatMap((it) => {
      switch (it.kind) {
        case 'injected':
          return [];
        case 'refused':
          return { exitCode: 1, message: `${label} is refused by policy ${it.policy}: ${it.message}` };
        case 'none':
          return { exitCode: 0, message: `${label} stays as it is: ${it.message}` };
      }
    }),
  };
}

/** `kubectl get -o yaml` wraps several objects in a `List`. */
function isList(object: unknown): object is { readonly kind: string; readonly items: readonly unknown[] } {
  const { kind, items } = (object ?? {}) as { kind?: unknown; items?: unknown };
  return kind === 'List' && Array.isArray(items);
}

function objectsIn(object: unknown): readonly unknown[] {
  return isList(object) ? object.items : [object];
}

function formatLocation(name: string, index: number): string {
  return `${name}, document ${index + 1}`;
}

/** Joins the texts to one YAML stream. */
function joinDocuments(texts: readonly string[]): string {
  return texts.reduce((joined, text) => {
    if (joined === '') return text;
    const ended = joined.endsWith('\n') ? joined : `${joined}\n`;
    return /^---(\s|$)/.test(text) ? ended + text : `${ended}---\n${text}`;
  }, '');
}
