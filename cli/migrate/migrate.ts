// `kubectl reload init --migrate` writes a ReloadPolicy for each workload that another reload tool
// acts on. The second half of this file reads the setups of these tools: Stakater Reloader,
// wave-k8s, and the Spring configuration watcher.

import { DURATION } from '../../crds/duration.ts';
import { API_VERSION } from '../../crds/kind.ts';
import { SOURCES_MAX, toSourceSpec } from '../../crds/source.ts';
import { type Metadata, pathOf } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { list } from '../../lib/process/process.ts';
import { type PodTemplate, referencesIn } from '../../lib/workloads/pod-spec.ts';
import { BUILT_IN_WORKLOADS, WORKLOADS } from '../../lib/workloads/workloads.ts';
import { type Cluster, listAll, withLeanMetadata } from '../cluster/cluster.ts';
import { printYaml } from '../manifests/yaml-documents.ts';
import { type Outcome, refused } from '../terminal/outcome.ts';

/** The fields of a workload, ConfigMap, Secret or Service that the other tools read. */
export type AnnotatedObject = {
  readonly kind: string;
  readonly metadata: Metadata & { readonly name: string };
  readonly spec?: {
    /** A workload has `matchLabels` and `matchExpressions` here. A Service has plain labels. */
    readonly selector?: Readonly<Record<string, unknown>>;
    readonly ports?: readonly { readonly port: number; readonly targetPort?: number | string }[];
    readonly template?: PodTemplate;
  };
};

/** Another tool's setup for one workload, in the terms of a ReloadPolicy. */
type ToolSetup = {
  readonly tool: string;
  readonly workload: AnnotatedObject;
  /** Each source is written as `ConfigMap/web-config`. */
  readonly sources: readonly string[];
  readonly handle:
    | { readonly restart: object }
    | { readonly http: { readonly port: number; readonly path: string } };
  /** The shortest time between two rollouts, such as `5m`. */
  readonly minInterval?: string;
  /** One sentence for each setting that a policy cannot express. */
  readonly gaps: readonly string[];
};

/**
 * Returns a function that finds the setup of each tool that acts on a workload. To support another
 * tool, add its reader to the list.
 */
export function indexToolSetups(
  objects: readonly AnnotatedObject[],
): (workload: AnnotatedObject) => readonly ToolSetup[] {
  const byName = Map.groupBy(objects, ({ kind, metadata }) => `${kind}/${metadata.name}`);
  const ofSpring = listSpringObjects(objects);
  return (workload) => {
    const references = referencesIn(workload.spec?.template?.spec ?? {});
    const related = new Set([...ofSpring, ...references.flatMap((it) => byName.get(it) ?? [])]);
    const neighbors = [...related].filter((object) => mayShareNamespace(workload, object));
    return [readReloader, readWave, readSpring].flatMap((read) => read(workload, neighbors) ?? []);
  };
}

/** A manifest without a namespace can be applied to any namespace. */
function mayShareNamespace(
  { metadata: a }: AnnotatedObject,
  { metadata: b }: AnnotatedObject,
): boolean {
  return !a.namespace || !b.namespace || a.namespace === b.namespace;
}

/**
 * Prints policies that replace the other tools, as YAML. stderr lists settings without an
 * equivalent. The exit code is 1 if no tool is found.
 */
export function migrateObjects(objects: readonly AnnotatedObject[]): Outcome {
  const workloads = objects.filter(({ spec }) => spec?.template !== undefined);
  // If several tools act on one workload, the first tool gives the policy. The others only cause a
  // warning.
  const findToolSetups = indexToolSetups(objects);
  const found = workloads.flatMap((workload) => {
    const [setup, ...others] = findToolSetups(workload);
    return setup === undefined ? [] : [{ setup, others }];
  });
  if (found.length === 0)
    return refused(
      'no workload has annotations of Stakater Reloader or wave, and no source those of the Spring watcher',
    );
  const namesakes = Map.groupBy(workloads, ({ metadata }) => metadata.name);
  const policies: object[] = [];
  const stderr: string[] = [];
  for (const { setup, others } of found) {
    const { workload, tool, gaps } = setup;
    const label = `${nameOf(workload)} (${tool})`;
    stderr.push(
      ...gaps.map((it) => `${label}: ${it}`),
      ...others.map((it) => `${label}: ${it.tool} also reloads it: remove its annotations`),
    );
    const message = explainNoPolicy(setup);
    if (message === null) policies.push(buildPolicy(setup, choosePolicyName(workload, namesakes)));
    else stderr.push(`${label}: no policy: ${message}`);
  }
  return { exitCode: 0, stdout: policies.map((policy) => printYaml(policy)).join('---\n'), stderr };
}

