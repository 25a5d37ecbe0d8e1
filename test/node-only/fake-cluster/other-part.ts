/**
 * A part of a pod that has a say in its Ready condition, apart from the app: a load balancer's
 * readiness gate, or a mesh's proxy. It checks the app on its own. On config that contains `wrong`,
 * that check and all requests fail, but the app's own probe passes.
 */

import type { Pod } from '../../../lib/workloads/pods.ts';
import type { FakeCluster } from './fake-cluster.ts';
import { countFailures, isProbeDue, type ReadinessProbe } from './readiness-probe.ts';

export type OtherPart = {
  readonly kind: 'gate' | 'container';
  /** The operator cannot see these times of a gate. */
  readonly check: ReadinessProbe;
};

/** Whether the app's container is ready, whatever the pod's Ready condition says. */
export function isAppReady({ parts }: FakeCluster, { uid, readySince }: Pod): boolean {
  return parts.get(uid)?.isAppReady ?? readySince !== undefined;
}

/** Runs the part's check if it is due. Returns whether the pod is Ready. */
export function runOtherPart(
  fake: FakeCluster,
  { uid }: Pod,
  text: string,
  isUp: boolean,
): boolean {
  const { app, down, parts, now } = fake;
  if (app.otherPart === null) return isUp;
  const { check } = app.otherPart;
  if (text.includes('wrong')) down.add(uid);
  const before = parts.get(uid)?.failures ?? check.failureThreshold;
  const failures = isProbeDue(check, uid, now)
    ? countFailures(check, before, !down.has(uid))
    : before;
  parts.set(uid, { isAppReady: isUp, failures });
  return isUp && failures < check.failureThreshold;
}

/** What the operator keeps of the part. */
export function observeParts({ app, parts }: FakeCluster, { uid }: Pod): Partial<Pod> {
  if (app.otherPart === null) return {};
  const { kind, check } = app.otherPart;
  const ready = (parts.get(uid)?.failures ?? Infinity) < check.failureThreshold;
  if (kind === 'gate') return { readinessGates: { failing: ready ? null : 'example.com/healthy' } };
  return { nativeSidecars: [{ name: 'proxy', ready, id: uid, starts: [], endedAt: null }] };
}
