// Runs after `helm uninstall`. It marks each policy, and hands unfinished rollouts to Kubernetes.
// NAMESPACES is empty for the whole cluster.
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const POLICIES = { group: 'apis/fleetreload.dev/v1alpha1', plural: 'reloadpolicies' };
const REPLICA_SETS = { group: 'apis/apps/v1', plural: 'replicasets' };
const PODS = { group: 'api/v1', plural: 'pods' };
const BOUND_LABEL = 'fleetreload.dev/bound';
const TEMPLATE_HASH = 'pod-template-hash';
const DETACHED_PREFIX = 'detached-';
const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict';
const METADATA_ONLY = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';
const SUCCESSOR_TIMEOUT_MS = 60_000;
const MAX_PAGE_ITEMS = 250;
/** Parsed JSON can take twenty times its bytes, and this Job has 256 MiB. */
const MAX_PAGE_BYTES = 2 << 20;

const { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, NAMESPACES } = process.env;
const server = `https://${KUBERNETES_SERVICE_HOST.replace(/.*:.*/, '[$&]')}:${KUBERNETES_SERVICE_PORT}`;
const authorization = `Bearer ${readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8')}`;

const namespaces = await markPolicies();
// Pods go back first, so that their Deployment counts them when it moves on.
let detached = await returnPods(await findDetachedPods());
await removeBounds();
const deadline = Date.now() + SUCCESSOR_TIMEOUT_MS;
while (detached.length > 0 && Date.now() < deadline) {
  await sleep(3_000);
  detached = await returnPods(detached);
}
for (const { namespace, name } of detached)
  console.log(`Delete pod ${namespace}/${name} when its successor is Ready: no ReplicaSet has it`);
await nameStaleWorkloads();

/**
 * No operator writes the status any more, so it would say Healthy for ever. Returns the policies'
 * namespaces.
 */
async function markPolicies() {
  const message =
    'Fleet Reload is uninstalled: pinned pods, and pods with the sidecar, ignore edits until you restart them (kubectl rollout restart). Revert a refused edit first: new pods get it';
  const condition = {
    status: 'False',
    reason: 'Uninstalled',
    message,
    lastTransitionTime: new Date().toISOString(),
  };
  const conditions = ['Ready', 'Protected'].map((type) => ({ type, ...condition }));
  const status = { phase: 'Degraded', message, pods: null, conditions };
  const marked = [];
  for await (const metadata of listEverywhere(POLICIES))
    if (await patch(POLICIES, metadata, { status }, '/status'))
      marked.push(`${metadata.namespace}/${metadata.name}`);
  const examples = marked.slice(0, 5).join(', ');
  if (marked.length > 0)
    console.log(`${message}. Policies that stay: ${marked.length}, such as ${examples}`);
  return new Set(marked.map((it) => it.split('/')[0]));
}

/** A short form of cli/cluster/stale-workloads.ts. The Job may not read workloads. */
async function nameStaleWorkloads() {
  const lines = new Set();
  for (const namespace of namespaces)
    for await (const pod of list(PODS, namespace, ''))
      if (needsOperatorForEdits(pod)) lines.add(sayRestart(pod.metadata));
  if (lines.size === 0) return;
  // Helm 4 prints the whole log as one line, so semicolons separate the commands.
  const last = 'then kubectl reload status -A names those for which a restart was not enough';
  console.log(
    `These workloads get no edits until you restart them: ${[...lines, last].join('; ')}`,
  );
}

function needsOperatorForEdits({ metadata, spec }) {
  if (metadata.deletionTimestamp || spec.restartPolicy !== 'Always') return false;
  const { initContainers = [], containers, volumes = [] } = spec;
  const all = [...initContainers, ...containers];
  const apps = all.filter(({ name }) => !/^fleet-reload($|-for-)/.test(name));
  const passesEditsOn = volumes.some(({ name }) => name.startsWith('fleet-live-'));
  if (apps.length < all.length && !passesEditsOn) return true;
  if (metadata.annotations?.['fleetreload.dev/slot'] === undefined) return false;
  const mounted = new Set(apps.flatMap((it) => it.volumeMounts ?? []).map(({ name }) => name));
  const read = [apps, volumes.filter(({ name }) => mounted.has(name))];
  return /"(name|secretName)":"[^"]*-[0-9a-f]{16}"/.test(JSON.stringify(read));
}

function sayRestart(pod) {
  const { apiVersion, kind, name } = controllerOf(pod) ?? {};
  const restart = (workload) => `kubectl rollout restart ${workload} -n ${pod.namespace}`;
  if (apiVersion === 'apps/v1' && kind !== 'ReplicaSet')
    return restart(`${kind.toLowerCase()}/${name}`);
  if (kind === 'ReplicaSet' && pod.labels?.[TEMPLATE_HASH])
    return restart(`deployment/${name.replace(/-[^-]+$/, '')}`);
  return `replace the pod ${pod.name} in ${pod.namespace}`;
}

/**
 * Nothing enforces a bound any more, but the Deployment's controller notices that only at a write.
 * A refused template is no exception: it would roll out at the next event, when nobody is watching.
 */
