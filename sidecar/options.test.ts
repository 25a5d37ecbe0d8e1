import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOptions } from './options.ts';

test('options have defaults, and an error names the invalid option', () => {
  const { operator, root, healthPort } = readOptions({});
  assert.deepEqual(
    [operator, root, healthPort],
    ['fleet-reload.fleet-reload-system.svc:8443', '/fleet', 9902],
  );
  assert.throws(
    () => readOptions({ FLEETRELOAD_OPERATOR: 'https://x' }),
    /FLEETRELOAD_OPERATOR must be HOST:PORT/,
  );
  assert.throws(
    () => readOptions({ FLEETRELOAD_HEALTH_PORT: 'x' }),
    /FLEETRELOAD_HEALTH_PORT must be/,
  );
});
