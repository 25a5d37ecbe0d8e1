/** Tests which pod templates may lose data in a restart. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findLocalData } from './local-data.ts';
import type { Mount } from './pod-spec.ts';

function findIn(mount: Mount, volume: object = { emptyDir: {} }) {
  const containers = [{ name: 'app', volumeMounts: [mount] }];
  return findLocalData({ spec: { containers, volumes: [{ name: mount.name, ...volume }] } });
}

for (const [name, mountPath, hasData] of [
  ['data', '/var/lib/postgresql/data', true],
  ['storage', '/var/lib/grafana', true],
  ['v', '/home/postgres/pgdata', true],
  ['buffer', '/opt/fluentd/logs/buffers', true],
  ['catalog', '/srv/templates/runner/blog', true],
  ['config-db', '/srv', true],
  ['etcd-data', '/var/run/etcd', true],
  ['kafka-data', '/kafka/kafka-logs', true],
  ['uploads', '/app/static', true],
  ['data', '/etc/pihole', true],
  ['v', '/tmp', false],
  ['data', '/var/cache/nginx', false],
  ['cache', '/data', false],
  ['v', '/data/logs', false],
  ['v', '/var/run', false],
  ['v', '/home/app', false],
  ['v', '/etc/nginx/conf.d', false],
  ['v', '/app/.config', false],
  ['rendered', '/app', false],
  ['dexconfig', '/srv', false],
  ['php-socket', '/srv', false],
] as const)
  test(`the emptyDir ${name} at ${mountPath} ${hasData ? 'may have data' : 'is scratch'}`, () =>
    assert.equal(findIn({ name, mountPath }), hasData ? 'DataInEmptyDir' : null));

const DATA = { name: 'data', mountPath: '/data' };

test('only a writable disk that goes with its pod counts', () => {
  for (const volume of [{}, { emptyDir: null }, { ephemeral: {} }])
    assert.equal(findIn(DATA, volume), 'DataInEmptyDir');
  for (const volume of [{ emptyDir: { medium: 'Memory' } }, { hostPath: {} }, { configMap: {} }])
    assert.equal(findIn(DATA, volume), null);
  assert.equal(findIn({ ...DATA, readOnly: true }), null);
  assert.equal(findIn({ ...DATA, subPath: 'app-tmp-dir' }), null);
});

test("an init container's mount proves nothing, and a native sidecar's mount counts", () => {
  const findWith = (init: object, volumeMounts: readonly Mount[]) =>
    findLocalData({
      spec: {
        initContainers: [{ name: 'init', volumeMounts: [DATA], ...init }],
        containers: [{ name: 'app', volumeMounts }],
        volumes: [{ name: 'data', emptyDir: {} }],
      },
    });
  assert.equal(findWith({}, [{ ...DATA, readOnly: true }]), null);
  assert.equal(findWith({}, [DATA]), 'DataInEmptyDir');
  assert.equal(findWith({ restartPolicy: 'Always' }, []), 'DataInEmptyDir');
});

for (const [key, value, expected] of [
  ['cluster-autoscaler.kubernetes.io/safe-to-evict', 'false', 'NotEvictable'],
  ['cluster-autoscaler.kubernetes.io/safe-to-evict', 'true', null],
  ['karpenter.sh/do-not-disrupt', 'true', 'NotEvictable'],
  ['karpenter.sh/do-not-disrupt', 'false', null],
] as const)
  test(`${key}: ${value} gives ${expected}`, () =>
    assert.equal(findLocalData({ metadata: { annotations: { [key]: value } } }), expected));
