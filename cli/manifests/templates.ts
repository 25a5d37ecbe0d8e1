import { z } from 'zod';
import type { PodManifest } from '../../lib/inject/pod-spec.ts';

/** A pod, or the pod template of a workload, from a file. */
export type PodTemplateRef = {
  /** The object's kind and name, such as `Deployment web`. */
  readonly label: string;
  readonly namespace: string | undefined;
  readonly pod: PodManifest;
  /** Returns a copy of the object with another pod template. */
  readonly with: (pod: PodManifest) => unknown;
};

const TEMPLATE_PATHS: Readonly<Record<string, readonly string[]>> = {
  Pod: [],
  Deployment: ['spec', 'template'],
  StatefulSet: ['spec', 'template'],
  DaemonSet: ['spec', 'template'],
  ReplicaSet: ['spec', 'template'],
  Job: ['spec', 'template'],
  CronJob: ['spec', 'jobTemplate', 'spec', 'template'],
};

const Container = z.looseObject({
  name: z.string(),
  volumeMounts: z.array(z.looseObject({ name: z.string(), mountPath: z.string() })).optional(),
  env: z.array(z.looseObject({ name: z.string() })).optional(),
  envFrom: z.array(z.looseObject({})).optional(),
  ports: z.array(z.looseObject({})).optional(),
});

const KindAndMetadata = z.object({
  kind: z.string(),
  metadata: z.object({ name: z.string(), generateName: z.string(), namespace: z.string() }).partial().optional(),
});

/** Only the fields that injection reads are checked. The API server validates the rest. */
const PodShape = z.looseObject({
  metadata: z.looseObject({ labels: z.record(z.string(), z.string()).optional() }).optional(),
  spec: z.looseObject({
    containers: z.array(Container).min(1),
    initContainers: z.array(Container).optional(),
    volumes: z.array(z.looseObject({ name: z.string() })).optional(),
  }),
});

/** Returns null if the kind has no pod template, and an error message if the template is malformed. */
export function findPodTemplate(object: unknown): PodTemplateRef | string | null {
  const { kind = '', metadata = {} } = KindAndMetadata.safeParse(object).data ?? {};
  const path = TEMPLATE_PATHS[kind];
  if (!path) return null;
  const label = `${kind} ${metadata.name ?? metadata.generateName ?? 'without a name'}`;
  const pod = path.reduce<unknown>((at, key) => (at as Record<string, unknown> | undefined)?.[key], object);
  const issue = PodShape.safeParse(pod).error?.issues[0];
  if (issue) return `${label}: ${[...path, ...issue.path].join('.')}: ${issue.message}`;
  return { label, namespace: metadata.namespace, pod: pod as PodManifest, with: (other) => replaceAt(object, path, other) };
}

function replaceAt(object: unknown, [key, ...path]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value;
  const values = object as Readonly<Record<string, unknown>>;
  return { ...values, [key]: replaceAt(values[key], path, value) };
}
