import { referencesIn } from '../../lib/kube/references.ts';
import { type ToolSetup, isTrue, splitList, type AnnotatedObject, type WorkloadTemplate } from './objects.ts';

/** `word` names the kind in annotations. `mark` is the label that tells the watcher to watch a source. */
const KINDS = [
  { kind: 'ConfigMap', word: 'configmap', mark: 'spring.cloud.kubernetes.config' },
  { kind: 'Secret', word: 'secret', mark: 'spring.cloud.kubernetes.secret' },
] as const;
const ACTUATOR = 'boot.spring.io/actuator';

/**
 * Reads the setup of the Spring Cloud Kubernetes Configuration Watcher, which refreshes the apps behind a Service. Returns null if the
 * watcher ignores the workload.
 */
export function readSpring(workload: AnnotatedObject, objects: readonly AnnotatedObject[]): ToolSetup | null {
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

/** Whether an edit of the source refreshes this Service's app. The `labels` annotation wins over `apps`. Without both, the names must be equal. */
function isRefreshedBy({ kind, metadata }: AnnotatedObject, service: AnnotatedObject): boolean {
  const ofKind = KINDS.find((it) => it.kind === kind);
  if (ofKind === undefined) return false;
  const labels = metadata.annotations?.[`spring.cloud.kubernetes.${ofKind.word}.labels`];
  if (labels !== undefined) return hasLabels(service, labels);
  const apps = metadata.annotations?.[`spring.cloud.kubernetes.${ofKind.word}.apps`];
  if (apps !== undefined) return splitList(apps).includes(service.metadata.name);
  const isSpring = isTrue(metadata.labels?.[ofKind.mark]) || service.metadata.annotations?.[ACTUATOR] !== undefined;
  return isSpring && metadata.name === service.metadata.name;
}

function selectsTemplate({ spec }: AnnotatedObject, template: WorkloadTemplate | undefined): boolean {
  const wanted = Object.entries(spec?.selector ?? {});
  return wanted.length > 0 && wanted.every(([key, value]) => template?.metadata?.labels?.[key] === value);
}

/** `labels` is such as `app=demo,tier=backend`. */
function hasLabels({ metadata }: AnnotatedObject, labels: string): boolean {
  return splitList(labels).every((pair) => {
    const at = pair.indexOf('=');
    return metadata.labels?.[pair.slice(0, at).trim()] === pair.slice(at + 1).trim();
  });
}

/** The refresh endpoint comes from the Service's annotation, such as `http://:9090/myactuator`, or else from the Service's first port. */
function refreshEndpoint(
  { metadata, spec }: AnnotatedObject,
  template: WorkloadTemplate | undefined,
): { readonly port: number; readonly path: string } {
  const [, port, path] = /^\w+:\/\/[^:/]*(?::(\d+))?(\/.*)?$/.exec(metadata.annotations?.[ACTUATOR] ?? '') ?? [];
  const [first] = spec?.ports ?? [];
  const target = first?.targetPort ?? first?.port ?? 8080;
  const namedPort = template?.spec?.containers?.flatMap(({ ports = [] }) => ports).find(({ name }) => name === target);
  const containerPort = typeof target === 'number' ? target : (namedPort?.containerPort ?? first?.port ?? 8080);
  return { port: port === undefined ? containerPort : Number(port), path: `${(path ?? '/actuator').replace(/\/$/, '')}/refresh` };
}
