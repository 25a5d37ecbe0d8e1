/**
 * A fleet of namespaces in memory, with one policy each. The policies coordinate through the real
 * operator/observe/policies/fleets.ts, and only its `takeOutdated` wakes one that waits for
 * another.
 */

import type { z } from 'zod';
import type { FleetSpec } from '../../../crds/fleet.ts';
import { ReloadClassSpec, type ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Policy, RevisionRequest } from '../../../lib/model/situation.ts';
import { readMembership } from '../../../lib/policy/fleet-membership.ts';
import { createFleets, type Fleets } from '../../../operator/observe/policies/fleets.ts';
import { observeSharedChanges } from '../../../operator/observe/policies/shared-changes.ts';
import type { FakeCluster } from './fake-cluster.ts';
import { createRestartingCluster } from './replaced-pods.ts';
import { isSameData } from './same-data.ts';

/**
 * One namespace. `stage` is its label, and `annotation` is `fleetreload.dev/change` on ConfigMap
 * web.
 */
export type Tenant = FakeCluster & {
  name: string;
  stage: string;
  annotation: string;
  writes: number;
};

export const ALICE = { by: 'alice', reason: 'a test' };

export class ManyNamespaces {
  readonly tenants: Tenant[] = [];
  /** Undefined: the class does not exist. */
  classSpec: ReloadClassSpec | undefined;
  now = 1_000_000;
  /** A test's assertions after each second. */
  check = (): void => {};
  private fleets = this.lead();

  constructor(fleet: z.input<typeof FleetSpec> = {}) {
    this.classSpec = ReloadClassSpec.parse({ fleet: { sources: ['ConfigMap/web'], ...fleet } });
  }

  add(stage = '', policy: Partial<Policy> = {}, replicas = 3): Tenant {
    const name = `tenant-${this.tenants.length}`;
    const pods = createRestartingCluster(replicas, 'good 1', 'Deployment', policy);
    const tenant: Tenant = Object.assign(pods, { name, stage, annotation: '', writes: 0 });
    const observeAlone = tenant.situation.bind(tenant);
    tenant.situation = () => {
      const situation = { ...observeAlone(), fleet: this.observe(tenant) };
      return this.fleets.withAnswers(toPolicy(tenant), situation);
    };
    const reconcileAlone = tenant.reconcile.bind(tenant);
    tenant.reconcile = () => {
      const before = [tenant.progress, tenant.last?.fleet];
      const planned = reconcileAlone();
      this.fleets.claim(toPolicy(tenant), planned);
      this.fleets.release(name);
      if (!isSameData(before, [tenant.progress, tenant.last?.fleet])) tenant.writes++;
      return planned;
    };
    this.tenants.push(tenant);
    return tenant;
  }

  /** Plays up to `seconds` seconds. Stops and returns true as soon as `isDone` does. */
  async runs(seconds: number, isDone: () => boolean = () => false): Promise<boolean> {
    for (let i = 0; i < seconds && !isDone(); i++, this.now += 1_000) {
      const outdated = this.fleets.takeOutdated();
      for (const tenant of this.tenants) {
        tenant.now = this.now;
        if (outdated.includes(`${tenant.name}/web`)) tenant.reconciledInputs = null;
        await tenant.driver.playSecond(tenant);
      }
      this.check();
    }
    return isDone();
  }

  edit(text: string, tenants: readonly Tenant[] = this.tenants): void {
    for (const tenant of tenants) tenant.text = text;
  }

  /** How many pods have the text, in each namespace. */
  count(text: string): readonly number[] {
    return this.tenants.map((tenant) => tenant.with(text));
  }

  restartLeader(): void {
    this.fleets = this.lead();
    for (const tenant of this.tenants) tenant.takeOver(true);
  }

  private lead(): Fleets {
    return createFleets({
      listPolicies: () => this.tenants.map(toPolicy),
      fleetLabelsOf: () => ({ name: 'shops', stage: '' }),
      classOf: () => this.classSpec,
      isStalled: ({ metadata }) =>
        this.tenants.some((it) => it.name === metadata.uid && it.failingSince !== null),
      leaderSince: this.now,
      now: () => this.now,
    });
  }

  private observe({ stage, annotation, last, progress, source, contents }: Tenant) {
    const membership = readMembership({ name: 'shops', stage }, () => this.classSpec);
    if (membership === null) return undefined;
    return observeSharedChanges({
      membership,
      stored: last?.fleet,
      progress,
      live: source.kind === 'present' ? (contents.get(source.revision) ?? null) : null,
      annotations: new Map([['ConfigMap/web', annotation]]),
      revisions: [progress?.stable, progress?.candidate].flatMap(
        (name) => contents.get(name ?? '') ?? [],
      ),
      digestInFleet: (_, __, { digest }) => `id-${digest}`,
      now: this.now,
    });
  }
}

/** The tenant's pod reloads, and must not be replaced. Call this before the first second. */
export function makeOnlyPod(tenant: Tenant): void {
  Object.assign(tenant, { hasRestartOn: true, onlyReloads: true, isGenerated: true });
  const observe = tenant.situation.bind(tenant);
  tenant.situation = () => ({ ...observe(), harm: 'OnlyPodHoldsState' });
}

/** By default, this retries the tenant's last rollout. */
export function request(tenant: Tenant, fields: Partial<RevisionRequest> = {}): void {
  const rollout = tenant.progress?.rollout ?? 0;
  const retry = { kind: 'retry', revision: '', rollout, missing: null } as const;
  tenant.requests = [{ reload: `request-${tenant.now}`, ...retry, ...ALICE, ...fields }];
}

export function listReasons({ progress }: Tenant): readonly string[] {
  return progress?.reasons.map(({ reason }) => reason) ?? [];
}

function toPolicy({ name, last, workload }: Tenant): ReloadPolicy {
  return {
    metadata: { uid: name, namespace: name, name: 'web' },
    status: { pods: { managed: workload.wanted }, memory: { fleet: last?.fleet } },
  } as ReloadPolicy;
}
