import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf, withoutHash } from '../../crds/source.ts';
import { isReplacing, replacesPods } from '../../lib/inject/claim.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { warnOfDeadline } from '../../lib/kube/replica-sets.ts';
import { selects } from '../../lib/kube/selector.ts';
import { windowOf } from '../../lib/policy/planned-policy.ts';
import { provesEdits } from '../cluster/proof.ts';
import { type Outcome, describeError } from '../terminal/outcome.ts';
import { type ManifestFile, parseObjects, type LocatedObject, parsePolicy, type PodTemplateRef, findPodTemplate } from './files.ts';

/**
 * Finds invalid policies, and valid policies with likely mistakes. Exit codes: 1 a mistake; 2 a file is wrong or has no policy; 3 nothing
 * checks the apps after an edit.
 */
export function lintFiles(files: readonly ManifestFile[]): Outcome {
  const problems: string[] = [];
  const objects = files.flatMap((file) => parseFile(file, problems));
  const policies = objects.flatMap(({ location, value }) => {
    const parsed = parsePolicy(value);
    return parsed === null ? [] : [{ location, ...parsed }];
  });
  const templates = objects.flatMap(({ location, value }) => {
    const template = findPodTemplate(value);
    return template === null || typeof template === 'string' ? [] : [{ location, template }];
  });
  const mistakes = [
    ...problems,
    ...policies.flatMap((it) => it.problems.map((message) => `${it.location}: ${message}`)),
    ...findMistakes({
      policies: policies.flatMap(({ location, policy }) => (policy ? [{ location, policy }] : [])),
      templates,
      sources: objects.filter(({ value }) => ['ConfigMap', 'Secret'].includes(kindOf(value))),
    }),
  ];
  if (problems.length > 0) return { exitCode: 2, stdout: '', stderr: problems };
  if (policies.length === 0) return { exitCode: 2, stdout: '', stderr: ['there is no ReloadPolicy in the files'] };
  if (mistakes.length > 0) return { exitCode: 1, stdout: '', stderr: mistakes };
  const warnings = policies.flatMap(({ location, policy }) =>
    policy === null
      ? []
      : [...findWarnings(policy, templates), ...findShortDeadlines(policy, templates)].map(
          (it) => `${location}: ReloadPolicy ${policy.metadata.name}: ${it}\n`,
        ),
  );
  const summary = `${policies.length === 1 ? '1 policy' : `${policies.length} policies`}: nothing to mend\n`;
  return { exitCode: warnings.length > 0 ? 3 : 0, stdout: summary + warnings.join(''), stderr: [] };
}

type Probed = { readonly readinessProbe?: { readonly httpGet?: { readonly path?: string } } };

/** A reloaded app needs `handle.verify`. A replaced pod always runs the edit, so it needs a gate that sees more than its probe. */
function findWarnings(policy: ReloadPolicy, templates: readonly LocatedTemplate[]): readonly string[] {
  const { errors, http = [] } = policy.spec.gates;
  const probedPaths = selectedBy(policy, templates).flatMap(({ template }) =>
    template.pod.spec.containers.map((it) => (it as Probed).readinessProbe?.httpGet?.path),
  );
  const repeatedProbes = http
    .filter(({ path, expect }) => expect === undefined && probedPaths.includes(path))
    .map(({ name, path }) => `gate ${name} asks ${path}, as the readiness probe does: ask a path that uses the config, or remove the gate`);
  if (provesEdits(policy.spec)) return repeatedProbes;
  if (!isReplacing(policy)) return ['apps are told, and prove nothing: set handle.verify'];
  return (errors?.mode ?? 'Enforce') === 'Enforce'
    ? []
    : ['without a gate, an edit that leaves the probes green reaches all pods: set gates.errors.mode to Enforce, or add another gate'];
}

function findShortDeadlines(policy: ReloadPolicy, templates: readonly LocatedTemplate[]): readonly string[] {
  return selectedBy(policy, templates).flatMap(({ template: { label, deadlineSeconds = 600 } }) =>
    label.startsWith('Deployment ') ? warnOfDeadline(policy.spec, label, deadlineSeconds) : [],
  );
}

function selectedBy(policy: ReloadPolicy, templates: readonly LocatedTemplate[]): readonly LocatedTemplate[] {
  return templates.filter(({ template }) => sameNamespace(policy, template.namespace) && selectsTemplate(policy, template));
}

function parseFile(file: ManifestFile, problems: string[]): readonly LocatedObject[] {
  try {
    return parseObjects([file]);
  } catch (error) {
    problems.push(describeError(error));
    return [];
  }
}

