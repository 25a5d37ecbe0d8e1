/** The labels and annotations by which Argo CD knows the Application of an object. */

import type { Labels, Metadata } from '../kube/client.ts';
import { cut } from '../text/cut.ts';

export const TRACKING_ID = 'argocd.argoproj.io/tracking-id';
const INSTALLATION_ID = 'argocd.argoproj.io/installation-id';
/** Argo CD's default label, and the one that its Helm chart configures. */
export const TRACKING_LABELS = ['app.kubernetes.io/instance', 'argocd.argoproj.io/instance'];
export const TRACKING_ANNOTATIONS = [TRACKING_ID, INSTALLATION_ID];

/** An Application's name can begin with its namespace. */
const MAX_NAME_LENGTH = 320;

/** `TRACKING_ID` has only the Application's name here. Its other parts name the object itself. */
export type ArgoCdMarks = { readonly labels: Labels; readonly annotations: Labels };

export function readMarks({ labels = {}, annotations = {} }: Metadata): ArgoCdMarks {
  const pick = (from: Labels, keys: readonly string[]) =>
    Object.fromEntries(
      keys.flatMap((key) => {
        const value = key === TRACKING_ID ? from[key]?.split(':')[0] : from[key];
        return value ? [[key, cut(value, MAX_NAME_LENGTH)]] : [];
      }),
    );
  return {
    labels: pick(labels, TRACKING_LABELS),
    annotations: pick(annotations, TRACKING_ANNOTATIONS),
  };
}

/**
 * Undefined unless Argo CD has applied the workload. The marks alone do not prove that: most Helm
 * charts set the label, and other operators copy annotations to the workloads that they create.
 */
export function readWorkloadMarks(kind: string, metadata: Metadata): ArgoCdMarks | undefined {
  const { name, namespace, annotations, managedFields = [] } = metadata;
  const isTracked =
    annotations?.[TRACKING_ID]?.endsWith(`/${kind}:${namespace}/${name}`) ||
    managedFields.some(({ manager }) => manager?.startsWith('argocd'));
  const marks = isTracked ? readMarks(metadata) : undefined;
  return Object.keys({ ...marks?.labels, ...marks?.annotations }).length > 0 ? marks : undefined;
}
