/** Test fixtures: policies of the fleet `shops`, which share ConfigMap/base. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { SharedChange } from '../../lib/model/fleet.ts';
import { aPolicy, CANDIDATE, healthy, NOW } from './objects.ts';

const CHANGE: SharedChange = {
  source: 'ConfigMap/base',
  digest: CANDIDATE,
  id: '1a2b3c4d5e6f7a8b',
  name: null,
  revision: CANDIDATE,
  arrivedAt: NOW,
  state: 'Waiting',
  since: NOW,
};

/** A null `change` has not arrived. */
export function aMember(
  namespace: string,
  change: Partial<SharedChange> | null,
  status: ReloadPolicyStatus = {},
  { stage = 1, name = 'shops' } = {},
): ReloadPolicy {
  const fleet = {
    name,
    stage,
    changes: change === null ? [] : [{ ...CHANGE, ...change }],
    sources: { [change?.source ?? CHANGE.source]: '' },
    replacesSince: null,
    waits: null,
    isHeld: false,
    canProve: true,
    skippedStage: null,
  };
  const policy = aPolicy({ ...healthy, sourceRevision: CANDIDATE, ...status, memory: { fleet } });
  return { ...policy, metadata: { ...policy.metadata, namespace, uid: namespace } };
}

/** Replaces the changes of a member, oldest first. */
export function withChanges(
  member: ReloadPolicy,
  ...changes: readonly Partial<SharedChange>[]
): ReloadPolicy {
  const record = member.status?.memory?.fleet;
  if (record === undefined) return member;
  const fleet = { ...record, changes: changes.map((it) => ({ ...CHANGE, ...it })) };
  return { ...member, status: { ...member.status, memory: { fleet } } };
}

/** The change has passed stage 1, and has failed in one namespace of stage 2. */
export function aStoppedFleet(size: number): readonly ReloadPolicy[] {
  const message = 'web-7d4b9-x2k8q restarted: container app ended with exit code 1';
  const failure = {
    revision: CANDIDATE,
    rollout: 1,
    failureTime: '2026-11-02T10:44:00Z',
    reason: 'PodRestarted',
    message,
  };
  const stopped: ReloadPolicyStatus = {
    phase: 'Paused',
    reasons: [
      { reason: 'RevisionWaits', revision: CANDIDATE },
      { reason: 'FleetStopped', text: '1' },
    ],
  };
  return [
    aMember('staging', { state: 'Done' }, { stableRevision: CANDIDATE }),
    aMember(
      'shop-eu',
      { state: 'Failed' },
      {
        phase: 'Degraded',
        message,
        reasons: [{ reason: 'PodRestarted', revision: CANDIDATE, text: message }],
        rollout: 1,
        outcome: 'RolledBack',
        waves: [{ upTo: '1', pods: 1, openTime: '2026-11-02T10:43:38Z' }],
        quarantined: [failure],
      },
      { stage: 2 },
    ),
    aMember('shop-us', {}, stopped, { stage: 2 }),
    ...Array.from({ length: size - 4 }, (_, i) =>
      aMember(`tenant-${i + 1}`, {}, stopped, { stage: 3 }),
    ),
    aMember('warehouse', null, {}, { stage: 3 }),
  ];
}
