import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Memory } from '../../../crds/memory.ts';
import { aPolicy } from '../../../lib/inject/testing/shapes.ts';
import { withRevoked } from '../../../lib/model/testing/records.ts';
import { revisionInStatus } from '../../../lib/policy/policy-status.ts';
import { withStableSecrets } from '../../../lib/policy/undo-target.ts';
import { revisionOf } from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { contentOf, sourceOf } from '../../../lib/sources/testing/a-store.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { findRevoked, type RevocationInput } from './old-secrets.ts';

const STABLE = contentOf('old', 'Secret');
const OBSERVED = [{ kind: 'Secret', name: 'web', resourceVersion: '1' } as const];
const MISSING: Reading = { kind: 'blocked', reason: 'SourceMissing', message: '', observed: [] };
const UNKNOWN: Reading = { kind: 'unknown', message: '' };
const REVOKED = { name: 'web', digest: STABLE.sources[0]?.digest ?? '' };
const DELETED = { ...REVOKED, deleted: 'web' };

const DROPPED = { ...REVOKED, isDropped: true } as const;
const aPod = (fields: Partial<Pod>) => ({ phase: 'Running', managed: false, ...fields }) as Pod;
const ON_OLD_VALUE = aPod({ refersTo: [`Secret/web-${REVOKED.digest}`] });
const WAITING = aPod({ phase: 'Pending', refersTo: ['Secret/web'] });

const reading = (value: string, mark?: string): Reading => ({
  kind: 'present',
  revision: contentOf(value, 'Secret'),
  observed: OBSERVED,
  changedBy: null,
  editedAt: new Map(),
  urgentMarks: new Map([['Secret/web', mark]]),
});
const policyWith = (memory: Memory = {}, spec = {}) => ({
  ...aPolicy({ sources: [{ secret: { name: 'web' } }], handle: { restart: {} }, ...spec }),
  status: {
    stableRevision: STABLE.name,
    revisions: [revisionInStatus(STABLE)],
    observedSources: OBSERVED,
    memory,
  },
});
const naming = (object: string) => [{ kind: 'Secret', name: 'web', object } as const];
const URGENT = reading('new', 'mark');
const APPROVAL = { waves: [{ upTo: 1 }, { upTo: '100%', approval: 'Required' }] };
const afterDeletion = policyWith(withRevoked(DELETED));
const afterUrgentEdit = policyWith(withRevoked(REVOKED));

const CASES: readonly (readonly [Partial<RevocationInput>, object | null, string])[] = [
  [{}, null, 'an ordinary edit'],
  [{ read: UNKNOWN }, null, 'a read error'],
  [{ read: MISSING }, DELETED, 'a deletion'],
  [{ read: MISSING, pods: [WAITING] }, DROPPED, 'a deletion and the end of its last pod'],
  [{ read: MISSING, pods: [aPod({ managed: true })] }, DELETED, 'a deletion beside a sidecar'],
  [
    { policy: policyWith(withRevoked(DROPPED)), named: naming('web-2') },
    DROPPED,
    'the end of its copy and a rename',
  ],
  [
    { policy: policyWith(withRevoked(DROPPED)), read: reading('old') },
    null,
    'the end of its copy and the same value',
  ],
  [{ read: MISSING, named: [] }, null, 'a deletion that concerns only old templates'],
  [{ read: MISSING, named: naming('typo') }, null, 'a template that names an unknown Secret'],
  [{ policy: afterDeletion }, DELETED, 'a deletion and a new value'],
  [{ policy: afterDeletion, read: UNKNOWN }, DELETED, 'a deletion and a read error'],
  [{ policy: afterDeletion, read: reading('old') }, null, 'a deletion and the same value'],
  [
    { policy: afterDeletion, named: naming('web-2') },
    null,
    'a prune that is seen before its rename',
  ],
  [{ read: URGENT }, REVOKED, 'an urgent edit'],
  [{ read: reading('old', 'mark') }, null, 'an urgent mark without an edit'],
  [
    { read: URGENT, policy: policyWith({ progress: { usedMarks: ['mark'] } }) },
    null,
    'a used mark',
  ],
  [{ read: URGENT, policy: policyWith({}, { urgentEdits: 'Forbid' }) }, null, 'a forbidden mark'],
  [{ read: URGENT, isUrgencyBanned: true }, null, 'a mark that a binding class ignores'],
  [{ read: URGENT, policy: policyWith({}, APPROVAL) }, null, 'an urgent edit that needs approval'],
  [
    { read: URGENT, policy: policyWith({}, { ...APPROVAL, urgentEdits: 'Allow' }) },
    REVOKED,
    'an urgent edit that is allowed despite approvals',
  ],
  [{ policy: afterUrgentEdit }, REVOKED, 'an urgent edit and an ordinary one'],
  [{ policy: afterUrgentEdit, read: reading('old') }, null, 'an urgent edit and its revert'],
  [{ restored: STABLE.sources }, REVOKED, 'a restore beside a newer value'],
];

for (const [given, expected, what] of CASES)
  test(`the old value of a Secret is ${expected ? 'revoked' : 'usable'} after ${what}`, () => {
    const usual = {
      policy: policyWith(),
      read: reading('new'),
      named: naming('web'),
      restored: [],
      pods: [ON_OLD_VALUE],
    };
    assert.deepEqual(findRevoked({ ...usual, ...given }), expected ? [expected] : []);
  });

test('an undo combines the earlier ConfigMaps with the Secrets of stable', () => {
  const { name } = withStableSecrets(policyWith(), [sourceOf('one'), sourceOf('leaked', 'Secret')]);
  assert.equal(name, revisionOf([sourceOf('one'), ...STABLE.sources]).name);
});
