/** The commands that check or print manifests: `lint` and `init`. */

import { InvalidArgumentError, Option } from 'commander';
import { API_VERSION } from '../../crds/kind.ts';
import { harmOfReplacing } from '../../lib/delivery/choose-deliveries.ts';
import type { DeliveryFields } from '../../lib/delivery/delivery-fields.ts';
import { HARMS } from '../../lib/model/delivery.ts';
import { type SourceKey, sayKeys } from '../../lib/model/file-names.ts';
import { DELIVERY_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import type { PodSpec } from '../../lib/workloads/pod-spec.ts';
import { selects } from '../../lib/workloads/selector.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import {
  type RawWorkload,
  stripWorkload,
  type WorkloadKind,
} from '../../lib/workloads/workloads.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { listStartOnly } from '../cluster/reads.ts';
import { findWorkload, type NamedWorkload, parseWorkload } from '../cluster/workloads.ts';
import {
  type FileOptions,
  fileOption,
  hasMetadata,
  readFiles,
  recursiveOption,
  runOnManifests,
} from '../manifests/files.ts';
import { lintFiles } from '../manifests/lint.ts';
import { readSurroundings, type Surroundings } from '../manifests/surroundings.ts';
import { printYaml } from '../manifests/yaml-documents.ts';
import { type AnnotatedObject, migrateObjects, readNamespace } from '../migrate/migrate.ts';
import { type LabelPreview, previewLabel } from '../preview/label.ts';
import { type ProposedCommand, proposeCommand } from '../preview/reload-commands.ts';
import { done, misused, type Outcome, refused } from '../terminal/outcome.ts';
import { filesOrClusterCommand, offlineCommand } from './command.ts';

export const lint = offlineCommand<FileOptions>(
  {
    usage: 'lint',
    summary: 'Find mistakes in policy files',
    description: 'find mistakes in policies in files. It needs no cluster',
    example: 'kubectl reload lint -f policy.yaml -f web.yaml',
    options: [fileOption().makeOptionMandatory(), recursiveOption()],
    exitCodes:
      '0 no mistake; 1 a mistake; 2 the files or the command line are wrong; 3 you can apply the policy, but there are warnings, such as too few checks after an edit. The output says what to change.',
  },
  ({ options }) => lintFiles(readFiles(options.filename ?? [], options)),
);

type HttpGate = { readonly port: number; readonly path: string };
type InitOptions = FileOptions & {
  readonly httpGate?: HttpGate;
  readonly migrate?: true;
};

export const init = filesOrClusterCommand<InitOptions>(
  {
    usage: 'init [workload]',
    summary: 'Print a policy for a workload',
    description:
      'print a policy for a workload. The policy reloads the app if it can. Otherwise it replaces the pods, unless they hold state',
    example: 'kubectl reload init deployment/web -n shop > policy.yaml',
    options: [
      new Option(
        '--http-gate <port/path>',
        'add a gate that requests this path from each updated pod, such as 8080/orders. Edits then arrive as they do with the label',
      )
        .argParser(parseHttpGate)
        .conflicts('migrate'),
      new Option(
        '--migrate',
        'print policies for all workloads that have annotations of Stakater Reloader, wave-k8s or the Spring Cloud configuration watcher. stderr lists annotations that have no equivalent',
      ),
      fileOption(
        'with --migrate: a file of manifests, or - for stdin, in place of the cluster; repeatable',
      ),
      recursiveOption(),
    ],
  },
  ({ args, options }) => {
    const { migrate = false, filename } = options;
    const hasWorkload = args.length > 0;
    if (migrate === hasWorkload) return misused('give either a workload or --migrate');
    if (filename === undefined) return null;
    if (!migrate) return misused('--filename needs --migrate');
    return runOnManifests(options, (manifests) =>
      migrateObjects(manifests.filter(hasMetadata) as AnnotatedObject[]),
    );
  },
  async ({ cluster, args: [typed], options }) => {
    if (typed === undefined) return migrateObjects(await readNamespace(cluster));
    const { namespace } = cluster;
    const workload = await findWorkload(cluster, typed);
    if (workload === null) {
      const names = parseWorkload(typed).map(({ kind, name }) => `${kind} ${name}`);
      return refused(`there is no ${names.join(' or ')} in the namespace ${namespace}`);
    }
    // The printed policy must also cover a Secret that is created later.
    const surroundings = { ...(await readSurroundings(cluster, namespace)), hasAllSecrets: false };
    const startOnly = await readStartOnly(cluster, workload);
    return proposePolicy(workload.kind, workload, surroundings, options.httpGate, startOnly);
  },
);

