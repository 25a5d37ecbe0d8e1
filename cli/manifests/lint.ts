/**
 * `kubectl reload lint` checks the ReloadPolicies in files, alone and against the workloads and
 * sources in the same files. It checks classes and requests alone. An object that is in no file is
 * not a mistake: it may be in the cluster.
 */

import { gatesIn } from '../../crds/gates/gates.ts';
import { signalTarget } from '../../crds/handles/handle.ts';
import { type ReloadClassSpec, type ReloadPolicy } from '../../crds/reload-policy.ts';
import { readDeliveries } from '../../lib/delivery/policy-deliveries.ts';
import { alwaysReplacesPods, mayReplacePods, takesNoPods } from '../../lib/inject/claim.ts';
import { RUN_AS_USER } from '../../lib/inject/identity.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { sayDeliveryReason } from '../../lib/model/delivery.ts';
import { adviseConfirmation, canConfirm } from '../../lib/policy/confirmation.ts';
import { windowOf } from '../../lib/policy/planned-policy.ts';
import { indexPolicies } from '../../lib/policy/protection.ts';
import { type SchemaEntry } from '../../lib/preflight/schema-faults.ts';
import { lacksReadinessProbe } from '../../lib/workloads/pod-config.ts';
import { allContainers } from '../../lib/workloads/pod-spec.ts';
import { warnOfDeadline } from '../../lib/workloads/replica-sets.ts';
import { findUnlistedSources } from '../cluster/objects.ts';
import { type NamedWorkload, withReferredTemplate } from '../cluster/workloads.ts';
import { describeError, done, misused, type Outcome, refused } from '../terminal/outcome.ts';
import { warnOfChecksums } from './checksum-restarts.ts';
import {
  DRY_RUN_INJECTION,
  findPodTemplate,
  hasMetadata,
  type LocatedObject,
  type ManifestFile,
  type PodTemplateRef,
  parseObjects,
  parsePolicy,
  parseWithWorkloads,
  sameNamespace,
} from './files.ts';
import { findSchemaDoubts, findSchemaMistakes } from './lint-schemas.ts';
import {
  indexSources,
  type Source,
  schemaSourceMistakes,
  schemaWarnings,
  sourceMistakes,
} from './lint-sources.ts';
import { valueAt } from './object-faults.ts';
import { type OtherObject, parseOtherKind } from './other-kinds.ts';
import { pickWorkloads, previewWritten, readWrittenPolicies } from './preview-written.ts';
import { warnOfProcessOne } from './process-one.ts';
import { type AnyObject, indexSurroundings } from './surroundings.ts';

/**
 * Finds invalid policies, and valid policies with likely mistakes. Exit codes: 1 a mistake; 2 a
 * file is wrong or has no policy; 3 a warning.
 */
