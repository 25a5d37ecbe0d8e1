import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endsInSignal, isOnlyKill } from './ends-in-signal.ts';
import { confirmsEdits, Handle } from './handle.ts';

const sh = (script: string) => ['sh', '-c', script];

for (const [command, isSignal] of [
  [['kill', '-HUP', '1'], true],
  [['/usr/bin/pkill', '-HUP', 'dnsmasq'], true],
  [['busybox', 'killall', '-HUP', 'dnsmasq'], true],
  [['/bin/bash', '-e', '-o', 'pipefail', '-c', 'test; kill -HUP 1'], true],
  [['sh', '-ec', 'app -t\r\nkill -HUP \\\n  1 # not: app reload\n\n'], true],
  [sh('dnsmasq --test && kill -HUP 1'), true],
  [sh('app -t&&/bin/kill -USR2 $(grep -l "a)" $(ls /proc) | cut -d/ -f3);'), true],
  [sh('kill -HUP "$(cat /run/pid)" 2>&1 >/dev/null'), true],
  [sh('kill -HUP `pidof app | head -n 1`'), true],
  [sh('pidof app | xargs -r kill -HUP'), true],
  [sh('if app -t; then exec kill -HUP 1; else exit 1; fi'), true],
  [sh('for pid in 1 2; do kill -HUP $pid; done'), true],
  [sh('(kill -HUP 1) && sleep 1 && echo reloaded'), true],
  [sh('A=b timeout 5 sh -c "pkill -HUP app"'), true],
  [['sudo', '-u', 'app', 'kill', '-HUP', '1'], true],
  [['gosu', 'postgres', 'pg_ctl', '-D', '/data', 'reload'], true],
  [['su', 'postgres', '-c', 'psql -c "SELECT pg_reload_conf()"'], true],
  [['nginx', '-s', 'reload'], true],
  [sh('$NGINX -t && $NGINX -c /conf/nginx.conf -s reload 2>&1 | tee /tmp/log'), true],
  [['httpd', '-f', '/conf/httpd.conf', '-k', 'graceful'], true],
  [['apache2ctl', 'graceful'], true],
  [sh('squid -k parse && squid -k reconfigure'), true],
  [sh('doveconf -n >/dev/null && doveadm reload'), true],
  [['postfix', 'reload'], true],
  [['unbound-control', 'reload_keep_cache'], true],
  [['nats-server', '--signal=reload'], true],
  [['uwsgi', '--reload', '/run/uwsgi.pid'], true],
  [['start-stop-daemon', '--stop', '--signal', 'HUP', '--name', 'app'], true],
  [['start-stop-daemon', '-K', '-s', '1', '-n', 'app'], true],
  [['/command/s6-svc', '-h', '/run/service/app'], true],
  [['sv', 'hup', 'app'], true],
  [['supervisorctl', 'signal', 'HUP', 'app'], true],
  [['service', 'nginx', 'reload'], true],
  [['/etc/init.d/nginx', 'reload'], true],
  [['node', '-e', 'process.kill(1, "SIGHUP")'], true],
  [['python3.12', '-c', 'import os; os.kill(1, 1)'], true],
  [['touch', '/run/reload'], true],
  [sh('echo r >/run/uwsgi.fifo'), true],
  [sh('echo reload | socat - /run/master.sock'), true],
  [['curl', '-sS', '-X', 'POST', 'localhost:9090/-/reload'], true],
  [['curl', '-sSf', '-X', 'POST', 'localhost:9090/-/reload'], false],
  [['curl', '--fail-with-body', 'localhost:9090/-/reload'], false],
  [sh('echo reload | socat - /run/master.sock | grep Success=1'), false],
  [sh('nginx -s reload && sleep 1 && wget -O- localhost | grep -f /conf/version'), false],
  [['caddy', 'reload'], false],
  [['rndc', '-k', '/etc/rndc.key', 'reload'], false],
  [['rndc', '-s', '127.0.0.1', 'reload'], false],
  [['gosu', 'knot', 'knotc', '-s', '/run/knot.sock', 'reload'], false],
  [['varnishreload', '-m', '1'], false],
  [['python3', '/app/reload.py', '--no-kill'], false],
  [['skill', 'kill'], false],
  [['sh', '/reload.sh', 'kill'], false],
  [sh('kill -HUP 1 && sleep 1 && nslookup new.test'), false],
  [sh('kill -0 1 && app reload'), false],
  [sh('app reload # ; kill 1'), false],
  [sh("app reload 'a; kill 1'"), false],
  [sh('app reload $(kill -l 1)'), false],
  [sh('app reload || true'), true],
  [sh('app reload || echo failed >&2'), true],
  [['sh', '-ec', 'app reload || :'], true],
  [sh('app -t || exit 1\napp reload\necho done\n'), true],
  [sh('app reload && sleep 1; exit 0'), true],
  [sh('app reload 2>&1 | tee /tmp/log'), true],
  [['sh', '-ec', 'app reload | tee /tmp/log'], true],
  [['sh', '-ec', 'app reload &'], true],
  [sh('app reload;\n'), false],
  [sh('(app reload) &&\n echo done | tee /tmp/log'), false],
  [sh('app reload || { echo failed; exit 1; }; echo done'), false],
  [sh('app reload; exit $?'), false],
  [sh('app reload; code=$?; echo done; exit $code'), false],
  [sh('if app reload; then echo done; else false; fi'), false],
  [['sh', '-ec', 'app reload; echo done'], false],
  [sh('set -eu\napp reload\necho done'), false],
  [['bash', '-o', 'pipefail', '-c', 'app reload | tee /tmp/log'], false],
  [sh(''), true],
  [[], false],
] as const)
  test(`${JSON.stringify(command)} ${isSignal ? 'ends' : 'does not end'} in a signal`, () =>
    assert.equal(endsInSignal(command), isSignal));

test('a command that ends in a signal needs verify, and a check does not replace it', () => {
  const exec = { container: 'app', command: ['kill', '-HUP', '1'] };
  const check = { container: 'app', command: ['app', '-t'] };
  const verify = { http: { port: 80, path: '/', equals: { revision: 'Name' } } };
  const handles = [{ exec }, { exec, check }, { exec, verify }, { exec: check }];
  assert.deepEqual(
    handles.map((it) => confirmsEdits(Handle.parse(it))),
    [false, false, true, true],
  );
});

for (const [command, expected] of [
  [['kill', '-HUP', '1'], true],
  [['/bin/sh', '-ec', 'kill -USR2 "$(cat /run/php-fpm.pid)"\n'], true],
  [['sh', '-c', 'kill -HUP $(pidof -s dnsmasq)'], true],
  [['sh', '-c', 'sshd -t && kill -HUP 1'], false],
  [['sh', '-c', 'kill -HUP 1; cat /etc/app.conf'], false],
  [['sh', '-c', 'kill -HUP $(cat /etc/app.conf)'], false],
  [['httpd', '-k', 'graceful'], false],
] as const)
  test(`${command.join(' ').trim()} ${expected ? 'reads no config' : 'may read the config'}`, () =>
    assert.equal(isOnlyKill(command), expected));