/** The sidecars of the workload's present policy may know keys that a reload does not read. */
async function readStartOnly(
  cluster: Cluster,
  { kind, metadata, spec }: NamedWorkload,
): Promise<readonly SourceKey[]> {
  const pods = {
    labels: spec?.template?.metadata?.labels ?? {},
    owner: workloadId(kind, metadata.name),
  };
  const policies = await listPolicies(cluster).catch(() => []);
  return policies.filter((it) => selects(it.spec.targets, pods)).flatMap(listStartOnly);
}

/** Adds `auto` and the keys to `restartOn`, if the handle reloads. */
function withAuto(fields: DeliveryFields, files: readonly SourceKey[]): DeliveryFields {
  const handle: { readonly restartOn?: object } | undefined = fields.handle;
  if (handle === undefined) return fields;
  const keys = [...new Set(files.map(({ key }) => key))].toSorted();
  const restartOn = { auto: true, ...handle.restartOn, ...(keys.length > 0 && { keys }) };
  return { ...fields, handle: { ...handle, restartOn } };
}

function parseHttpGate(text: string): HttpGate {
  const [, digits, path] = /^(\d+)(\/[!-~]*)$/.exec(text) ?? [];
  const port = Number(digits);
  if (path !== undefined && port >= 1 && port <= 65_535) return { port, path };
  throw new InvalidArgumentError(
    'Write a port and a path that needs the config, as in 8080/orders.',
  );
}

const MAX_NAME_LENGTH = 63;
const RESTART_NOTE =
  'this policy has no handle, so it replaces the pods for an edit of any ConfigMap or Secret that they read. If the app can reload, add sources and a handle (signal, http, exec or fileWatch), as docs/guides/reloadpolicy.md describes';

function noteStartOnly(keys: readonly SourceKey[]): readonly string[] {
  if (keys.length === 0) return [];
  return [
    `the app has read ${sayKeys(keys)} only at its start. If a reload should read such a key, the handle or its signal may be wrong`,
  ];
}

/**
 * Prints the policy that the operator would generate in a namespace with the label
 * `fleetreload.dev/protect=true`. Without `httpGate`, it prefers reloading the app to restarting
 * it.
 */
export function proposePolicy(
  kind: WorkloadKind,
  raw: RawWorkload,
  surroundings: Surroundings,
  httpGate?: HttpGate,
  startOnly: readonly SourceKey[] = [],
): Outcome {
  const { bindingClass } = surroundings;
  if (httpGate && bindingClass)
    return refused(
      `ReloadClass ${bindingClass} is binding here, so a policy cannot add a gate. An admin can add it with kubectl edit reloadclass ${bindingClass}`,
    );
  const { name, namespace } = raw.metadata;
  const byLabel = previewLabel(kind, raw, surroundings);
  // The policy's list of HTTP gates takes the place of its class's list.
  const http = [...(byLabel.policy?.spec.gates.http ?? []), { name: 'requests', ...httpGate }];
  const print = (fields: DeliveryFields, ...notes: readonly string[]): Outcome => {
    const metadata = { name: name.slice(0, MAX_NAME_LENGTH).replace(/[-.]+$/, ''), namespace };
    const spec = {
      targets: { workload: { kind, name } },
      className: byLabel.className,
      ...fields,
      ...(httpGate && { gates: { ...fields.gates, http } }),
    };
    const policy = printYaml({ apiVersion: API_VERSION, kind: 'ReloadPolicy', metadata, spec });
    return done(policy, ...notes, ...noteStartOnly(startOnly));
  };

  const chosen = httpGate
    ? { ...byLabel, advice: [] }
    : preferReload(kind, raw, surroundings, byLabel);
  const { deliveries, fields, sidecarRefusal, advice } = chosen;

  if (fields.handle !== undefined && sidecarRefusal === null) {
    // An annotation can allow restarts of pods that hold state, but only for its own sources.
    const harm = deliveries.harm ?? harmOfReplacing(stripWorkload(kind, raw), deliveries.programs);
    const isAuto = httpGate ? deliveries.isAuto : harm === null;
    const outcome = print(
      isAuto ? withAuto(fields, startOnly) : fields,
      ...deliveries.sources.map(({ source, delivery }) => `${source}: ${delivery}`),
      ...(isAuto ? [AUTO_NOTE] : []),
      ...advice,
    );
    const isGuess = 'fileWatch' in fields.handle && !rereadsByItself(byLabel);
    return isGuess ? { ...outcome, stdout: outcome.stdout + OTHER_HANDLES } : outcome;
  }

  // A policy without a `handle` gets the label's deliveries, and so may ask for that sidecar, too.
  if (deliveries.harm !== null)
    return print(
      {},
      `this policy replaces no pod for an edit, because ${HARMS[deliveries.harm]}. To allow restarts, add handle: { restart: {} }`,
      ...(sidecarRefusal === null ? [] : [`the sidecar cannot be added: ${sidecarRefusal}`]),
    );
  return print(
    sidecarRefusal !== null && byLabel.sidecarRefusal !== null ? { handle: { restart: {} } } : {},
    sidecarRefusal === null
      ? RESTART_NOTE
      : `the policy restarts pods, because the sidecar cannot be added: ${sidecarRefusal}`,
  );
}

