/** Builds the objects of a protected Deployment, for `store` in fake-pods.ts. */

import { COPY_LABEL, keptName, SOURCE_ANNOTATION } from '../../lib/sources/revisions.ts';
import { SLOT_ANNOTATION, TEMPLATE_HASH } from '../../lib/workloads/pod-marks.ts';
import { SET_ANNOTATIONS } from '../../lib/workloads/replica-sets.ts';
import { containerNamed, type FakePod, metadataFor, readyPod } from './fake-pods.ts';

/** The hash of each Deployment's pod template. */
export const HASH = '7d4b9c6f58';

export function aConfigMap(namespace: string, name: string, content: string, marks = {}) {
  const metadata = metadataFor(namespace, name, marks);
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { app: content } };
}

/** The operator's immutable copy of the ConfigMap `name`. */
export function aCopy(namespace: string, name: string, content: string, digest: string) {
  const marks = {
    labels: { [COPY_LABEL]: 'revision' },
    annotations: { [SOURCE_ANNOTATION]: name },
  };
  return { ...aConfigMap(namespace, keptName(name, digest), content, marks), immutable: true };
}

/**
 * A Deployment that mounts the ConfigMap of its name, its ReplicaSet, and pods that are pinned to a
 * copy of the ConfigMap. `marks` are labels and annotations of the Deployment.
 */
export function aPinnedDeployment(
  namespace: string,
  name: string,
  digest: string,
  replicas: number,
  marks = {},
) {
  const labels = { app: name, 'app.kubernetes.io/managed-by': 'Helm' };
  const hashed = { ...labels, [TEMPLATE_HASH]: HASH };
  const specWith = (configMap: string) => ({
    containers: [
      { ...containerNamed('app'), volumeMounts: [{ name: 'config', mountPath: '/etc/app' }] },
    ],
    volumes: [{ name: 'config', configMap: { name: configMap } }],
  });
  const controller = (kind: string, metadata: FakePod['metadata'], matchLabels: object) => ({
    apiVersion: 'apps/v1',
    kind,
    metadata,
    spec: {
      replicas,
      selector: { matchLabels },
      template: { metadata: { labels: matchLabels }, spec: specWith(name) },
    },
    status: {
      observedGeneration: 1,
      replicas,
      readyReplicas: replicas,
      availableReplicas: replicas,
      ...(kind === 'Deployment' && { updatedReplicas: replicas }),
    },
  });
  const ownedBy = ({ apiVersion, kind, metadata }: ReturnType<typeof controller>) => ({
    labels: hashed,
    ownerReferences: [
      { apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true },
    ],
  });
  const deployment = controller('Deployment', metadataFor(namespace, name, marks), labels);
  const annotations = { [SET_ANNOTATIONS.revision]: '1', [SET_ANNOTATIONS.desired]: `${replicas}` };
  const set = controller(
    'ReplicaSet',
    metadataFor(namespace, `${name}-${HASH}`, { ...ownedBy(deployment), annotations }),
    hashed,
  );
  const pods = Array.from({ length: replicas }, (_, i) => {
    const metadata = metadataFor(namespace, `${name}-${HASH}-${i}`, {
      ...ownedBy(set),
      annotations: { [SLOT_ANNOTATION]: `${name}-${i}` },
    });
    return readyPod(metadata, specWith(keptName(name, digest)));
  });
  return [deployment, set, ...pods] as const;
}
