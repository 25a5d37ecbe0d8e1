import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findComplaint } from './complaints.ts';

// Shortened lines of the real programs, after a reload with a typo.
for (const [program, line] of Object.entries({
  NATS: '[7] 2027/01/01 09:45:14.653376 [ERR] Failed to reload server configuration: Parse error on line 4',
  nginx: '2027/01/01 09:45:04 [emerg] 1#1: unknown directive "wrker" in /etc/nginx.conf:2',
  HAProxy: '[ALERT]    (1) : config : Fatal errors found in configuration.',
  Prometheus: 'caller=main.go:932 level=error msg="Error reloading config"',
  PgBouncer:
    '2027-01-01 09:45:14.830 UTC [1] ERROR invalid value "x" for parameter pool_mode in configuration (/etc/pgbouncer.ini:8)',
  Mosquitto: '1798796704: Error found at /etc/mosquitto.conf:4.',
  Caddy: '{"level":"error","logger":"watcher","msg":"unable to load latest config"}',
  CoreDNS: '[ERROR] plugin/reload: Corefile changed but reload failed: starting with listener',
  'an app with colours': '\u001b[31mERR\u001b[0m \u001b[1minvalid config\u001b[0m',
}))
  test(`${program} complains about a typo`, () => assert.notEqual(findComplaint(line), null));

for (const [why, line] of Object.entries({
  'a stray error': 'ERROR failed to parse order 7: invalid JSON',
  'a connection that the reload closed':
    'ERROR read failed during reload: connection reset by peer',
  'a success': 'config reloaded without error',
  'a count of errors': 'config has no error',
  'an empty error': 'reload done with error: null',
  'a page for errors': 'reloading error pages',
  'a warning': 'WARN invalid config key is ignored',
  'the name of a logger': 'level=error caller=config.go:12 component=config msg="query failed"',
  'a level beside the name of a logger': '12:00:01 ERROR config - the cache is full',
  'the name of a field': 'level=error msg="query failed config=main"',
  'an access log': '10.0.0.1 "GET / HTTP/1.1" 200 "[error] failed to reload config"',
  'a path from a client': '[error] open() "/a.conf:1" failed, client: 10.0.0.1',
  'an upload from a client': '{"level":"error","msg":"invalid config","request_id":"7"}',
  'a file that vanished in a scan': 'ERROR cannot read config: a.yml: no such file or directory',
}))
  test(`${why} is no complaint`, () => assert.equal(findComplaint(line), null));