const AUTO_NOTE =
  'restartOn.auto replaces the pods if the app is not known to have loaded an edit. It cannot see that an app applies only a part of a file: list such a key in restartOn.keys';

const OTHER_HANDLES = `# fileWatch is for an app that rereads its files by itself. If the app must be told, replace it by one of:
#   signal: { signal: SIGHUP, process: NAME }   # the app's manual names the signal: it may be SIGUSR1 or SIGUSR2
#   http: { port: 8080, path: /-/reload }
#   exec: { container: NAME, command: [COMMAND-THAT-RELOADS-THE-APP] }
# To know that an edit is valid without a new pod, add one of these to the handle:
#   check: { container: NAME, command: [COMMAND-THAT-CHECKS-THE-CONFIG] }
#   verify: { log: A LINE THAT ONLY A GOOD RELOAD PRINTS }
# A wrong value can pass the probes, so keep a gate that sends a real request: gates.http or gates.exec.
`;

function rereadsByItself({ deliveries }: LabelPreview): boolean {
  return deliveries.sources.some(
    ({ reason }) => reason === 'ProgramWatches' || reason === 'ReloaderContainer',
  );
}

/** Prefers the handle of a program's profile, then the program's own command, and then Auto. */
function preferReload(
  kind: WorkloadKind,
  raw: RawWorkload,
  surroundings: Surroundings,
  byLabel: LabelPreview,
): LabelPreview & { readonly advice: readonly string[] } {
  if (rereadsByItself(byLabel)) return { ...byLabel, advice: [] };

  // A second preview asks for the delivery Reload, unless the workload has made its own choice.
  const annotations = { [DELIVERY_ANNOTATION]: 'Reload', ...raw.metadata.annotations };
  const asking = { ...raw, metadata: { ...raw.metadata, annotations } };
  const reloading = previewLabel(kind, asking, surroundings);
  const command = proposeCommand(raw.spec?.template?.spec as PodSpec);
  if (reloading.deliveries.reloaded !== null)
    return { ...reloading, advice: command === null ? [] : [adviseSecondPolicy(command)] };
  const isUnknown = command === null && byLabel.deliveries.programs.length === 0;
  if (isUnknown)
    return {
      ...previewLabel(kind, raw, { ...surroundings, namespaceDelivery: 'Auto' }),
      advice: [],
    };
  if (command === null || annotations[DELIVERY_ANNOTATION] !== 'Reload')
    return { ...byLabel, advice: [] };
  const advice = command.note === undefined ? [] : [command.note];
  return { ...previewLabel(kind, raw, surroundings, command), advice };
}

/** A policy has one handle, and php-fpm usually runs beside nginx. */
function adviseSecondPolicy({ handle }: ProposedCommand): string {
  return `container ${handle.exec.container} can reload, too. Move its sources to a second policy with handle: ${JSON.stringify(handle)}`;
}
