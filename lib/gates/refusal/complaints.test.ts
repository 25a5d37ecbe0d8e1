import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findComplaint, findComplaints, findNewComplaint } from './complaints.ts';

const kindOf = (line: string) => findComplaint(line)?.kind;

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
  test(`${program} complains about a typo`, () => assert.equal(kindOf(line), 'config error'));

for (const [program, line] of Object.entries({
  Flask:
    '2027-01-08 10:00:00,1 WARNING settings: could not parse /etc/app/settings.yaml, keeping previous settings: while scanning',
  lighttpd:
    '2027-01-08 10:00:00: (configfile.c.1289) WARNING: unknown config-key: server.prot (ignored)',
  'an app that ignores a key': 'WARN invalid config key is ignored',
  'an app that logs at INFO': 'level=info msg="failed to reload config" err="yaml: line 3"',
  'an app that logs JSON': '{"level":"warn","msg":"new configuration was not applied"}',
  'an app with klog': 'W0108 10:00:00.000000 1 watch.go:9] Error loading config: bad key',
  'an app without levels': '2027/01/08 10:00:00 could not load settings, keeping the old ones',
  'an app that rejects': 'INFO config update rejected',
}))
  test(`${program} warns of a typo`, () => assert.equal(kindOf(line), 'config warning'));

for (const [what, line] of Object.entries({
  "supervisord's lost program": "2027-01-08 10:00:00,1 INFO spawnerr: can't find command 'slep'",
  "supervisord's last word":
    '2027-01-08 10:00:07,1 INFO queue entered FATAL state, too many start retries too quickly',
  "rsyslog's output":
    "rsyslogd: file '/proc/out.log': open error: No such file or directory [v8.2302.0 try https://www.rsyslog.com/e/2433 ]",
  'an ignored value': 'INFO invalid value for page_size, using 20',
  'a parser of Node.js': 'SyntaxError: Expected double-quoted property name in JSON at position 18',
  'a parser of Python': 'yaml.scanner.ScannerError: while scanning a quoted scalar',
  'a lost table': '[warn] loading of the table failed, keeping the old one',
  'a port in use': 'time=10:00 level=WARN msg="unable to listen" port=80',
  'a stray error': 'ERROR failed to parse order 7: invalid JSON',
  "BIND's missing keys":
    "04-Jan-2027 06:34:47.513 unable to open '/etc/bind/bind.keys'; using built-in keys instead",
  'an error about a zone of the cloud': 'ERROR failed to reach zone eu-west-1a',
  'a file that vanished in a scan': 'ERROR cannot read config: a.yml: no such file or directory',
}))
  test(`${what} is a failure that may have another cause`, () =>
    assert.equal(kindOf(line), 'failure'));

for (const [why, line] of Object.entries({
  'a connection that the reload closed':
    'ERROR read failed during reload: connection reset by peer',
  'a success': 'config reloaded without error',
  'a count of errors': 'config has no error',
  'an empty error': 'reload done with error: null',
  'a page for errors': 'reloading error pages',
  'a debug line': 'DEBUG could not parse /etc/app/settings.yaml',
  'a fatal line at debug level': '[debug] child: fatal: bad config',
  'a count of zero': 'INFO config loaded with 0 errors, 0 failed',
  'no failed rule': 'loaded 12 rules, 0 rules failed',
  'none of many': '0 of 12 plugins failed',
  'no invalid entry': 'invalid entries: 0',
  'no invalid key': '0 keys invalid',
  'a word for zero': 'nothing failed',
  'an empty list': '{"msg":"reload done","failed":[]}',
  'a zero behind a warning': 'WARN config reloaded, errors: 0',
  'an empty field': '{"level":"info","msg":"synced","failed":0,"invalid":false,"error":""}',
  'a deprecation': 'WARN config key "ssl" is deprecated',
  'a slow job': 'WARN job took 5 s, retrying in 1 s',
  'a word inside a name': 'INFO cache invalidated, on_error=skip ignoreInvalid=true fail_timeout=5',
  'the level for errors': 'INFO config sets the error log level to warn',
  'a dump of the settings': '\tskip invalid records = true',
  'a wrong password': 'WARN invalid password for user bob',
  'a block': 'INFO rejected 203.0.113.9: denied by the list',
  "a client's mistake": 'WARN invalid request body',
  "a probe's handshake": 'http: TLS handshake error from 10.0.0.1:4431: EOF',
  "MariaDB's verbose mode": '2027-01-08 10:00:00 242 [Warning] Could not read packet: fd: 42',
  "HAProxy's good reload": '[WARNING]  (1) : Former worker (8) exited with code 0 (Exit)',
  "supervisord's good reload": '2027-01-08 10:00:00,1 WARN stopped: queue (terminated by SIGTERM)',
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
  "BIND's unchanged serial":
    '04-Jan-2027 06:35:21.829 zone shop.test/IN: zone serial (1) unchanged. zone may fail to transfer to secondaries.',
  'a wrong password at the level FATAL':
    '2027-01-04 06:34:50 UTC [7] FATAL:  password authentication failed for user "shop"',
  'a fatal outage': 'postfix/smtpd[9]: fatal: connect to db:5432: Connection refused',
  'a good load beside other failures': 'loaded config /etc/shop/a.yaml; failed jobs are kept',
}))
  test(`${why} is no complaint`, () => assert.equal(findComplaint(line), null));

