import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aMember } from '../testing/fleet-members.ts';
import { checkMembers, checkSources } from './fleet.ts';

const OWN_NAMES = ['a', 'b'].map((it) => aMember(it, { source: `ConfigMap/${it}-config` }));
const listing = (...listed: readonly string[]) => ({ name: 'shops', listed });

test('doctor warns of a listed source that one member reads, or none', () => {
  const { problem } = checkSources(listing('ConfigMap/a-config', 'ConfigMap/typo'), OWN_NAMES);
  assert.match(problem ?? '', /^only a reads ConfigMap\/a-config, no member reads ConfigMap\/typo/);
  assert.equal(checkSources(listing('ConfigMap/*-config'), OWN_NAMES).problem, null);
});

test('a reader in another fleet does not count', () => {
  const policies = [aMember('a', null), aMember('b', null, {}, { name: 'banks' })];
  assert.match(checkSources(listing('ConfigMap/base'), policies).problem ?? '', /^only a reads/);
});

test('doctor warns of a member that reads no listed source, or has no policy', () => {
  const { problem } = checkMembers(listing('ConfigMap/a-config'), ['a', 'b', 'c'], OWN_NAMES);
  assert.match(problem ?? '', /^no policy in b, c reads ConfigMap\/a-config/);
  assert.equal(checkMembers(listing('ConfigMap/*-config'), ['a', 'b'], OWN_NAMES).problem, null);
});
