import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runnerFor } from '../handles/index.ts';
import type { HandleContext } from '../handles/kind.ts';
import { anAssignment } from '../testing/operator-double.ts';
import { parseOperatorFrame } from './operator-frames.ts';

const good = anAssignment({
  'configmaps/web': { 'a.conf': 'A', '../evil': 'B' },
  'secrets/tls': {},
});
const http = {
  kind: 'http',
  port: 80,
  path: '/reload',
  method: 'POST',
  headers: [{ name: 'a', value: 'b' }],
  verify: { kind: 'http', port: 80, path: '/', jsonPath: null, equals: 'Revision' },
};

test('an assignment is parsed unchanged, and its keys are validated later', () => {
  assert.deepEqual(parseOperatorFrame(JSON.stringify({ ...good, more: 'ignored' })), good);
  assert.deepEqual(parseOperatorFrame(JSON.stringify({ ...good, handle: http })), {
    ...good,
    handle: http,
  });
  const fileWatch = { kind: 'fileWatch', verify: http.verify };
  assert.deepEqual(parseOperatorFrame(JSON.stringify({ ...good, handle: fileWatch })), {
    ...good,
    handle: fileWatch,
  });
});

for (const handle of [
  { kind: 'telepathy', verify: null },
  { ...http, kind: 'constructor' },
  { ...http, verify: { kind: 'magic' } },
])
  test(`an unknown handle from a newer operator is parsed, and then refused with advice: ${JSON.stringify(handle).slice(0, 40)}`, () => {
    const frame = parseOperatorFrame(JSON.stringify({ ...good, handle }));
    assert.ok(frame?.type === 'assign');
    const message = 'this sidecar is too old for the handle of its policy: restart the pod';
    assert.deepEqual(
      runnerFor(frame.handle).precheck({ verify: null }, null, {} as HandleContext),
      {
        kind: 'failed',
        message,
        appReached: false,
      },
    );
  });

test('probes are repeated only if the sidecar knows all their kinds', () => {
  const parse = (probes: object) => parseOperatorFrame(JSON.stringify({ ...good, probes }));
  const probes = [{ kind: 'grpc', port: 90, timeoutMs: 1_000, service: 'shop' }];
  assert.deepEqual(parse(probes), { ...good, probes });
  assert.deepEqual(parse([...probes, { kind: 'magic' }]), good);
});

test('an unknown frame type is ignored', () =>
  assert.equal(parseOperatorFrame('{"type":"from the future"}'), null));

for (const [broken, message] of [
  [{ epoch: [1] }, /epoch is not a whole number/],
  [{ epoch: [1, -1] }, /epoch/],
  [{ content: 'x' }, /content is not that of the files/],
  [{ files: 'x' }, /files is not a list/],
  [{ files: [{ ...good.files[0], sha256: 'x' }] }, /sha256 is not 64 hex digits/],
  [{ files: [{ ...good.files[0], bytes: 5e6 }] }, /bytes is not a whole number from 0 to 4194304/],
  [{ files: [{ ...good.files[0], mode: 0o4755 }] }, /mode/],
  [{ files: [{ ...good.files[0], source: 'configmaps/../x' }] }, /source is not configmaps\/NAME/],
  [{ sources: ['/etc'] }, /source is not/],
  [{ handle: { ...good.handle, signal: 'SIGKILL' } }, /signal is not one of SIGHUP/],
  [{ handle: { ...http, path: 'example.com' } }, /path does not begin with/],
  [{ handle: { ...http, port: 70000 } }, /port/],
  [{ timeoutMs: 0 }, /timeoutMs/],
  [{ enclosed: 'one' }, /enclosed is not an object/],
  [{ enclosed: { [good.files[0]?.sha256 ?? '']: 1 } }, /enclosed is not a string/],
] as const) {
  test(`an assignment with ${JSON.stringify(broken).slice(0, 60)} is malformed`, () => {
    assert.throws(() => parseOperatorFrame(JSON.stringify({ ...good, ...broken })), message);
  });
}

test('a frame is malformed if it is not a JSON object or is too large', () => {
  for (const text of ['', '[]', 'null', '"assign"', ' '.repeat(256 * 1024 + 1)])
    assert.throws(() => parseOperatorFrame(text));
});