function explainNoPolicy({ workload, sources }: ToolSetup): string | null {
  // A policy replaces pods in waves, so their workload must recreate them.
  if (!WORKLOADS.some(({ kind }) => kind === workload.kind))
    return `each pod of a ${workload.kind} reads its config as it starts`;
  if (workload.spec?.selector === undefined) return 'it has no spec.selector';
  if (sources.length === 0)
    return 'its pods refer to none of the ConfigMaps and Secrets that it is restarted for';
  return sources.length > SOURCES_MAX
    ? `it has ${sources.length} sources, and a policy takes ${SOURCES_MAX}: write two`
    : null;
}

function buildPolicy(setup: ToolSetup, name: string): object {
  const { workload, minInterval } = setup;
  const { namespace } = workload.metadata;
  return {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name, ...(namespace !== undefined && { namespace }) },
    spec: {
      ...(!restartsForAllReferences(setup) && {
        sources: setup.sources.map((it) => toSourceSpec(it)),
      }),
      // Without a handle, the policy would not restart pods that hold state.
      handle: setup.handle,
      targets: { selector: workload.spec?.selector },
      ...(minInterval !== undefined && { trigger: { minInterval } }),
    },
  };
}

/**
 * A policy without `sources` restarts pods for everything that they refer to. So such a setup needs
 * no list of sources.
 */
function restartsForAllReferences({ workload, sources, handle }: ToolSetup): boolean {
  return (
    'restart' in handle &&
    referencesIn(workload.spec?.template?.spec ?? {}).every((source) => sources.includes(source))
  );
}

/** The policy gets the workload's name. The kind is added if two workloads have the same name. */
function choosePolicyName(
  { kind, metadata: { name, namespace } }: AnnotatedObject,
  workloadsByName: ReadonlyMap<string, readonly AnnotatedObject[]>,
): string {
  const sameName = (workloadsByName.get(name) ?? []).filter(
    ({ metadata }) => metadata.namespace === namespace,
  );
  return sameName.length > 1 ? `${name}-${kind.toLowerCase()}` : name;
}

export function nameOf({ kind, metadata }: AnnotatedObject): string {
  return `${kind} ${metadata.name}`;
}

const KINDS = [
  ...BUILT_IN_WORKLOADS,
  { kind: 'Service', apiVersion: 'v1', plural: 'services' },
  { kind: 'ConfigMap', apiVersion: 'v1', plural: 'configmaps' },
  { kind: 'Secret', apiVersion: 'v1', plural: 'secrets' },
] as const;

/**
 * Lists the objects that other tools read. Only the metadata of ConfigMaps and Secrets is fetched.
 * Secrets are skipped if they are forbidden.
 */
export async function readNamespace({
  kube,
  namespace,
}: Cluster): Promise<readonly AnnotatedObject[]> {
  const lists = KINDS.map(async ({ kind, ...resource }) => {
    // Items of a list have no `kind`.
    const withKind = (item: AnnotatedObject) => ({ ...withLeanMetadata(item), kind });
    const listing = listAll(kube, pathOf(resource, { namespace }), withKind, {
      metadataOnly: kind === 'ConfigMap' || kind === 'Secret',
    });
    return (await (kind === 'Secret' ? listing.catch(nullIf('Forbidden')) : listing)) ?? [];
  });
  return (await Promise.all(lists)).flat();
}

function isTrue(text: string | undefined): boolean {
  return text?.toLowerCase() === 'true';
}

function describeUnusedSource(source: string): string {
  return `it restarts for ${source}, which its pods neither mount nor take variables from: a policy restarts pods for what they refer to`;
}

const RELOADER = 'reloader.stakater.com';
export const STAKATER_RELOADER = 'Stakater Reloader';

/**
 * Reloader's word for each kind, as in `configmap.reloader.stakater.com/reload` and
 * `configmaps.exclude.reloader.stakater.com/reload`.
 */
const RELOADER_KINDS = [
  { kind: 'ConfigMap', word: 'configmap' },
  { kind: 'Secret', word: 'secret' },
] as const;

/**
 * Reads the annotations of Stakater Reloader 1.4. Returns null if Reloader ignores the workload.
 */