test('a rejected zero or empty list is no count of failures', () => {
  const kinds = [
    'ERROR invalid workers: 0, keeping old config',
    'ERROR invalid upstreams: []',
    'ERROR config rejected: 0 is not a valid port',
  ].map((line) => findComplaint(line)?.kind);
  assert.deepEqual(kinds, ['failure', 'failure', 'config error']);
});

test('no path changes the words by which a complaint is compared with stable', () => {
  const complaintIn = (folder: string) => findComplaint(`failed to load /etc/${folder}/a.yaml`);
  assert.notEqual(complaintIn('..2027_01_01'), null);
  assert.deepEqual(complaintIn('..2027_01_01'), complaintIn('..2027_01_02'));
});

test('a fatal line on stable does not excuse another fatal line', () => {
  assert.notDeepEqual(
    findComplaint('sshd[7]: fatal: Timeout before authentication'),
    findComplaint('sshd[7]: fatal: Missing privilege separation directory'),
  );
});

const LOST_PROGRAM = "INFO can't find command 'slep'";
const FAILURES = ['WARN cannot send mail', 'WARN failed to charge card', 'ERROR invalid coupon'];

for (const [line, onStable, isAtStart, isNew, why] of [
  [LOST_PROGRAM, [], false, true, 'stable has no complaint'],
  [
    LOST_PROGRAM,
    [`{"level":"info","msg":"can't find command"}`],
    true,
    false,
    'stable has it in another format',
  ],
  [
    LOST_PROGRAM,
    Array<string>(50).fill('WARN cannot send mail'),
    false,
    true,
    'one other failure keeps recurring',
  ],
  [LOST_PROGRAM, FAILURES, false, false, 'the app keeps failing in many ways'],
  [LOST_PROGRAM, FAILURES, true, true, 'the app has other failures only at its start'],
  ['WARN could not parse a.yaml', FAILURES, false, true, 'only this line names the config'],
  [
    'ERROR bad config',
    Array<string>(9).fill('WARN invalid config key'),
    false,
    true,
    'stable only warns',
  ],
] as const)
  test(`a complaint is ${isNew ? '' : 'not '}new if ${why}`, () => {
    const parse = (text: string) => ({ ...(findComplaint(text) ?? assert.fail(text)), isAtStart });
    assert.equal(findNewComplaint([parse(line)], [onStable.map(parse)]) !== undefined, isNew);
  });

for (const [level, counts] of [
  ['DEBUG', false],
  ['WARN', true],
] as const)
  test(`an exception below a line at ${level} is ${counts ? 'a' : 'no'} complaint`, () => {
    const log = [`${level} probing the JDK`, '', 'java.lang.ClassNotFoundException: a.B', '\tat a'];
    assert.equal(findComplaints(log).some(Boolean), counts);
  });