export function lintFiles(files: readonly ManifestFile[]): Outcome {
  const problems: string[] = [];
  const fileWarnings: string[] = [];
  const objects = files.flatMap((file) => parseOrReport(file, problems, fileWarnings));
  // A repeated key may be the cause of any other finding.
  if (problems.length > 0) return misused([...problems, ...fileWarnings]);
  const parsedPolicies = objects.flatMap(({ location, value }) => {
    const parsed = parsePolicy(value);
    return parsed === null ? [] : [{ location, ...parsed }];
  });
  const others = objects.flatMap(parseOtherKind);
  if (parsedPolicies.length + others.length === 0)
    return misused(['there is no ReloadPolicy in the files', ...fileWarnings]);
  const policies = parsedPolicies.flatMap(({ location, policy }) =>
    policy ? [{ ...policy, location }] : [],
  );
  const classes = others.flatMap(({ kind, spec, ...it }) =>
    kind === 'ReloadClass' && spec ? [{ ...it, spec: spec as ReloadClassSpec }] : [],
  );
  const templates = findTemplates(objects);
  const sources = indexSources(objects.map(({ value }) => value as Source));
  const { policiesOf, templatesOf } = matchTemplates(policies, templates);
  const checkEachPolicy = (check: (policy: (typeof policies)[number]) => readonly string[]) =>
    policies.flatMap((policy) =>
      check(policy).map(
        (message) => `${policy.location}: ReloadPolicy ${policy.metadata.name}: ${message}`,
      ),
    );
  const checkEachClass = (check: (it: (typeof classes)[number]) => readonly string[]) =>
    classes.flatMap((it) => check(it).map((message) => `${it.label}: ${message}`));

  const checkEachTemplate = (check: TemplateCheck) =>
    templates.flatMap((it) => check(it, policiesOf(it)).map((text) => `${it.location}: ${text}`));
  const mistakes = [
    ...parsedPolicies.flatMap((it) => it.problems.map((message) => `${it.location}: ${message}`)),
    ...others.flatMap((it) => it.problems.map((message) => `${it.label}: ${message}`)),
    // The API server would accept the following mistakes.
    ...checkEachClass((it) => [...windowMistakes(it), ...checkEachSchema(it, findSchemaMistakes)]),
    ...checkEachPolicy((policy) => [
      ...windowMistakes(policy),
      ...checkEachSchema(policy, (entry) => [
        ...findSchemaMistakes(entry),
        ...schemaSourceMistakes(policy, entry, sources),
      ]),
      ...(templatesOf(policy).length > 0 ? [] : selectorMistakes(policy, templates)),
      ...sourceMistakes(policy, sources),
    ]),
    ...checkEachTemplate(templateMistakes),
  ];
  if (mistakes.length > 0) return refused([...mistakes, ...fileWarnings]);
  const writtenSchemaAt = indexWrittenSchemas(files);
  const classWarnings = checkEachClass((it) =>
    checkEachSchema(it, (entry, i) =>
      findSchemaDoubts(entry, writtenSchemaAt(it.location, i), false),
    ),
  );
  const policyWarnings = checkEachPolicy((policy) => {
    const selected = templatesOf(policy);
    return [
      ...findWeakChecks(policy, selected),
      ...checkEachSchema(policy, (entry, i) =>
        schemaWarnings(policy, entry, writtenSchemaAt(policy.location, i), sources),
      ),
      ...findMissingProbes(selected),
      ...findShortDeadlines(policy, selected),
      ...selected.flatMap(({ owner, pod }) =>
        warnOfProcessOne(policy, pod).map((warning) => `${owner.key}: ${warning}`),
      ),
    ];
  });
  const previews = previewPolicies(objects);
  const warnings = [
    ...fileWarnings,
    ...policyWarnings,
    ...classWarnings,
    ...findLiveSources(previews),
    ...checkEachTemplate(findLeftOutConfig),
  ];
  const notes = checkEachTemplate((template, selecting) => [
    ...noteRootSidecar(template, selecting),
    ...noteChecksums(template, selecting, previews),
  ]);
  const summary = `${countObjects(policies.length, others)}: ${countWarnings(warnings)}`;
  return {
    ...done([summary, ...warnings, ...notes, ...noteUnchecked(objects)].join('\n')),
    exitCode: warnings.length > 0 ? 3 : 0,
  };
}

/** Checks a pod template against the policies that select it. */
type TemplateCheck = (it: PodTemplateRef, selecting: readonly ReloadPolicy[]) => readonly string[];

/** Adds the error of an invalid file to `problems`, so that all such files are reported. */
function parseOrReport(
  file: ManifestFile,
  problems: string[],
  warnings: string[],
): readonly LocatedObject[] {
  try {
    return parseWithWorkloads([file], { warn: (warning) => warnings.push(warning) });
  } catch (error) {
    problems.push(describeError(error));
    return [];
  }
}

/** Such as `2 policies, 1 ReloadClass`. */
function countObjects(policies: number, others: readonly OtherObject[]): string {
  const counts = [...Map.groupBy(others, ({ kind }) => kind)].map(([kind, { length }]) => {
    const plural = kind.endsWith('s') ? `${kind}es` : `${kind}s`;
    return `${length} ${length === 1 ? kind : plural}`;
  });
  return [policies === 1 ? '1 policy' : `${policies} policies`, ...counts].join(', ');
}

/** Only external/ knows the spec of an ExternalConfig. */
function noteUnchecked(objects: readonly LocatedObject[]): readonly string[] {
  return objects.some(({ value }) => valueAt(value, ['kind']) === 'ExternalConfig')
    ? ['ExternalConfigs are not checked: use kubectl apply --dry-run=server']
    : [];
}

/** This is no warning: only the image knows its user, and for a root image all is well. */
function noteRootSidecar(
  { pod, owner }: PodTemplateRef,
  selectingPolicies: readonly ReloadPolicy[],
): readonly string[] {
  const signalling = selectingPolicies.filter(({ spec }) => signalTarget(spec.handle) !== null);
  if (signalling.length === 0 || pod.metadata?.annotations?.[RUN_AS_USER] !== undefined) return [];
  const namesRoot = (it: PodTemplateRef['pod']) =>
    [it.spec, ...allContainers(it)].some(({ securityContext }) => securityContext?.runAsUser === 0);
  const addsRoot = injectEach(pod, signalling, DRY_RUN_INJECTION, owner).some(
    (it) => it.kind === 'injected' && namesRoot(it.pod),
  );
  if (!addsRoot || namesRoot(pod)) return [];
  return [
    `${owner.key} names no user, so its sidecar would run as root. If the image has another user, set runAsUser in the pod's securityContext`,
  ];
}