function readReloader(
  workload: AnnotatedObject,
  objects: readonly AnnotatedObject[],
): ToolSetup | null {
  const template = workload.spec?.template;
  // The workload's annotations override those of its pod template.
  const annotations = { ...template?.metadata?.annotations, ...workload.metadata.annotations };
  const reloaderKeys = Object.keys(annotations).filter((key) => key.includes(RELOADER));
  if (reloaderKeys.length === 0 || annotations[`${RELOADER}/auto`]?.toLowerCase() === 'false')
    return null;

  const references = referencesIn(template?.spec ?? {});
  const annotationsOf = (source: string) =>
    objects.find((it) => `${it.kind}/${it.metadata.name}` === source)?.metadata.annotations ?? {};
  const gaps: string[] = [];
  const sources = RELOADER_KINDS.flatMap(({ kind, word }) => {
    const excluded = list(annotations[`${word}s.exclude.${RELOADER}/reload`] ?? '');
    const isAuto =
      isTrue(annotations[`${RELOADER}/auto`]) || isTrue(annotations[`${word}.${RELOADER}/auto`]);
    const isSearch = isTrue(annotations[`${RELOADER}/search`]);
    const patterns = list(annotations[`${word}.${RELOADER}/reload`] ?? '');
    const ofKind = references.filter((source) => source.startsWith(`${kind}/`));
    for (const pattern of patterns)
      if (!ofKind.some((source) => matchesName(source, pattern)))
        gaps.push(describeUnusedSource(`${kind} ${pattern}`));
    // The first rule that applies decides: `ignore` on the source, a name in `reload`, a name in
    // `exclude`, then `auto` or `search`.
    return ofKind.filter((source) => {
      if (isTrue(annotationsOf(source)[`${RELOADER}/ignore`])) return false;
      if (patterns.some((pattern) => matchesName(source, pattern))) return true;
      if (excluded.some((pattern) => matchesName(source, pattern))) return false;
      return isAuto || (isSearch && isTrue(annotationsOf(source)[`${RELOADER}/match`]));
    });
  });

  if (reloaderKeys.some((key) => key.startsWith('secretproviderclass')))
    gaps.push(
      'it restarts for a SecretProviderClass: what a CSI driver mounts is not a source of a policy',
    );
  const pause = annotations[`deployment.${RELOADER}/pause-period`];
  const isValidPause = pause !== undefined && DURATION.test(pause);
  if (pause !== undefined && !isValidPause)
    gaps.push(
      `its pause-period "${pause}" is not a duration such as 5m: set spec.trigger.minInterval`,
    );
  return {
    tool: STAKATER_RELOADER,
    workload,
    sources,
    handle: { restart: {} },
    ...(isValidPause && { minInterval: pause }),
    gaps,
  };
}

/**
 * Reloader treats a name as a regular expression that must match the whole name. An invalid
 * expression matches only itself.
 */
function matchesName(source: string, pattern: string): boolean {
  const name = source.slice(source.indexOf('/') + 1);
  if (name === pattern) return true;
  try {
    return new RegExp(`^(?:${pattern})$`).test(name);
  } catch {
    return false;
  }
}

const WAVE = 'wave.pusher.com';

/** Reads the annotations of wave-k8s. Returns null if wave ignores the workload. */
function readWave(workload: AnnotatedObject): ToolSetup | null {
  const annotations = workload.metadata.annotations ?? {};
  if (!isTrue(annotations[`${WAVE}/update-on-config-change`])) return null;
  const sources = referencesIn(workload.spec?.template?.spec ?? {});
  const listUnused = (kind: string, annotation: string) =>
    list(annotations[`${WAVE}/${annotation}`] ?? '')
      .filter((name) => !sources.includes(`${kind}/${name}`))
      .map((name) => describeUnusedSource(`${kind} ${name}`));
  return {
    tool: 'wave',
    workload,
    sources,
    handle: { restart: {} },
    gaps: [
      ...listUnused('ConfigMap', 'extra-configmaps'),
      ...listUnused('Secret', 'extra-secrets'),
    ],
  };
}

/**
 * `word` names the kind in annotations. `mark` is the label that tells the watcher to watch a
 * source.
 */
const SPRING_KINDS = [
  { kind: 'ConfigMap', word: 'configmap', mark: 'spring.cloud.kubernetes.config' },
  { kind: 'Secret', word: 'secret', mark: 'spring.cloud.kubernetes.secret' },
] as const;
const ACTUATOR = 'boot.spring.io/actuator';

/**
 * Reads the setup of the Spring Cloud Kubernetes Configuration Watcher, which refreshes the apps
 * behind a Service. Returns null if the watcher ignores the workload.
 */
