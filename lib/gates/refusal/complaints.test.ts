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
  Postfix:
    'Jan 04 06:34:49 mail postfix/smtpd[174]: fatal: bad numerical configuration: smtpd_client_connection_count_limit = 5O',
  'Postfix, without a word about config':
    'Jan 04 06:34:49 mail postfix/smtpd[174]: fatal: parameter inet_interfaces: no local interface found for ::2',
  'Postfix, without its table':
    'postfix/cleanup[9]: fatal: open database /etc/postfix/virtual.db: No such file or directory',
  'a daemon that panics': 'Jan  4 06:34:49 mail postfix/qmgr[9]: panic: myfree: corrupt block',
  'a daemon without a pid': 'Jan 04 06:34:49 imap-login: Fatal: Unknown setting: ssl_cret',
  'BIND, in named.conf': '04-Jan-2027 06:35:15.357 reloading configuration failed: failure',
  'BIND, in a zone':
    '04-Jan-2027 06:34:47.577 zone shop.test/IN: loading from master file /etc/bind/shop.test.zone failed: bad dotted quad',
  'BIND, in the end': '04-Jan-2027 06:34:47.577 zone shop.test/IN: not loaded due to errors.',
  'another name server': 'error: [shop.test.] failed to load zone (invalid IPv4 address)',
  'an app that names its file': 'ERROR failed to parse /etc/shop/routes.yaml: unexpected token',
  'an app that names the line first': 'AH00526: Syntax error on line 5 of /etc/httpd/httpd.conf:',
  'an app that keeps its config': 'ERROR new configuration was not applied',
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
  "Postfix's good reload":
    'Jan 04 06:34:47 mail postfix/master[163]: reload -- version 3.7.11, configuration /etc/postfix',
  "Postfix's warning":
    'Jan 04 06:34:50 mail postfix/master[163]: warning: /usr/lib/postfix/sbin/smtpd: bad command startup -- throttling',
  "a mail client's words":
    'Jan 04 06:34:50 mail postfix/smtpd[9]: warning: non-SMTP command from unknown[10.0.0.1]: fatal: bad config',
  "BIND's good reload": '04-Jan-2027 06:34:47.577 reloading configuration succeeded',
  "BIND's missing keys":
    "04-Jan-2027 06:34:47.513 unable to open '/etc/bind/bind.keys'; using built-in keys instead",
  "BIND's unchanged serial":
    '04-Jan-2027 06:35:21.829 zone shop.test/IN: zone serial (1) unchanged. zone may fail to transfer to secondaries.',
  'a wrong password at the level FATAL':
    '2027-01-04 06:34:50 UTC [7] FATAL:  password authentication failed for user "shop"',
  'a fatal outage': 'postfix/smtpd[9]: fatal: connect to db:5432: Connection refused',
  'an error about a zone of the cloud': 'ERROR failed to reach zone eu-west-1a',
  'a good load beside other failures': 'loaded config /etc/shop/a.yaml; failed jobs are kept',
  'a file that vanished in a scan': 'ERROR cannot read config: a.yml: no such file or directory',
}))
  test(`${why} is no complaint`, () => assert.equal(findComplaint(line), null));

test('no path changes the words by which a complaint is compared with stable', () => {
  const complaintIn = (folder: string) => findComplaint(`failed to load /etc/${folder}/a.yaml`);
  assert.notEqual(complaintIn('..2027_01_01'), null);
  assert.equal(complaintIn('..2027_01_01'), complaintIn('..2027_01_02'));
});

test('a fatal line on stable does not excuse another fatal line', () => {
  assert.notEqual(
    findComplaint('sshd[7]: fatal: Timeout before authentication'),
    findComplaint('sshd[7]: fatal: Missing privilege separation directory'),
  );
});
