// The checks of `kubectl reload doctor` for the installation. A function such as `webhookMissing`
// or `crdSkew` returns the problem and its remedy as a sentence, or null if all is well.

import type { V1MutatingWebhook, V1ObjectMeta } from '@kubernetes/client-node';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../crds/source.ts';
import { probeWebhook } from '../../lib/access/webhook-probe.ts';
import { alwaysReplacesPods } from '../../lib/inject/claim.ts';
import type { ApiFields, ApiJson } from '../../lib/kube/api-types.ts';
import { type Kube, PODS, pathOf } from '../../lib/kube/client.ts';
import { sayReasons } from '../../lib/model/reasons.ts';
import { VERSION } from '../../lib/process/process.ts';
import { sourcePath } from '../../lib/sources/source-kinds.ts';
import { CA_CONFIG_MAP, isSidecar } from '../../lib/workloads/pod-marks.ts';
import { containersIn } from '../../lib/workloads/pod-spec.ts';
import type { RawPod } from '../../lib/workloads/pods.ts';
import { type Cluster, listAll } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import {
  CHART_LABEL,
  CRDS,
  findOperators,
  getLease,
  isWatching,
  leaderMissing,
  type Operator,
  WEBHOOKS,
} from '../cluster/operators.ts';
import { type Finding, runCheck, undecided } from './checks.ts';
import { checkScrapes } from './refused-scrapes.ts';

const INSTALL_HINT = 'run kubectl reload install, as docs/operations/install.md describes';

/**
 * Checks everything that a rollout needs. Without `operatorNamespace`, the operator is looked for
 * in all namespaces.
 */
export async function checkInstallation(
  cluster: Cluster,
  operatorNamespace?: string,
): Promise<readonly Finding[]> {
  const kindsFinding = await runCheck('the API server knows ReloadPolicy', async () => {
    await listPolicies(cluster);
    return null;
  });
  // The list stays empty if the check fails.
  let operators: readonly Operator[] = [];
  const installedFinding = await runCheck('an operator is installed', async () => {
    operators = await findOperators(cluster, operatorNamespace);
    if (operators.length > 0) return null;
    const where = operatorNamespace === undefined ? '' : ` in ${operatorNamespace}`;
    return `no Deployment${where} has the label ${CHART_LABEL}: ${INSTALL_HINT}`;
  });
  return [
    kindsFinding,
    installedFinding,
    ...(await Promise.all(operators.map((operator) => checkOperator(cluster, operator)))).flat(),
    ...(operators.length === 0 ? [] : await checkCoverage(cluster, operators)),
    ...(await checkCa(cluster)),
  ];
}

/** Only sidecars need the CA. If policies cannot be listed, another check reports that. */
async function checkCa(cluster: Cluster): Promise<readonly Finding[]> {
  const { kube, namespace } = cluster;
  if ((await listPolicies(cluster).catch(() => [])).every(alwaysReplacesPods)) return [];
  return [
    await runCheck(`${namespace} has the ConfigMap with the operator's CA`, async () => {
      if ((await kube.get(sourcePath('ConfigMap', namespace, CA_CONFIG_MAP))) !== null) return null;
      return `there is no ConfigMap ${CA_CONFIG_MAP}: the leader creates it, so check its log`;
    }),
  ];
}

/** Checks that the operators together serve this namespace. */
async function checkCoverage(
  cluster: Cluster,
  operators: readonly Operator[],
): Promise<readonly Finding[]> {
  const { namespace } = cluster;
  const policies = await listPolicies(cluster).catch(() => []);
  const secretsFinding = {
    title: 'the operator is configured to read Secrets',
    problem: secretsMissing(namespace, policies, operators),
  };
  return [
    {
      title: `an operator is configured to watch ${namespace}`,
      problem: namespaceUnwatched(namespace, operators),
    },
    ...(policies.some(namesSecret) ? [secretsFinding] : []),
    await checkCrds(cluster, operators),
    ...(await checkSidecars(cluster, operators)),
  ];
}

