/**
 * While no leader answers, pinning.ts has to find out whether a pod has a new pod spec, which may
 * need the config that was applied with it. This file reads the spec from the template of the pod's
 * controller. The pod's own spec cannot be used, because admission has already changed it.
 */

import { hash } from 'node:crypto';
import { findByName, type Kube, pathIn, pathOf } from '../../lib/kube/client.ts';
import { controllerIn } from '../../lib/kube/pod-marks.ts';
import type { PodManifest } from '../../lib/kube/pod-spec.ts';
import { REPLICA_SETS } from '../../lib/kube/replica-sets.ts';
import { digestSpec } from '../../lib/kube/template-digests.ts';
import { templateOf } from '../../lib/kube/templates.ts';
import type { RawWorkload } from '../../lib/kube/workloads.ts';

/**
 * Resolves to the digest of the spec, or to null if it cannot be read in time. It never rejects.
 */
export type ReadSpec = (namespace: string, pod: PodManifest) => Promise<string | null>;

/** If this makes the first review of a pod late, the repeated review joins the same request. */
const OPTIONS = { timeoutMs: 750 };
/** Anybody can send a review, so the requests that reviews cause are limited. */
const MAX_IN_FLIGHT = 8;
const MAX_REMEMBERED = 1_000;

export function createSpecReader(kube: Pick<Kube, 'get' | 'list'>): ReadSpec {
  const inFlight = new Map<string, Promise<string | null>>();
  /** By template. If a later read is slow, that pod still gets the same config as the others. */
  const remembered = new Map<string, string>();
  return async (namespace, pod) => {
    const controller = controllerIn(pod.metadata?.ownerReferences ?? []);
    if (controller === undefined) return null;
    const key = `${namespace}/${controller.kind}/${controller.name}`;
    if (!inFlight.has(key) && inFlight.size < MAX_IN_FLIGHT) {
      const read = readDigest(namespace, controller.kind, controller.name).catch(() => null);
      inFlight.set(
        key,
        read.finally(() => inFlight.delete(key)),
      );
    }
    const digest = (await inFlight.get(key)) ?? null;
    // A forged review can have names of any length, so only their hash is kept.
    const template = hash('sha256', `${key}/${controller.uid}/${templateOf(pod.metadata ?? {})}`);
    if (digest === null) return remembered.get(template) ?? null;
    if (remembered.size >= MAX_REMEMBERED) remembered.clear();
    remembered.set(template, digest);
    return digest;
  };

  async function readDigest(namespace: string, kind: string, name: string): Promise<string | null> {
    const spec = (await readController(namespace, kind, name))?.spec?.template?.spec;
    return spec === undefined ? null : digestSpec(spec);
  }

  async function readController(namespace: string, kind: string, name: string) {
    // The webhook may list ReplicaSets, but not get them.
    if (kind === 'ReplicaSet')
      return await findByName<RawWorkload>(kube, pathIn(REPLICA_SETS, namespace), name, OPTIONS);
    if (kind !== 'StatefulSet' && kind !== 'DaemonSet') return null;
    const resource = { apiVersion: 'apps/v1', plural: `${kind.toLowerCase()}s` };
    return await kube.get<RawWorkload>(pathOf(resource, { namespace, name }), OPTIONS);
  }
}
