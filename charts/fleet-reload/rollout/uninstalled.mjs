// After `helm uninstall`: no operator writes the status any more, so this marks each policy. NAMESPACES is empty for the whole cluster.
import { readFileSync } from 'node:fs';

const authorization = `Bearer ${readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8')}`;
const api = `https://${process.env.KUBERNETES_SERVICE_HOST.replace(/.*:.*/, '[$&]')}:${process.env.KUBERNETES_SERVICE_PORT}/apis/fleetreload.dev/v1alpha1`;
const message =
  'Fleet Reload is uninstalled: pinned pods, and pods with the sidecar, ignore edits until you restart them (kubectl rollout restart). Revert a refused edit first: new pods get it';
const condition = {
  status: 'False',
  reason: 'Uninstalled',
  message,
  lastTransitionTime: new Date().toISOString(),
};
const status = {
  phase: 'Degraded',
  message,
  protected: null,
  conditions: ['Ready', 'Protected'].map((type) => ({ type, ...condition })),
};

const marked = [];
for (const namespace of process.env.NAMESPACES.split(',')) {
  // With crds.keep=false the policies are gone, and the answer has no items.
  const answer = await fetch(`${api}${namespace && `/namespaces/${namespace}`}/reloadpolicies`, {
    headers: {
      authorization,
      accept: 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1',
    },
  });
  for (const { metadata } of (answer.ok && (await answer.json()).items) || []) {
    const { ok } = await fetch(
      `${api}/namespaces/${metadata.namespace}/reloadpolicies/${metadata.name}/status`,
      {
        method: 'PATCH',
        headers: { authorization, 'content-type': 'application/merge-patch+json' },
        body: JSON.stringify({ status }),
      },
    );
    if (ok) marked.push(`${metadata.namespace}/${metadata.name}`);
  }
}
if (marked.length > 0)
  console.log(
    `${message}. Policies that stay: ${marked.length}, such as ${marked.slice(0, 5).join(', ')}`,
  );