function kindOf(value: unknown): string {
  const { kind } = (value ?? {}) as { kind?: unknown };
  return typeof kind === 'string' ? kind : '';
}

type LocatedPolicy = { readonly location: string; readonly policy: ReloadPolicy };
type LocatedTemplate = { readonly location: string; readonly template: PodTemplateRef };
type Files = {
  readonly policies: readonly LocatedPolicy[];
  readonly templates: readonly LocatedTemplate[];
  readonly sources: readonly LocatedObject[];
};

/** These values are placeholders: lint ignores the injected pod. */
const PLACEHOLDER_OPTIONS = { image: 'sidecar', operator: 'fleet-reload:8443' };

/** Finds mistakes that the API server would accept. An object that is in no file is no mistake: it may be in the cluster. */
function findMistakes(files: Files): readonly string[] {
  return [
    ...files.policies.flatMap((it) => [...windowMistakes(it), ...selectorMistakes(it, files), ...sourceMistakes(it, files)]),
    ...files.templates.flatMap((it) => templateMistakes(it, files)),
  ];
}

/** The API server cannot validate a cron expression or a time zone. */
function windowMistakes({ location, policy }: LocatedPolicy): readonly string[] {
  const windows = windowOf(policy.spec.windows, 0);
  return windows.kind === 'mistake' ? [`${location}: ReloadPolicy ${policy.metadata.name}: ${windows.message}`] : [];
}

function selectorMistakes({ location, policy }: LocatedPolicy, { templates }: Files): readonly string[] {
  const templatesInNamespace = templates.filter(({ template }) => sameNamespace(policy, template.namespace));
  if (templatesInNamespace.length === 0 || templatesInNamespace.some(({ template }) => selectsTemplate(policy, template))) return [];
  const mistake = policy.spec.targets.selector
    ? 'spec.targets.selector selects none of the pods in the files: give it labels of a pod template'
    : `spec.targets.workload is none of the workloads in the files: they have ${templatesInNamespace.map(({ template }) => template.label).join(', ')}`;
  return [`${location}: ReloadPolicy ${policy.metadata.name}: ${mistake}`];
}

function sourceMistakes({ location, policy }: LocatedPolicy, { sources }: Files): readonly string[] {
  return sourcesOf(policy.spec.sources).flatMap(({ kind, name, keys }) => {
    const source = sources
      .map(({ value }) => value as Source)
      .find((it) => it.kind === kind && withoutHash(it.metadata?.name ?? '') === name && sameNamespace(policy, it.metadata?.namespace));
    if (source === undefined) return [];
    const existingKeys = new Set([source.data, source.stringData, source.binaryData].flatMap((data) => Object.keys(data ?? {})));
    const missing = (keys ?? []).filter((key) => !existingKeys.has(key));
    const label = `${location}: ReloadPolicy ${policy.metadata.name}: ${kind} ${name}`;
    return [
      ...missing.map((key) => `${label} has no key ${key}: it has ${[...existingKeys].join(', ') || 'none'}`),
      ...(source.immutable === true && source.metadata?.name === name
        ? [`${label} is immutable: no edit of it can ever be rolled out`]
        : []),
    ];
  });
}

type Source = {
  readonly kind: string;
  readonly metadata?: { readonly name?: string; readonly namespace?: string };
  readonly data?: object;
  readonly stringData?: object;
  readonly binaryData?: object;
  readonly immutable?: boolean;
};

function templateMistakes({ location, template }: LocatedTemplate, { policies }: Files): readonly string[] {
  const selectingPolicies = policies
    .map(({ policy }) => policy)
    .filter((policy) => sameNamespace(policy, template.namespace) && selectsTemplate(policy, template));
  if (selectingPolicies.length === 0) return [];
  const replacing = selectingPolicies.filter(replacesPods).map(({ metadata }) => metadata.name);
  const refused = injectEach(template.pod, selectingPolicies, PLACEHOLDER_OPTIONS, template.label).flatMap((it) =>
    it.kind === 'refused' ? [`${location}: ${template.label} is refused by policy ${it.policy}: ${it.message}`] : [],
  );
  return replacing.length > 1
    ? [`${location}: ${template.label} is restarted by ${replacing.join(' and ')}: only the oldest of them does it`, ...refused]
    : refused;
}

function selectsTemplate({ spec }: ReloadPolicy, { pod, label }: PodTemplateRef): boolean {
  return selects(spec.targets, { labels: pod.metadata?.labels ?? {}, owner: label });
}

/** An object without a namespace matches every namespace. */
function sameNamespace({ metadata }: ReloadPolicy, namespace: string | undefined): boolean {
  return metadata.namespace === '' || namespace === undefined || metadata.namespace === namespace;
}
