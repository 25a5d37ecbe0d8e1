/** Produces the tracing spans of an in-memory rollout, for spans.test.ts and the demo's picture. */

import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  rolloutSpans,
  type Span,
  type Stage,
  stageOf,
} from '../../../operator/report/traces/spans.ts';
import type { FakeCluster } from './fake-cluster.ts';
import { measureGates } from './gate-results.ts';
import { apply, askedPods, refuse } from './scripted-pods.ts';

type TraceOptions = {
  /** Why the pod refuses its assignment, or undefined if it applies it. */
  readonly refusalOf?: (pod: TargetPod, second: number) => string | undefined;
  /** Called before each reconcile, so that the caller can change the fake cluster. */
  readonly happen?: (second: number) => void;
};

const POLICY = { uid: 'u', namespace: 'shop', name: 'web' };

/**
 * Runs one reconcile a second, and returns the spans. Assigned pods answer before the next
 * reconcile, and all gates pass.
 */
export function trace(
  fake: FakeCluster,
  seconds: number,
  { refusalOf = () => undefined, happen = () => {} }: TraceOptions = {},
): readonly Span[] {
  const spans: Span[] = [];
  let stage: Stage | null = null;
  for (let second = 0; second < seconds; second++) {
    happen(second);
    measureGates(fake);
    const situation = fake.situation();
    const { progress: after } = fake.reconcile();
    spans.push(...rolloutSpans({ policy: POLICY, situation, after, stage }));
    stage = stageOf(after, stage, fake.now);
    for (const targetPod of askedPods(fake)) {
      const refusal = refusalOf(targetPod, second);
      if (refusal === undefined) apply(fake, targetPod);
      else refuse(fake, targetPod, refusal);
    }
    fake.now += 1_000;
  }
  return spans;
}
