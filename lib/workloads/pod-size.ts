/**
 * The size limits for the spec of a pod or a pod template. A larger spec is not analysed, and
 * its pods are reported as unprotected. See
 * docs/design/decisions/0031-tenants-have-general-limits.md.
 */

import type { Metadata } from '../kube/client.ts';
import { isObject, pickFields } from '../text/json.ts';
import {
  isCommandMount,
  isSidecarContainer,
  isSidecarMount,
  MAX_COMMANDS,
  MAX_CONTAINERS,
} from './pod-marks.ts';
import { type Container, isLiveVolume, type PodSpec } from './pod-spec.ts';

/** The most fields and list items, at all depths together. A variable from a ConfigMap has six. */
export const MAX_SPEC_VALUES = 10_000;

/** Injection copies a mount's paths several times. */
const MAX_PATH_LENGTH = 4096;

export const TOO_LARGE_MESSAGE = `the pod's spec has more than ${MAX_SPEC_VALUES} fields and list items, or a mount path of over ${MAX_PATH_LENGTH} characters: shorten that path, or the longest lists, for example with envFrom`;

export const POD_TOO_LARGE_MESSAGE =
  'the pod is too large for the webhook: remove annotations or labels, or shorten its spec';

/** With about this many labels and annotations, a pod's review is over the webhook's size limit. */
const MAX_METADATA_ENTRIES = 25_000;

export function isMetadataTooLarge({ labels = {}, annotations = {} }: Metadata): boolean {
  return Object.keys(labels).length + Object.keys(annotations).length > MAX_METADATA_ENTRIES;
}

/** The count stops at the limit. */
export function isSpecTooLarge(spec: unknown, limit = MAX_SPEC_VALUES): boolean {
  const unvisited = [spec].filter(isObject);
  let count = 0;
  for (let value = unvisited.pop(); value !== undefined; value = unvisited.pop()) {
    const children: readonly unknown[] = Array.isArray(value) ? value : Object.values(value);
    count += children.length;
    if (count > limit || isLongPath(value['mountPath']) || isLongPath(value['subPath']))
      return true;
    for (const child of children) if (isObject(child)) unvisited.push(child);
  }
  return false;
}

function isLongPath(path: unknown): boolean {
  return typeof path === 'string' && path.length > MAX_PATH_LENGTH;
}

/**
 * Stands in for a spec that is too large. It still shows the pod's node, probes and sidecars: a pod
 * can outgrow the limit after our webhook has changed it, and must then keep getting its config.
 */
export function outlineSpec(spec: Partial<PodSpec> = {}): PodSpec {
  const { initContainers = [], containers = [], volumes = [] } = spec;
  return {
    ...pickFields(spec, ['nodeName', 'restartPolicy', 'securityContext']),
    initContainers: initContainers.slice(0, MAX_CONTAINERS).map(outlineContainer),
    containers: containers.slice(0, MAX_CONTAINERS).map(outlineContainer),
    volumes: volumes.filter(isLiveVolume).slice(0, 1),
  };
}

function outlineContainer(container: Container): Container {
  const { volumeMounts = [] } = container;
  const commands = volumeMounts.filter(isCommandMount).slice(0, MAX_COMMANDS);
  const ownMounts =
    commands.length > 0 ? commands : volumeMounts.filter(isSidecarMount).slice(0, 1);
  return {
    ...pickFields(container, ['name', 'image', 'restartPolicy']),
    // A container that is left out may have this policy, so no termination message is quoted.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    ...pickFields(container, ['startupProbe', 'livenessProbe', 'readinessProbe']),
    volumeMounts: isSidecarContainer(container) ? ownMounts : [],
  };
}
