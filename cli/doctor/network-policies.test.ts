/**
 * Tests how doctor finds NetworkPolicies that cut sidecars off. A sidecar needs egress to the
 * operator (TCP port 8443, named `link`) and to the cluster's DNS (UDP port 53).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeMissingRules,
  type EgressRule,
  findMissingRules,
  type NetworkPolicy,
} from './network-policies.ts';

const OPERATOR = {
  namespace: 'fleet-reload-system',
  namespaceLabels: { team: 'platform' },
  podLabels: { 'app.kubernetes.io/name': 'fleet-reload' },
};
const WEB = { matchLabels: { app: 'web' } };

const deny = (spec: Partial<NetworkPolicy['spec']> = {}): NetworkPolicy => ({
  metadata: { name: 'default-deny', namespace: 'shop' },
  spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'], ...spec },
});
const allow = (rule: EgressRule) => deny({ egress: [rule] });
const findMissing = (...policies: readonly NetworkPolicy[]) =>
  findMissingRules(policies, [{ app: 'web' }, { app: 'web', zone: 'b' }], OPERATOR);

const CASES: readonly (readonly [NetworkPolicy, missingPorts: readonly number[], why: string])[] = [
  [deny(), [8443, 53], 'all egress is denied'],
  [deny({ policyTypes: ['Ingress'] }), [], 'only ingress is denied'],
  [deny({ podSelector: { matchLabels: { app: 'db' } } }), [], 'other pods are selected'],
  [allow({}), [], 'all egress is allowed'],
  [allow({ ports: [{ protocol: 'UDP', port: 53 }] }), [8443], 'DNS is allowed'],
  [allow({ ports: [{ port: 53 }] }), [8443, 53], 'a port without a protocol is TCP'],
  [allow({ ports: [{ port: 8000, endPort: 9000 }] }), [53], 'a range has the port'],
  [allow({ ports: [{ port: 'link' }] }), [53], 'the port is named'],
  [allow({ to: [{ podSelector: {} }] }), [8443, 53], "only the pods' own namespace is allowed"],
  [allow({ to: [{ namespaceSelector: {} }] }), [], 'all namespaces are allowed'],
  [
    allow({ to: [{ namespaceSelector: {}, podSelector: WEB }] }),
    [8443, 53],
    'other pods are allowed',
  ],
  [
    allow({ to: [{ namespaceSelector: { matchLabels: { team: 'platform' } } }] }),
    [53],
    "a label selects the operator's namespace",
  ],
];

for (const [policy, ports, why] of CASES)
  test(`the missing ports are [${ports.join()}] if ${why}`, () => {
    const missing = findMissing(policy);
    const rules = missing.flatMap(({ spec }) => spec.egress ?? []);
    assert.deepEqual(
      rules.map((rule) => rule.ports?.[0]?.port),
      ports,
    );
    // Nothing is missing once the suggested NetworkPolicies are applied.
    assert.deepEqual(findMissing(policy, ...missing), []);
  });

test('the printed policy selects no pod whose egress was unlimited', () => {
  assert.deepEqual(findMissing(deny({ podSelector: WEB }))[0]?.spec.podSelector, WEB);
});

test('a missing rule fails the check only if a sidecar is cut off', () => {
  // The second argument says whether a sidecar is cut off. An `unknown` finding is not a failure.
  assert.equal(describeMissingRules(findMissing(deny()), true).unknown, undefined);
  assert.equal(describeMissingRules(findMissing(deny()), false).unknown, true);
});