/** An upgrade may have skipped the CRDs. Then they are older than the operator. */
async function checkCrds(cluster: Cluster, operators: readonly Operator[]): Promise<Finding> {
  let found: readonly Labelled[] = [];
  const finding = await runCheck('the CRDs match the version of the operator', async () => {
    found = await readCrds(cluster);
    const missing = CRD_NAMES.find((name) => !found.some((it) => it.metadata.name === name));
    return missing === undefined
      ? crdSkew(found, operators)
      : `there is no CRD ${missing}: upgrade the release with crds.install=true`;
  });
  const wereCompared =
    operators.some(({ version }) => version !== null) &&
    found.every(({ metadata }) => metadata.labels?.[VERSION_LABEL] !== undefined);
  if (finding.problem !== null || wereCompared) return finding;
  return undecided(finding.title, `a CRD or the operator has no label ${VERSION_LABEL}`);
}

/** A pod keeps its sidecar image until the pod is recreated. */
async function checkSidecars(
  { kube, namespace }: Cluster,
  operators: readonly Operator[],
): Promise<readonly Finding[]> {
  let images: readonly string[] = [];
  const finding = await runCheck(
    `the sidecars in ${namespace} have the current image`,
    async () => {
      images = (await listAll(kube, pathOf(PODS, { namespace }), listSidecarImages)).flat();
      return sidecarSkew(images, operators);
    },
  );
  if (finding.problem !== null) return [finding];
  if (images.length === 0) return [];
  const knowsImage = operators.some(({ sidecarImage }) => sidecarImage !== null);
  return [knowsImage ? finding : undecided(finding.title, 'no webhook names a sidecar image')];
}

async function checkOperator({ kube }: Cluster, operator: Operator): Promise<readonly Finding[]> {
  const { namespace, name, webhook } = operator;
  const versionTitle = 'the plugin and the operator have the same version';
  return [
    {
      title: `the replicas of ${name} in ${namespace} are Ready`,
      problem: replicasMissing(operator),
    },
    await runCheck('the operator has a leader', async () =>
      leaderMissing(await getLease(kube, operator), operator, Date.now()),
    ),
    await runCheck(
      operator.webhookPort === null
        ? 'the webhook is registered and Ready'
        : 'the webhook answers the API server',
      async () =>
        webhookMissing(await kube.get<Webhooks>(pathOf(WEBHOOKS, { name: webhook })), operator) ??
        (await webhookBlocked(kube, operator)),
    ),
    operator.version === null
      ? undecided(versionTitle, `its Deployment has no label ${VERSION_LABEL}`)
      : { title: versionTitle, problem: versionSkew(VERSION, operator) },
    ...(await checkScrapes(kube, operator, Date.now())),
  ];
}

export function namespaceUnwatched(
  namespace: string,
  operators: readonly Operator[],
): string | null {
  if (operators.some((it) => isWatching(it, namespace))) return null;
  const scopes = operators.map(
    (it) => `${it.name} in ${it.namespace} watches ${it.namespaces?.join(', ')}`,
  );
  return `${scopes.join(' and ')} only: add ${namespace} to the value namespaces of its chart`;
}

export function secretsMissing(
  namespace: string,
  policies: readonly ReloadPolicy[],
  operators: readonly Operator[],
): string | null {
  const policiesWithSecrets = policies.filter(namesSecret);
  const mayReadSecrets = operators.some((it) => isWatching(it, namespace) && it.usesSecrets);
  if (policiesWithSecrets.length === 0 || mayReadSecrets) return null;
  const names = policiesWithSecrets.map(({ metadata }) => metadata.name).join(', ');
  return `${names} names Secrets, and the operator reads none there: set the chart's value secrets.enabled`;
}

function namesSecret(policy: ReloadPolicy): boolean {
  return sourcesOfPolicy(policy).some(({ kind }) => kind === 'Secret');
}

