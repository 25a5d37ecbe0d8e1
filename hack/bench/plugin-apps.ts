/**
 * The apps that the benchmark `plugin` reads. Each is a Deployment of two pods with a ConfigMap, a
 * generated policy and three rollouts. No operator runs, so their statuses are written here.
 */

import { hash } from 'node:crypto';
import { API_VERSION } from '../../crds/kind.ts';
import { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { HELM_RELEASE } from '../../lib/policy/last-edit.ts';
import { revisionName } from '../../lib/sources/content.ts';
import { GENERATED_LABEL } from '../../lib/workloads/pod-marks.ts';
import { metadataFor } from './fake-pods.ts';
import { aConfigMap, aCopy, aPinnedDeployment } from './fake-workloads.ts';

/**
 * The last edit of the app `failed` has changed one line, and was rolled back. That of `rolling`
 * changes every line, and waits for an approval. All other apps are healthy, and form the Helm
 * release `shop`. `bytes` is the size of the ConfigMap.
 */
export type App = { readonly namespace: string; readonly name: string; readonly bytes: number };

const REPLICAS = 2;
const ROLLOUTS = 3;
const LINE_BYTES = 32;

/** The content after that rollout. Rollout 0 stands for the first content. */
export function contentOf({ name, bytes }: App, rollout: number): string {
  const count = Math.floor(bytes / LINE_BYTES);
  const lines = Array.from({ length: count }, (_, i) => {
    const isEdited = name === 'rolling' || i === Math.floor(count / 2);
    return `key-${i}: version-${isEdited ? rollout : 0}`.padEnd(LINE_BYTES - 1, '0');
  });
  return `${lines.join('\n')}\n`;
}

function versionOf({ name }: App, rollout: number) {
  const digest = hash('sha256', `${name} ${rollout}`).slice(0, 16);
  const sources = [{ kind: 'ConfigMap' as const, name, digest }];
  return { name: revisionName(sources), sources, digest };
}

function isHealthy({ name }: App): boolean {
  return name !== 'failed' && name !== 'rolling';
}

function stableOf(app: App) {
  return versionOf(app, isHealthy(app) ? ROLLOUTS : ROLLOUTS - 1);
}

/** The live ConfigMap comes first. Then come the copies of the last two revisions. */
export function sourcesOf(app: App) {
  const { namespace, name } = app;
  const copies = [ROLLOUTS - 1, ROLLOUTS].map((rollout) =>
    aCopy(namespace, name, contentOf(app, rollout), versionOf(app, rollout).digest),
  );
  return [aConfigMap(namespace, name, contentOf(app, ROLLOUTS)), ...copies] as const;
}

/** The Deployment comes first. `sourceVersion` is the resourceVersion of the live ConfigMap. */
export function objectsOf(app: App, sourceVersion: string) {
  const { namespace, name } = app;
  const marks = { annotations: { [HELM_RELEASE]: isHealthy(app) ? 'shop' : name } };
  const workload = aPinnedDeployment(namespace, name, stableOf(app).digest, REPLICAS, marks);
  const policyName = `deployment-${name}`;
  const policy = {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: metadataFor(namespace, policyName, { labels: { [GENERATED_LABEL]: policyName } }),
    spec: { targets: { workload: { kind: 'Deployment', name } }, className: 'default' },
    status: statusOf(app, sourceVersion),
  };
  const ownerReferences = [
    {
      apiVersion: API_VERSION,
      kind: policy.kind,
      name: policyName,
      uid: policy.metadata.uid,
      controller: true,
    },
  ];
  const reloads = Array.from({ length: ROLLOUTS }, (_, before) => {
    const rollout = before + 1;
    const [from, to] = [versionOf(app, before), versionOf(app, rollout)];
    const outcome = rollout === ROLLOUTS ? policy.status.outcome : 'Succeeded';
    return {
      apiVersion: API_VERSION,
      kind: 'Reload',
      metadata: metadataFor(namespace, `${policyName}-${rollout}`, { ownerReferences }),
      spec: {
        policy: policyName,
        rollout,
        revision: to.name,
        sources: to.sources,
        from: from.name,
        fromSources: from.sources,
        summary: `ConfigMap ${name}, app`,
        changedBy: 'helm',
        reason: 'the sources changed',
      },
      status: { outcome, waves: policy.status.waves },
    };
  });
  return [...workload, policy, ...reloads] as const;
}

function statusOf(app: App, resourceVersion: string): ReloadPolicyStatus {
  const now = `${new Date().toISOString().slice(0, 19)}Z`;
  const [stable, latest] = [stableOf(app), versionOf(app, ROLLOUTS)];
  const condition = (type: string, isTrue: boolean, reason: string) => {
    return {
      type,
      status: isTrue ? 'True' : 'False',
      reason,
      message: '',
      lastTransitionTime: now,
    };
  };
  const counted = 'total managed connected assigned applied confirmed ready protected'.split(' ');
  const firstWave = { upTo: '1', pods: 1, openTime: now };
  const message = 'a pod restarted: container app ended with exit code 1';
  const failure = { revision: latest.name, rollout: ROLLOUTS, failureTime: now, message };
  const byName: Readonly<Record<string, object>> = {
    failed: {
      phase: 'Degraded',
      message,
      outcome: 'RolledBack',
      quarantined: [{ ...failure, reason: 'PodRestarted' }],
    },
    rolling: {
      phase: 'Paused',
      message: 'wave 2 of 3 is waiting for approval',
      reasons: [{ reason: 'AwaitingApproval', wave: 2, waves: 3 }],
      candidateRevision: latest.name,
      wave: 1,
    },
  };
  return ReloadPolicyStatus.parse({
    observedGeneration: 1,
    conditions: [
      condition('Ready', isHealthy(app), 'Succeeded'),
      condition('Stalled', app.name === 'failed', 'PodRestarted'),
      condition('Protected', true, 'Protected'),
    ],
    stableRevision: stable.name,
    sourceRevision: latest.name,
    rollout: ROLLOUTS,
    startTime: now,
    waves: [firstWave],
    revisions: (isHealthy(app) ? [stable] : [stable, latest]).map(({ name, sources }) => ({
      name,
      sources,
    })),
    observedSources: [{ kind: 'ConfigMap', name: app.name, resourceVersion }],
    pods: { ...Object.fromEntries(counted.map((it) => [it, REPLICAS])), refused: 0 },
    ...(byName[app.name] ?? {
      phase: 'Healthy',
      message: 'all pods are on stable',
      outcome: 'Succeeded',
    }),
  });
}
