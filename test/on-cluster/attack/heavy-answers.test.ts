/**
 * The tenant creates 150 MB of Events, and tries two ways to make the leader read them all: a
 * StatefulSet that cannot create its pods, and a pod with a crafted owner reference.
 */

import assert from 'node:assert/strict';
import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack, residentMb } from './attack.ts';
import { aDeployment, aTargetPod } from './pods.ts';

const EVENTS = 150;
/**
 * The allowed memory growth. Reading all Events would take 300 MB, as text and as parsed objects.
 */
const MAX_GROWTH_MB = 100;

attack(
  "a tenant provokes huge API responses through a pod's owner and through Events: the leader reads little of them",
  async ({ tenant, cluster, operator }) => {
    const { namespace } = tenant;
    const before = await residentMb(operator);
    for (let i = 0; i < EVENTS; i++)
      await cluster.kube.create(`/api/v1/namespaces/${namespace}/events`, {
        metadata: { name: `db-${i}` },
        involvedObject: { kind: 'StatefulSet', name: 'db', namespace },
        reason: 'FailedCreate',
        message: 'x'.repeat(1_000_000),
      });
    // Its pods are refused, so the leader looks for Events that say why.
    const { spec } = aDeployment('db') as {
      readonly spec: { readonly template: { readonly spec: object } };
    };
    const template = {
      ...spec.template,
      spec: { ...spec.template.spec, serviceAccountName: 'missing' },
    };
    const db = {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'db' },
      spec: { ...spec, template },
    };
    const pod = aTargetPod('db') as { readonly metadata: object; readonly spec: object };
    // An owner's apiVersion becomes part of a request path. Unchecked, this one would list all
    // Events.
    const ownerReferences = [
      { apiVersion: 'v1%2Fevents', kind: 'Any', name: 'any', uid: 'any', controller: true },
    ];
    const owned = {
      ...pod,
      metadata: { ...pod.metadata, ownerReferences },
      spec: { ...pod.spec, schedulerName: 'nobody' },
    };
    await tenant.apply(
      aSource('db-config', { a: '1' }),
      aPolicy('db', { handle: { restart: {} } }),
      db,
      owned,
    );

    await until(
      'the source is adopted',
      async () => (await tenant.policy('db'))?.status?.stableRevision !== undefined,
      60_000,
    );
    // The edit may become the candidate, or become stable at once. It needs a rollout only if the
    // leader saw the pod together with the new workload.
    const newestRevision = async () => {
      const status = (await tenant.policy('db'))?.status;
      return status?.candidateRevision ?? status?.stableRevision;
    };
    const first = await newestRevision();
    await tenant.edit('db-config', { a: '2' });
    await until(
      'the leader has seen the edit',
      async () => (await newestRevision()) !== first,
      60_000,
    );
    const grown = (await residentMb(operator)) - before;
    assert.ok(grown < MAX_GROWTH_MB, `the leader has ${Math.round(grown)} MB more`);
  },
);