export type Webhooks = {
  readonly webhooks?: readonly ApiJson<Pick<V1MutatingWebhook, 'clientConfig'>>[];
};

export function replicasMissing({ namespace, name, ready, replicas }: Operator): string | null {
  if (replicas === 0)
    return `it is scaled to zero: kubectl scale -n ${namespace} deployment/${name} --replicas=2`;
  if (ready >= replicas) return null;
  return `${ready} of ${replicas} are: for details, run kubectl describe pods -n ${namespace} -l app.kubernetes.io/name=fleet-reload`;
}

export function webhookMissing(
  found: Webhooks | null,
  { namespace, name, webhook, webhookReady }: Operator,
): string | null {
  if (found === null)
    return `there is no MutatingWebhookConfiguration ${webhook}: upgrade the release to create it`;
  const isFilledIn = found.webhooks?.every(
    ({ clientConfig }) => clientConfig.caBundle && clientConfig.service?.path,
  );
  if (!isFilledIn)
    return 'it has no caBundle or no paths yet, so new pods are not protected: the leader fills them in, so check its log';
  if (webhookReady !== 0) return null;
  return `none of its replicas is Ready, so new pods are not protected: kubectl describe deployment -n ${namespace} ${name}-webhook`;
}

async function webhookBlocked(
  kube: Kube,
  { namespace, webhookPort }: Operator,
): Promise<string | null> {
  if (webhookPort === null || (await probeWebhook(kube, namespace))) return null;
  return sayReasons([{ reason: 'WebhookBlocked', text: webhookPort }]);
}

const CRD_NAMES = [
  'reloadpolicies.fleetreload.dev',
  'reloads.fleetreload.dev',
  'reloadrequests.fleetreload.dev',
];
const VERSION_LABEL = 'app.kubernetes.io/version';

type Labelled = { readonly metadata: ApiFields<V1ObjectMeta, 'labels', 'name'> };

export function versionSkew(
  pluginVersion: string,
  { namespace, version }: Operator,
): string | null {
  if (version === null || version === pluginVersion) return null;
  return `the plugin is ${pluginVersion}, the operator in ${namespace} ${version}: use the plugin of ${version}`;
}

/** The reads are sequential, so a user without the right always sees the same error. */
async function readCrds({ kube }: Cluster): Promise<readonly Labelled[]> {
  const found = [];
  for (const name of CRD_NAMES)
    found.push(await kube.get<Labelled>(pathOf(CRDS, { name }), { metadataOnly: true }));
  return found.filter((definition) => definition !== null);
}

export function crdSkew(found: readonly Labelled[], operators: readonly Operator[]): string | null {
  const versions = operators.flatMap(({ version }) => version ?? []);
  const [version] = versions;
  // CRDs that were applied by hand have no version label, and are not compared.
  const mismatched = found.find(
    ({ metadata: { labels = {} } }) =>
      labels[VERSION_LABEL] !== undefined && !versions.includes(labels[VERSION_LABEL]),
  );
  if (!mismatched || version === undefined) return null;
  return `${mismatched.metadata.name} is of ${mismatched.metadata.labels?.[VERSION_LABEL]}, the operator ${version}: upgrade the release with crds.install=true, or apply the CRDs of ${version}`;
}

export function sidecarSkew(
  images: readonly string[],
  operators: readonly Operator[],
): string | null {
  const currentImages = operators.flatMap(({ sidecarImage }) => sidecarImage ?? []);
  const mismatched = images.filter((image) => !currentImages.includes(image));
  if (mismatched.length === 0 || currentImages.length === 0) return null;
  return `${mismatched.length} of ${images.length} have ${[...new Set(mismatched)].toSorted().join(' and ')}, and new pods get ${currentImages.join(' or ')}: they keep working; recreate them with kubectl rollout restart`;
}

export function listSidecarImages({ spec }: RawPod): readonly string[] {
  return containersIn(spec).flatMap(({ name, image }) => (isSidecar(name) ? (image ?? []) : []));
}