function readSpring(
  workload: AnnotatedObject,
  objects: readonly AnnotatedObject[],
): ToolSetup | null {
  const template = workload.spec?.template;
  const services = objects.filter((it) => it.kind === 'Service' && selectsTemplate(it, template));
  const watched = objects.flatMap((source) => {
    const service = services.find((it) => isRefreshedBy(source, it));
    return service ? [{ source: `${source.kind}/${source.metadata.name}`, service }] : [];
  });
  const [first] = watched;
  if (first === undefined) return null;

  const references = referencesIn(template?.spec ?? {});
  const sources = watched.map(({ source }) => source);
  const gaps = sources
    .filter((source) => !references.includes(source))
    .map(
      (source) =>
        `its app reads ${source.replace('/', ' ')} through the API: mount it as a volume, and import it by spring.config.import=configtree: or file:`,
    );
  return {
    tool: 'Spring Cloud Kubernetes Configuration Watcher',
    workload,
    sources: sources.filter((source) => references.includes(source)),
    handle: { http: refreshEndpoint(first.service, template) },
    gaps,
  };
}

/** The sources whose edits refresh an app, and the Services of those apps. */
function listSpringObjects(objects: readonly AnnotatedObject[]): readonly AnnotatedObject[] {
  const services = objects.filter(({ kind }) => kind === 'Service');
  const servicesByName = Map.groupBy(services, ({ metadata }) => metadata.name);
  const involved = new Set(
    objects.flatMap((source) => {
      const { name, annotations } = source.metadata;
      const namesApps = Object.keys(annotations ?? {}).some((it) => it.startsWith('spring.cloud.'));
      const candidates = namesApps ? services : (servicesByName.get(name) ?? []);
      return candidates.flatMap((it) => (isRefreshedBy(source, it) ? [source, it] : []));
    }),
  );
  return objects.filter((it) => involved.has(it));
}

/**
 * Whether an edit of the source refreshes this Service's app. The `labels` annotation wins over
 * `apps`. Without both, the names must be equal.
 */
function isRefreshedBy({ kind, metadata }: AnnotatedObject, service: AnnotatedObject): boolean {
  const ofKind = SPRING_KINDS.find((it) => it.kind === kind);
  if (ofKind === undefined) return false;
  const labels = metadata.annotations?.[`spring.cloud.kubernetes.${ofKind.word}.labels`];
  if (labels !== undefined) return hasLabels(service, labels);
  const apps = metadata.annotations?.[`spring.cloud.kubernetes.${ofKind.word}.apps`];
  if (apps !== undefined) return list(apps).includes(service.metadata.name);
  const isSpring =
    isTrue(metadata.labels?.[ofKind.mark]) ||
    service.metadata.annotations?.[ACTUATOR] !== undefined;
  return isSpring && metadata.name === service.metadata.name;
}

function selectsTemplate({ spec }: AnnotatedObject, template: PodTemplate | undefined): boolean {
  const wanted = Object.entries(spec?.selector ?? {});
  return (
    wanted.length > 0 && wanted.every(([key, value]) => template?.metadata?.labels?.[key] === value)
  );
}

/** `labels` is such as `app=demo,tier=backend`. */
function hasLabels({ metadata }: AnnotatedObject, labels: string): boolean {
  return list(labels).every((pair) => {
    const at = pair.indexOf('=');
    return metadata.labels?.[pair.slice(0, at).trim()] === pair.slice(at + 1).trim();
  });
}

/**
 * The refresh endpoint comes from the Service's annotation, such as `http://:9090/myactuator`, or
 * else from the Service's first port.
 */
function refreshEndpoint(
  { metadata, spec }: AnnotatedObject,
  template: PodTemplate | undefined,
): { readonly port: number; readonly path: string } {
  const [, port, path] =
    /^\w+:\/\/[^:/]*(?::(\d+))?(\/.*)?$/.exec(metadata.annotations?.[ACTUATOR] ?? '') ?? [];
  const [first] = spec?.ports ?? [];
  const target = first?.targetPort ?? first?.port ?? 8080;
  const namedPort = template?.spec?.containers
    ?.flatMap(({ ports = [] }) => ports)
    .find(({ name }) => name === target);
  const containerPort =
    typeof target === 'number' ? target : (namedPort?.containerPort ?? first?.port ?? 8080);
  return {
    port: port === undefined ? containerPort : Number(port),
    path: `${(path ?? '/actuator').replace(/\/$/, '')}/refresh`,
  };
}