async function removeBounds() {
  for await (const set of listEverywhere(REPLICA_SETS, BOUND_LABEL)) {
    await patch(REPLICA_SETS, set, { metadata: { labels: { [BOUND_LABEL]: null } } });
    if (!set.labels[BOUND_LABEL].startsWith('refused.')) continue;
    const undo = `kubectl rollout undo deployment/${controllerOf(set)?.name} -n ${set.namespace}`;
    console.log(
      `Kubernetes is rolling out ${set.name}, which failed. Revert its config, and run: ${undo}`,
    );
  }
}

async function findDetachedPods() {
  const pods = [];
  for await (const pod of listEverywhere(PODS, TEMPLATE_HASH))
    if (pod.labels[TEMPLATE_HASH].startsWith(DETACHED_PREFIX) && !pod.deletionTimestamp)
      pods.push(stripPod(pod));
  return pods;
}

function stripPod({ namespace, name, uid, generateName, labels, ownerReferences, managedFields }) {
  const isOurAnnotation = managedFields?.some(
    (entry) => entry.manager === 'fleet-reload' && JSON.stringify(entry).includes(SAFE_TO_EVICT),
  );
  const hash = labels[TEMPLATE_HASH].slice(DETACHED_PREFIX.length);
  return { namespace, name, uid, generateName, hash, ownerReferences, isOurAnnotation };
}

/** A ReplicaSet that gets a pod back deletes one, and prefers one that is not Ready. */
async function returnPods(pods) {
  const waiting = [];
  for (const [namespace, podsOfNamespace] of Map.groupBy(pods, (pod) => pod.namespace)) {
    const sets = await Array.fromAsync(list(REPLICA_SETS, namespace, TEMPLATE_HASH), stripSet);
    for (const pod of podsOfNamespace)
      if (isSafeToReturn(pod, sets)) await returnPod(pod);
      else waiting.push(pod);
  }
  return waiting;
}

/** A ReplicaSet that wants no pods deletes the pod at once, so its successors must serve first. */
function isSafeToReturn({ generateName, hash }, sets) {
  // A restore from a backup drops generateName.
  const own = sets.find(({ name }) =>
    generateName ? `${name}-` === generateName : name.endsWith(`-${hash}`),
  );
  if (own === undefined) return false;
  if (own.size > 0) return true;
  const siblings = sets.filter(({ deployment }) => deployment === own.deployment);
  return siblings.every(({ size, available }) => available >= size);
}

function returnPod(pod) {
  const metadata = {
    uid: pod.uid,
    labels: { [TEMPLATE_HASH]: pod.hash },
    ...(pod.isOurAnnotation && { annotations: { [SAFE_TO_EVICT]: null } }),
    ownerReferences: (pod.ownerReferences ?? []).filter(({ controller }) => !controller),
  };
  return patch(PODS, pod, { metadata });
}

function stripSet({ metadata, spec, status }) {
  return {
    name: metadata.name,
    deployment: controllerOf(metadata)?.uid,
    size: spec.replicas,
    available: status.availableReplicas ?? 0,
  };
}

function controllerOf({ ownerReferences = [] }) {
  return ownerReferences.find(({ controller }) => controller);
}

/** Yields the metadata of the objects in all namespaces that the operator served. */
async function* listEverywhere(resource, labelSelector = '') {
  for (const namespace of NAMESPACES.split(','))
    for await (const { metadata } of list(resource, namespace, labelSelector, METADATA_ONLY))
      yield metadata;
}

/** A short form of `listInPages` in lib/kube/client.ts. This script can import nothing of ours. */
async function* list(resource, namespace, labelSelector, accept = 'application/json') {
  let limit = MAX_PAGE_ITEMS;
  for (let next = ''; ; ) {
    const query = new URLSearchParams({ labelSelector, limit: String(limit), continue: next });
    const answer = await request(`${pathOf(resource, namespace)}?${query.toString()}`, { accept });
    if (answer === null) return;
    const page = await readPage(answer, limit === 1 ? Infinity : MAX_PAGE_BYTES);
    limit = Math.min(MAX_PAGE_ITEMS, Math.ceil(page === null ? limit / 8 : limit * 1.25));
    if (page === null) continue;
    yield* page.items ?? [];
    next = page.metadata.continue;
    if (!next) return;
  }
}

/** Returns null as soon as the answer has more than `maxBytes`. */
async function readPage({ body }, maxBytes) {
  const chunks = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > maxBytes) return null;
    chunks.push(chunk);
  }
  return JSON.parse(Buffer.concat(chunks).toString());
}

/** Returns whether the object was changed. */
async function patch(resource, { namespace, name }, body, subresource = '') {
  const path = `${pathOf(resource, namespace)}/${name}${subresource}`;
  const headers = { 'content-type': 'application/merge-patch+json' };
  const answer = await request(path, headers, { method: 'PATCH', body: JSON.stringify(body) });
  // The connection is free again only when the body has been read.
  await answer?.arrayBuffer();
  return answer !== null;
}

function pathOf({ group, plural }, namespace) {
  return `/${group}${namespace && `/namespaces/${namespace}`}/${plural}`;
}

/** Returns null after a refusal: one object must not stop the others, or fail the uninstall. */
async function request(path, headers, options = {}) {
  const answer = await fetch(server + path, { ...options, headers: { ...headers, authorization } });
  if (answer.ok) return answer;
  const text = await answer.text();
  // The object was deleted meanwhile, or the policies went with their CRD.
  if (answer.status !== 404) console.log(`The API server refused ${path}: ${text}`);
  return null;
}
