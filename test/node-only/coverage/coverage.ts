/** Checks whether the webhook can pin the pods of real Helm charts. This is not code coverage. */

import { randomUUID } from 'node:crypto';
import { API_VERSION } from '../../../crds/kind.ts';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { isPinOf } from '../../../lib/sources/revisions.ts';
import { type PodManifest, type Referring, referencesIn } from '../../../lib/workloads/pod-spec.ts';
import { createPinning } from '../../../operator/webhook/pinning.ts';

/** The pod template of a real chart, reduced to what injection looks at, with neutral names. */
export type Shape = { readonly id: string; readonly kind: string; readonly pod: PodManifest };

/**
 * `missing` says why the shape cannot be managed. It is null if every ConfigMap and Secret is
 * pinned.
 */
export type Covered = { readonly id: string; readonly missing: string | null };

/** Kubernetes puts these in every namespace. They are not app config. */
const BUILT_IN_SOURCES = ['ConfigMap/kube-root-ca.crt'];

const pin = createPinning({ askSlot: async () => 'away', newSlot: randomUUID });

/** Runs the webhook's code on the pod, with a policy that has only targets. */
export async function cover({ id, kind, pod }: Shape): Promise<Covered> {
  const sources = referencesIn(pod.spec as Referring).filter(
    (source) => !BUILT_IN_SOURCES.includes(source),
  );
  if (kind === 'Job' || kind === 'CronJob')
    return { id, missing: `each pod of a ${kind} reads its config as it starts` };
  const policy = ReloadPolicy.safeParse(policyOver(sources));
  if (!policy.success)
    return {
      id,
      missing: policy.error.issues
        .map(({ path, message }) => `${path.join('.')}: ${message}`)
        .join('; '),
    };
  const pinning = await pin({ policy: policy.data, pod, dryRun: true });
  if (pinning.kind !== 'pinned') return { id, missing: pinning.message };
  const unpinned = referencesIn(pinning.pod.spec as Referring).filter(
    (ref) => !BUILT_IN_SOURCES.includes(ref) && !sources.some((it) => isPinned(it, ref)),
  );
  return { id, missing: unpinned.length === 0 ? null : `${unpinned.join(', ')}: not pinned` };
}

function isPinned(source: string, ref: string): boolean {
  const [[kind, name = ''], [other, pinned = '']] = [source.split('/'), ref.split('/')];
  return kind === other && isPinOf(name, pinned);
}

/** A policy after the operator has discovered these sources. */
function policyOver(sources: readonly string[]): object {
  const revision = '0123456789abcdef';
  return {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name: 'web', namespace: 'shop', uid: 'web', resourceVersion: '1' },
    spec: { targets: { selector: { matchLabels: { app: 'web' } } } },
    status: {
      stableRevision: revision,
      revisions: [
        {
          name: revision,
          sources: sources.map((source) => ({ ...nameOf(source), digest: revision })),
        },
      ],
    },
  };
}

function nameOf(source: string): { readonly kind: string; readonly name: string } {
  const [kind = '', name = ''] = source.split('/');
  return { kind, name };
}