/** This is no warning: such an edit still arrives in waves, and the restart may be intended. */
function noteChecksums(
  { pod, owner }: PodTemplateRef,
  selectingPolicies: readonly ReloadPolicy[],
  previews: Previews,
): readonly string[] {
  const deliveries = selectingPolicies.flatMap((policy) => {
    const { name, namespace } = policy.metadata;
    const { preview } =
      previews.find(
        (it) => it.policy.metadata.name === name && it.policy.metadata.namespace === namespace,
      ) ?? {};
    return preview?.sources ?? readDeliveries(policy);
  });
  const notes = new Set(deliveries.flatMap((it) => warnOfChecksums(pod, it)));
  return [...notes].map((note) => `${owner.key}: ${note}`);
}

function findTemplates(objects: readonly LocatedObject[]) {
  const others = objects.map(({ value }) => value).filter(hasMetadata) as NamedWorkload[];
  return objects.flatMap(({ location, value }) => {
    const object = hasMetadata(value)
      ? withReferredTemplate(value as NamedWorkload, others)
      : value;
    const template = findPodTemplate(object);
    return template === null ? [] : [{ ...template, location }];
  });
}

function countWarnings({ length }: readonly string[]): string {
  if (length === 0) return 'no problems found';
  return length === 1 ? '1 warning' : `${length} warnings`;
}

type Probed = { readonly readinessProbe?: { readonly httpGet?: { readonly path?: string } } };

/**
 * Warns if a bad edit could go unnoticed. An app that reloads may ignore the new files, so it needs
 * `handle.verify` or a check. A replaced pod always runs the edit, but still needs a gate that
 * checks more than its readiness probe does.
 */
function findWeakChecks(
  policy: ReloadPolicy,
  templates: readonly PodTemplateRef[],
): readonly string[] {
  const { errors, http = [] } = policy.spec.gates;
  const probedPaths = templates.flatMap(({ pod }) =>
    pod.spec.containers.map((it) => (it as Probed).readinessProbe?.httpGet?.path),
  );
  const repeatedProbes = http
    .filter(({ path, expect }) => expect === undefined && probedPaths.includes(path))
    .map(
      ({ name, path }) =>
        `gate ${name} asks ${path}, as the readiness probe does: ask a path that uses the config, or remove the gate`,
    );
  if (!canConfirm(policy))
    return [
      `nothing confirms that the apps have reloaded: ${adviseConfirmation(policy)}`,
      ...repeatedProbes,
    ];
  const hasGate =
    (errors?.mode ?? 'Enforce') === 'Enforce' ||
    gatesIn(policy.spec.gates, (_kind, _entry, name) => name).some((name) => name !== 'errors');
  if (hasGate || !alwaysReplacesPods(policy)) return repeatedProbes;
  return [
    'without a gate, an edit that leaves the probes green reaches all pods: set gates.errors.mode to Enforce, or add another gate',
  ];
}

type Previews = ReturnType<typeof previewPolicies>;

/** `preview` has the deliveries of a policy whose workloads are in the files. */
function previewPolicies(located: readonly LocatedObject[]) {
  const objects = located.map(({ value }) => value).filter(hasMetadata) as AnyObject[];
  const surroundingsIn = indexSurroundings(objects);
  const written = located.flatMap(({ location, value }) =>
    readWrittenPolicies([value], surroundingsIn().classOf).map((it) => ({ ...it, location })),
  );
  const previews = previewWritten(written, pickWorkloads(objects), surroundingsIn);
  return written.map((it) => ({ ...it, preview: previews.get(it.policy) }));
}

/**
 * Warns of a source that the operator would leave to Kubernetes, although nobody asked for that. A
 * certificate or a credential counts only if the policy lists it.
 */
function findLiveSources(written: Previews): readonly string[] {
  return written.flatMap(({ policy, location, preview }) => {
    const { sources = [], mistake = null } = preview ?? {};
    const expected =
      policy.spec.sources.length > 0 ? ['Annotated'] : ['Annotated', 'Certificate', 'NotConfig'];
    const warnings = sources.flatMap(({ source, delivery, reason }) =>
      delivery === 'Live' && reason !== null && !expected.includes(reason)
        ? `nothing stops a bad edit of ${source}, because ${sayDeliveryReason(reason)}: set spec.handle`
        : [],
    );
    return [...(mistake === null ? [] : [mistake]), ...warnings].map(
      (message) => `${location}: ReloadPolicy ${policy.metadata.name}: ${message}`,
    );
  });
}

