/** Test fixtures for the CLI: policies, their statuses, and Reloads (the records of rollouts). */

import type { Reload } from '../../crds/reload.ts';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Acknowledged, Progress } from '../../lib/model/situation.ts';
import { type RequestAnswer, toRequestStatus } from '../../lib/policy/request-answer.ts';

export const NOW = Date.parse('2026-11-02T10:45:00Z');
export const STABLE = '3f2a9c01d2e4b6a8';
export const CANDIDATE = '9c01d2e4b6a83f2a';

/** A policy of three waves, as the API server gives it. */
export function aPolicy(status: ReloadPolicyStatus, name = 'web', spec: object = {}): ReloadPolicy {
  return ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: {
      name,
      namespace: 'shop',
      uid: name,
      resourceVersion: '1',
      generation: 1,
      creationTimestamp: '2026-11-02T07:40:00Z',
    },
    spec: {
      sources: [{ configMap: { name: 'web-config' } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle: { signal: { process: 'nginx', container: 'nginx' } },
      waves: [{ upTo: 1, bake: '2s' }, { upTo: '50%', approval: 'Required' }, { upTo: '100%' }],
      ...spec,
    },
    status,
  });
}

export const counts = {
  total: 5,
  managed: 4,
  connected: 4,
  assigned: 4,
  applied: 4,
  confirmed: 4,
  upToDate: 4,
  refused: 0,
  ready: 5,
};

/** Nothing to do, and nothing was ever rolled out. */
export const healthy: ReloadPolicyStatus = {
  phase: 'Healthy',
  message: 'every pod is on stable',
  stableRevision: STABLE,
  rollout: 0,
  pods: { ...counts, protected: 4 },
};

/** Rollout 7: its canary has passed, and two pods are in the second wave. */
export const rolling: ReloadPolicyStatus = {
  phase: 'Progressing',
  message: 'wave 2 of 3 is baking',
  stableRevision: STABLE,
  candidateRevision: CANDIDATE,
  rollout: 7,
  wave: 2,
  ...remembering({ startedBy: { kind: 'Edit' } }),
  waves: [
    { upTo: '1', pods: 1, openTime: '2026-11-02T10:42:00Z', passTime: '2026-11-02T10:42:04Z' },
    { upTo: '50%', pods: 2, openTime: '2026-11-02T10:43:00Z', approvedBy: 'alice' },
  ],
  pods: { ...counts, assigned: 2, applied: 1, confirmed: 1, upToDate: 1, refused: 1 },
  failedPods: [
    {
      name: 'web-b',
      message: `refused ${CANDIDATE}: nginx master 7 kept its workers 12, 13 for 3s after SIGHUP`,
    },
  ],
};

export function aReload(
  rollout: number,
  spec: Partial<Reload['spec']> = {},
  status: NonNullable<Reload['status']> = {},
): Reload {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'Reload',
    metadata: {
      name: `web-${rollout}`,
      namespace: 'shop',
      uid: String(rollout),
      resourceVersion: '1',
      creationTimestamp: '2026-11-02T10:42:00Z',
    },
    spec: {
      policy: 'web',
      rollout,
      revision: CANDIDATE,
      from: STABLE,
      changedBy: 'kubectl-client-side-apply',
      reason: 'the sources changed',
      ...spec,
    },
    status,
  };
}

/** A partial status that sets only `memory.progress`, the operator's internal rollout state. */
export function remembering(progress: Partial<Progress>): ReloadPolicyStatus {
  return { memory: { progress } };
}

/** An action of alice that the operator has accepted. */
export function anAction(
  verb: Acknowledged['verb'],
  fields: Partial<Acknowledged> = {},
): Acknowledged {
  return { verb, wave: null, by: 'alice', reason: null, at: 0, refused: null, ...fields };
}

/** A ReloadRequest that the operator has answered. It has only the status. */
export function anAnswer(answer: RequestAnswer = { refused: null }) {
  return { status: toRequestStatus(answer, 0) };
}

export const pausedByUser: ReloadPolicyStatus = {
  ...rolling,
  ...remembering({ actions: [anAction('pause')] }),
};

export const NO_SURROUNDINGS = { sources: new Map(), classOf: () => undefined };
