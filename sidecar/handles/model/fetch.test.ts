/**
 * Tests how the sidecar downloads the files of an ML model into the model server's volume. Version
 * 1 of the model `fraud` goes into the folder `fraud-1`, and `.fleet-reload` stores the downloads
 * by their sha256.
 */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testCa } from '../../testing/certificate.ts';
import { appAt } from '../../testing/model-app.ts';
import { modelServer } from '../../testing/model-server.ts';
import { deleteUnusedModels, type FetchSpec, fetchModel } from './fetch.ts';

const WEIGHTS = Buffer.alloc(300_000, 'weights ');
const CONFIG = Buffer.from('backend: "onnx"');
const sha256 = (bytes: Buffer) => createHash('sha256').update(bytes).digest('hex');

type Answer = (request: IncomingMessage, response: ServerResponse) => void;

/** Serves these files over HTTPS. `overrideFor` may return another handler for a path. */
async function aHost(
  t: TestContext,
  files: Readonly<Record<string, Buffer>>,
  overrideFor: (path: string) => Answer | undefined = () => undefined,
) {
  const { ca, issue } = await testCa();
  const requests: {
    readonly path: string;
    readonly range: string | undefined;
    readonly login: string | undefined;
  }[] = [];
  const server = https.createServer(
    await issue(['localhost', '127.0.0.1']),
    (request, response) => {
      const { url = '', headers } = request;
      requests.push({ path: url, range: headers.range, login: headers.authorization });
      const override = overrideFor(url);
      if (override !== undefined) return override(request, response);
      const bytes = files[url];
      if (bytes === undefined) return void response.writeHead(404).end();
      const from = Number(/^bytes=(\d+)-$/.exec(headers.range ?? '')?.[1] ?? 0);
      if (from > 0)
        response.writeHead(206, {
          'Content-Range': `bytes ${from}-${bytes.length - 1}/${bytes.length}`,
          'Content-Length': bytes.length - from,
        });
      else response.writeHead(200, { 'Content-Length': bytes.length });
      response.end(bytes.subarray(from));
    },
  );
  server.listen(0);
  await once(server, 'listening');
  const folder = mkdtempSync(join(tmpdir(), 'models-'));
  t.after(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  const [models, logins] = [join(folder, 'models'), join(folder, 'logins')];
  for (const [name, text] of Object.entries({
    'configmaps/ca/ca.crt': ca,
    'secrets/hub/token': 'hf_123',
    'secrets/aws/accessKeyId': 'AKID',
    'secrets/aws/secretAccessKey': 's3',
  })) {
    mkdirSync(join(logins, name, '..'), { recursive: true });
    writeFileSync(join(logins, name), text);
  }
  mkdirSync(models);
  const { port } = server.address() as AddressInfo;
  const at = `https://localhost:${port}`;
  const defaultSpec: FetchSpec = {
    volume: 'models',
    hosts: ['localhost'],
    most: 1_000_000,
    ca: { source: 'configmaps/ca', key: 'ca.crt' },
    auth: { type: 'Bearer', secret: 'hub' },
    bucket: null,
  };
  const context = {
    models,
    logins,
    signal: new AbortController().signal,
    throwIfStopped: () => {},
  };
  const describeFiles = (
    paths: Readonly<Record<string, string>>,
    bytes: Readonly<Record<string, Buffer>> = files,
  ) =>
    Object.entries(paths).map(([path, file]) => ({
      path,
      uri: at + file,
      sha256: sha256(bytes[file] ?? Buffer.alloc(0)),
    }));
  const fetchVersion = (
    version: string,
    paths: Readonly<Record<string, string>>,
    more: Partial<FetchSpec> = {},
    bytes = files,
  ) =>
    fetchModel(
      { name: 'fraud', version, uri: null, memory: null, files: describeFiles(paths, bytes) },
      { ...defaultSpec, ...more },
      context,
    );
  return {
    port,
    at,
    models,
    logins,
    requests,
    describeFiles,
    fetchVersion,
    read: (path: string) => readFileSync(join(models, path)),
  };
}

const FILES = { '/w': WEIGHTS, '/c': CONFIG };
/** Maps each file's path in the model to its path on the host. */
const MODEL_PATHS = { '1/model.onnx': '/w', 'config.pbtxt': '/c' };

test("a version's files are downloaded to their paths, and shared files are downloaded once", async (t) => {
  const host = await aHost(t, FILES);
  assert.equal(await host.fetchVersion('1', MODEL_PATHS), WEIGHTS.length + CONFIG.length);
  assert.ok(host.read('fraud-1/1/model.onnx').equals(WEIGHTS));
  assert.ok(host.read('fraud-1/config.pbtxt').equals(CONFIG));
  assert.deepEqual(host.requests[0], { path: '/w', range: undefined, login: 'Bearer hf_123' });
  await host.fetchVersion('2', MODEL_PATHS);
  await host.fetchVersion('1', MODEL_PATHS);
  assert.equal(host.requests.length, 2);
  assert.ok(host.read('fraud-2/1/model.onnx').equals(WEIGHTS));

  mkdirSync(join(host.models, 'fraud-0'));
  deleteUnusedModels('fraud', ['fraud-2'], host);
  assert.deepEqual(
    readdirSync(host.models).toSorted(),
    ['.fleet-reload', 'fraud-0', 'fraud-2'],
    'a folder that somebody else made stays',
  );
  deleteUnusedModels('fraud', [], host);
  assert.deepEqual(readdirSync(join(host.models, '.fleet-reload')), []);
});

test('requests to a bucket are signed, but redirected requests are not', async (t) => {
  const host = await aHost(t, { ...FILES, '/near': WEIGHTS }, (path) =>
    path === '/near'
      ? (_, response) =>
          void response.writeHead(307, { Location: `https://127.0.0.1:${host.port}/w` }).end()
      : undefined,
  );
  const bucket = { region: 'eu-central-1', secret: 'aws' };
  await host.fetchVersion(
    '1',
    { m: '/near' },
    { hosts: ['localhost', '127.0.0.1'], auth: null, bucket },
  );
  assert.match(
    host.requests[0]?.login ?? '',
    /^AWS4-HMAC-SHA256 Credential=AKID\/\d{8}\/eu-central-1\/s3\/aws4_request, /,
  );
  assert.equal(host.requests[1]?.login, undefined);
  assert.ok(host.read('fraud-1/m').equals(WEIGHTS));
});

test('an interrupted download resumes where it stopped', async (t) => {
  let breaks = 1;
  const broken: Answer = (_, response) => {
    response.writeHead(200, { 'Content-Length': WEIGHTS.length });
    response.write(WEIGHTS.subarray(0, 100_000), () => response.destroy());
  };
  const host = await aHost(t, FILES, () => (breaks-- > 0 ? broken : undefined));
  await host.fetchVersion('1', MODEL_PATHS);
  assert.ok(host.read('fraud-1/1/model.onnx').equals(WEIGHTS));
  assert.match(host.requests[1]?.range ?? '', /^bytes=[1-9]\d*-$/);
});

test('a 503 is retried, and is reported if it persists', async (t) => {
  let busy = 1;
  const host = await aHost(t, FILES, () =>
    busy-- > 0 ? (_, response) => void response.writeHead(503).end() : undefined,
  );
  await host.fetchVersion('1', MODEL_PATHS);
  assert.ok(host.read('fraud-1/1/model.onnx').equals(WEIGHTS));
  busy = Infinity;
  await assert.rejects(
    host.fetchVersion('2', { m: '/c' }, {}, { '/c': Buffer.from('new') }),
    /^Error: m could not be fetched: localhost:\d+ answered 503$/,
  );
});

test('a file with the wrong sha256 is discarded', async (t) => {
  const host = await aHost(t, FILES);
  const wrong = { ...FILES, '/w': Buffer.from('another') };
  await assert.rejects(
    host.fetchVersion('1', MODEL_PATHS, {}, wrong),
    /^Error: 1\/model\.onnx has the sha256 [0-9a-f]{64} in place of [0-9a-f]{64}: it was discarded$/,
  );
  assert.ok(!existsSync(join(host.models, 'fraud-1')));
  assert.deepEqual(readdirSync(join(host.models, '.fleet-reload')), []);
});

test('redirects are followed only over HTTPS to allowed hosts, without forwarding credentials', async (t) => {
  const to =
    (location: string): Answer =>
    (_, response) =>
      void response.writeHead(302, { Location: location }).end();
  const redirects: Record<string, string> = {
    '/plain': 'http://localhost/w',
    '/away': 'https://evil.example/w',
    '/round': '/round',
  };
  const host = await aHost(
    t,
    { ...FILES, '/plain': WEIGHTS, '/away': WEIGHTS, '/round': WEIGHTS, '/near': WEIGHTS },
    (path) => {
      if (path === '/near') return to(`https://127.0.0.1:${host.port}/w`);
      return redirects[path] === undefined ? undefined : to(redirects[path]);
    },
  );
  await assert.rejects(
    host.fetchVersion('1', { m: '/plain' }),
    /leads to http:\/\/localhost, and only HTTPS is followed/,
  );
  await assert.rejects(
    host.fetchVersion('1', { m: '/away' }),
    /evil\.example is not one of handle\.model\.fetch\.hosts/,
  );
  await assert.rejects(host.fetchVersion('1', { m: '/round' }), /redirects more than 5 times/);
  host.requests.splice(0);
  await host.fetchVersion('1', { m: '/near' }, { hosts: ['localhost', '127.0.0.1'] });
  assert.deepEqual(
    host.requests.map(({ login }) => login),
    ['Bearer hf_123', undefined],
  );
});

test('the size limit is enforced with and without Content-Length', async (t) => {
  const endless: Answer = (_, response) => {
    response.on('error', () => {});
    const write = () => void (!response.destroyed && response.write(WEIGHTS, write));
    write();
  };
  const host = await aHost(t, FILES, (path) => (path === '/c' ? endless : undefined));
  await assert.rejects(
    host.fetchVersion('1', MODEL_PATHS, { most: 200_000 }),
    /is larger than the 200000 bytes that are left of handle\.model\.fetch\.maxSize/,
  );
  await assert.rejects(host.fetchVersion('1', { c: '/c' }), /c is larger than the 1000000 bytes/);
  await assert.rejects(
    host.fetchVersion('1', { c: '/none' }),
    /c could not be downloaded: localhost:\d+ answered 404/,
  );
});

test('a symlink that the app created is not followed', async (t) => {
  const host = await aHost(t, FILES);
  const outside = join(host.models, '../outside');
  mkdirSync(outside);
  symlinkSync(outside, join(host.models, 'fraud-1'));
  await assert.rejects(host.fetchVersion('1', MODEL_PATHS), /volume "models": /);
  assert.deepEqual(readdirSync(outside), []);
});

test("a version's files are downloaded before it is loaded, and it is refused without handle.model.fetch", async (t) => {
  const host = await aHost(t, FILES);
  const server = await modelServer(t, { 'fraud-1': 1 });
  const pointer = { files: host.describeFiles(MODEL_PATHS) };
  const { models } = host;
  const fetch = { volume: 'models', hosts: ['localhost'], ca: { configMap: { name: 'ca' } } };
  // The sidecar reads the host's CA from the folder `logins`.
  const app = appAt(server.port, { fetch }, { pointer, models, logins: host.logins });
  assert.deepEqual(await app.precheck('1'), { kind: 'seen', before: null });
  assert.ok(host.read('fraud-1/1/model.onnx').equals(WEIGHTS));
  const without = await appAt(server.port, {}, { pointer }).precheck('2');
  assert.match(
    without.kind === 'failed' ? without.message : '',
    /fetch fraud-2: model\.json has files, and the policy has no handle\.model\.fetch$/,
  );
});

test('an abandoned partial download is deleted, and a recent one stays', async (t) => {
  const host = await aHost(t, {});
  const store = join(host.models, '.fleet-reload');
  const abandoned = `${sha256(WEIGHTS)}.part`;
  const recent = `${sha256(CONFIG)}.part`;
  mkdirSync(store);
  for (const name of [abandoned, recent]) writeFileSync(join(store, name), 'half');
  utimesSync(join(store, abandoned), 0, 0);
  deleteUnusedModels('fraud', [], host);
  assert.deepEqual(readdirSync(store), [recent]);
});
