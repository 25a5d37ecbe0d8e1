import type { Ack, StepsMs } from '../../lib/protocol/protocol.ts';
import type { TargetPod } from '../../lib/model/situation.ts';
import {
  reloadSpans,
  rolloutSpans,
  type Stage,
  stageOf,
  type Span,
} from '../../operator/report/traces/spans.ts';
import type { Fleet } from './fleet.ts';
import { measureGates } from './gate-results.ts';
import { apply, askedPods, refuse } from './scripted-pods.ts';

/** Without `stepsMs` the sidecar measures no steps. */
type Answer = { readonly tookMs: number; readonly stepsMs?: StepsMs; readonly refusal?: string };
type Happenings = {
  readonly answer: (pod: TargetPod, second: number) => Answer;
  readonly happen?: (second: number) => void;
};

const POLICY = { uid: 'u', namespace: 'shop', name: 'web' };

/** The spans of so many seconds, with a pass in each. Pods that are asked answer before the next one, and gates that are measured hold. */
export function trace(
  fleet: Fleet,
  seconds: number,
  { answer, happen = () => {} }: Happenings,
): readonly Span[] {
  const spans: Span[] = [];
  let stage: Stage | null = null;
  for (let second = 0; second < seconds; second++) {
    happen(second);
    measureGates(fleet);
    const situation = fleet.situation();
    const { progress: after } = fleet.reconcile();
    spans.push(
      ...rolloutSpans({ policy: POLICY, situation, after, stage, replaced: null, pods: new Map() }),
    );
    stage = stageOf(after, stage, fleet.now);
    for (const targetPod of askedPods(fleet)) {
      const { tookMs, stepsMs, refusal } = answer(targetPod, second);
      const ack = { ...ackOf(targetPod, tookMs, refusal), stepsMs };
      const pod = { uid: targetPod.uid, namespace: 'shop', name: targetPod.name };
      const of = {
        uid: POLICY.uid,
        waves: after.waves,
        pods: fleet.scriptedPods.size,
        askedAt: fleet.now,
      };
      spans.push(...reloadSpans({ ...of, pod, now: fleet.now + tookMs }, ack));
      if (refusal === undefined) apply(fleet, targetPod);
      else refuse(fleet, targetPod, refusal);
    }
    fleet.now += 1_000;
  }
  return spans;
}

function ackOf({ asked }: TargetPod, tookMs: number, refusal: string | undefined): Ack {
  const { revision = '', attempt = '' } = asked ?? {};
  const outcome =
    refusal === undefined
      ? ({ kind: 'applied', proof: 'Confirmed', agoMs: 0 } as const)
      : ({ kind: 'refused', because: refusal, agoMs: 0 } as const);
  const took = refusal === undefined ? tookMs : null;
  return {
    type: 'ack',
    epoch: [1, 1],
    revision,
    content: revision,
    attempt,
    outcome,
    running: revision,
    firedAt: 1,
    tookMs: took,
  };
}