/** Several policies may share the config of one pod. */
function findLeftOutConfig(
  { pod, owner }: PodTemplateRef,
  selectingPolicies: readonly ReloadPolicy[],
): readonly string[] {
  const enforcing = selectingPolicies.filter((it) => !takesNoPods(it));
  return findUnlistedSources(pod, enforcing).map((warning) => `${owner.key}: ${warning}`);
}

function findMissingProbes(templates: readonly PodTemplateRef[]): readonly string[] {
  return templates
    .filter(({ pod }) => lacksReadinessProbe(pod.spec))
    .map(
      ({ owner }) =>
        `${owner.key} has no readiness probe: add one, because a pod stays Ready if an edit stops the app from serving`,
    );
}

/** Kubernetes' default for a Deployment's `progressDeadlineSeconds`. */
const DEFAULT_DEADLINE_SECONDS = 600;

function findShortDeadlines(
  { spec }: ReloadPolicy,
  templates: readonly PodTemplateRef[],
): readonly string[] {
  const deployments = templates.filter(({ owner }) => owner.kind === 'Deployment');
  return deployments.flatMap(({ owner, deadlineSeconds = DEFAULT_DEADLINE_SECONDS }) =>
    warnOfDeadline(spec, owner.key, deadlineSeconds),
  );
}

type PolicyOrClass = { readonly spec: Pick<ReloadClassSpec, 'windows' | 'preflight'> };

/** The API server cannot validate a cron expression or a time zone. */
function windowMistakes({ spec }: PolicyOrClass): readonly string[] {
  const windows = windowOf(spec.windows, 0);
  return 'mistake' in windows ? [windows.mistake] : [];
}

function checkEachSchema(
  { spec }: PolicyOrClass,
  check: (entry: SchemaEntry, index: number) => readonly string[],
): readonly string[] {
  return spec.preflight.jsonSchema.flatMap((entry, i) =>
    check(entry, i).map((message) => `spec.preflight.jsonSchema[${i}]: ${message}`),
  );
}

/** Finds a schema as its author wrote it. The files are parsed again only if there is a schema. */
function indexWrittenSchemas(files: readonly ManifestFile[]) {
  let objects: ReadonlyMap<string, unknown> | undefined;
  return (location: string, index: number): unknown => {
    objects ??= new Map(
      parseObjects(files, { keepsWords: true }).map((it) => [it.location, it.value]),
    );
    return valueAt(objects.get(location), ['spec', 'preflight', 'jsonSchema', index, 'schema']);
  };
}

/** For a policy that selects no template. */
function selectorMistakes(
  policy: ReloadPolicy,
  templates: readonly PodTemplateRef[],
): readonly string[] {
  const inNamespace = templates.filter(({ namespace }) => sameNamespace(policy, namespace));
  if (inNamespace.length === 0) return [];
  if (policy.spec.targets.selector)
    return [
      'spec.targets.selector selects none of the pods in the files: give it labels of a pod template',
    ];
  return [
    `spec.targets.workload matches none of the workloads in the files: they have ${inNamespace.map(({ owner }) => owner.key).join(', ')}`,
  ];
}

function templateMistakes(
  { pod, owner }: PodTemplateRef,
  selectingPolicies: readonly ReloadPolicy[],
): readonly string[] {
  if (selectingPolicies.length === 0) return [];
  const replacing = selectingPolicies.filter(mayReplacePods).map(({ metadata }) => metadata.name);
  const refusals = injectEach(pod, selectingPolicies, DRY_RUN_INJECTION, owner).flatMap((it) =>
    it.kind === 'refused' ? `${owner.key} is refused by policy ${it.policy}: ${it.message}` : [],
  );
  const rivalry = `${owner.key} is restarted by ${replacing.join(' and ')}: only the oldest of them does it`;
  return replacing.length > 1 ? [rivalry, ...refusals] : refusals;
}

/** Finds which policy selects which pod template. */
function matchTemplates(policies: readonly ReloadPolicy[], templates: readonly PodTemplateRef[]) {
  const findPolicies = indexPolicies(policies);
  const policiesOf = ({ pod, owner, namespace }: PodTemplateRef) =>
    findPolicies({ labels: pod.metadata?.labels ?? {}, owner }).filter((policy) =>
      sameNamespace(policy, namespace),
    );
  const pairs = templates.flatMap((template) =>
    policiesOf(template).map((policy) => ({ policy, template })),
  );
  const byPolicy = Map.groupBy(pairs, ({ policy }) => policy);
  const templatesOf = (policy: ReloadPolicy) =>
    (byPolicy.get(policy) ?? []).map(({ template }) => template);
  return { policiesOf, templatesOf };
}
