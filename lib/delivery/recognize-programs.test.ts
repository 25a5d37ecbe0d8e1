/** Tests where a profile finds its program's endpoint for a reload. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readConfigShape } from './config-shape.ts';
import { profilesOfClass, recognizePrograms } from './recognize-programs.ts';

function findEndpoint(profile: string, flags: string): string | null {
  const args = ['--web.enable-lifecycle', ...flags.split(' ')];
  const shape = readConfigShape(
    { spec: { containers: [{ name: 'app', args }] } },
    { 'fleetreload.dev/profile': profile },
  );
  const endpoint = recognizePrograms(shape, profilesOfClass())[0]?.endpoint;
  return endpoint ? `${endpoint.port}${endpoint.path}` : null;
}

for (const [profile, flags, endpoint] of [
  ['prometheus', '', '9090/-/reload'],
  ['prometheus', '--web.external-url=https://example.com', '9090/-/reload'],
  ['prometheus', '--web.external-url=https://example.com/', '9090/-/reload'],
  ['prometheus', '--web.external-url https://example.com/Prom/', '9090/Prom/-/reload'],
  ['prometheus', '--web.external-url=/prom', '9090/prom/-/reload'],
  ['prometheus', '--web.route-prefix="prom"', '9090/prom/-/reload'],
  ['prometheus', '--web.route-prefix=/ --web.external-url=http://a/prom', '9090/-/reload'],
  ['prometheus', '--web.route-prefix= --web.external-url=http://a/prom', '9090/prom/-/reload'],
  ['prometheus', '--web.external-url=$(URL)', null],
  ['prometheus', '--web.external-url=$(URL) --web.route-prefix=/', '9090/-/reload'],
  ['prometheus', '--web.listen-address=:80', '80/-/reload'],
  ['prometheus', '--web.listen-address=0.0.0.0:9091', '9091/-/reload'],
  ['prometheus', '--web.listen-address=[::]:9091', '9091/-/reload'],
  ['prometheus', '--web.listen-address=$(POD_IP):9090', null],
  ['prometheus', '--web.listen-address=:99999', null],
  ['prometheus', '--web.config.file=/etc/web.yml', null],
  ['alertmanager', '--web.external-url=http://$(POD_IP):9093', '9093/-/reload'],
  ['alertmanager', '--web.listen-address=:80 --web.route-prefix=/alerts', '80/alerts/-/reload'],
  ['spring-boot', '--server.port=9000', '9000/actuator/refresh'],
  ['spring-boot', '-Dserver.port=9000', '9000/actuator/refresh'],
  ['spring-boot', '--management.server.port=9001 --server.port=9000', '9001/actuator/refresh'],
  ['spring-boot', '--management.server.port=-1', null],
  ['spring-boot', '--server.servlet.context-path=/shop', null],
] as const)
  test(`${profile} ${flags} reloads at ${endpoint ?? 'no endpoint that we know'}`, () =>
    assert.equal(findEndpoint(profile, flags), endpoint));
