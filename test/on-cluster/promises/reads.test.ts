/**
 * I30 with a real nginx: new workers confirm no file that the app has read only at its start. The
 * sidecar sees that without a right, through the app's read-only mount.
 */

import assert from 'node:assert/strict';
import { parse, stringify } from 'yaml';
import { nginxKind, page } from '../../support/nginx-kind.ts';
import { plugin } from '../../support/plugin.ts';
import { storiesOf } from '../../support/story.ts';
import type { TestApp } from '../../support/test-app.ts';

const nginx = nginxKind({
  replicas: 1,
  waves: [{ upTo: '100%', bake: '1s' }],
  maxUnavailable: 1,
  timeout: '20s',
});

/** Like an entrypoint that renders a template, an init container reads `page.template` once. */
function withInitContainer(manifest: string): string {
  type Container = { readonly name: string; readonly [field: string]: unknown };
  const deployment = parse(manifest) as {
    spec: { template: { spec: { containers: [Container]; initContainers: Container[] } } };
  };
  const { containers, initContainers } = deployment.spec.template.spec;
  const { volumeMounts, securityContext } = containers[0];
  const command = ['cat', '/etc/nginx/conf.d/page.template'];
  initContainers.push({
    name: 'render',
    image: 'localhost/busybox:1',
    command,
    volumeMounts,
    securityContext,
  });
  return stringify(deployment);
}

const story = storiesOf({
  ...nginx,
  manifests: { ...nginx.manifests, pods: withInitContainer(nginx.manifests.pods) },
  first: 'v1 v1',
  source: (content, annotations) => {
    const [version = '', template] = content.split(' ');
    const data = { 'default.conf': page(version), 'page.template': template, '404.html': version };
    return { ...nginx.source('', annotations), data };
  },
});

const wait = ({ namespace }: TestApp) => plugin(['wait', 'web', '-n', namespace]);
const listReads = ({ status }: TestApp) =>
  status().reads?.changed.map(({ key, read, unread }) => `${key} ${read} ${unread}`);

story('a file that the app has read only at its start is not confirmed (I30, I32)', async (app) => {
  await app.rollOut('v2 v1');
  assert.equal((await wait(app)).status, 0);
  assert.deepEqual(listReads(app), ['404.html 0 0', 'default.conf 1 0']);

  assert.equal((await app.rollOut('v2 v2')).status?.outcome, 'Succeeded');
  const unread = await wait(app);
  assert.equal(unread.status, 8);
  assert.match(unread.stderr, /have not read the new page\.template.*restartOn/);
  await app.until('a restart is needed', ({ phase }) => phase === 'Paused');
  const { pods, message } = app.status();
  assert.deepEqual([pods?.applied, pods?.confirmed, pods?.upToDate], [1, 0, 0]);
  assert.match(message ?? '', /kubectl rollout restart deployment\/web/);
  assert.match(message ?? '', /1 of 1 pods have not read the new page\.template/);

  await app.rollOut('v2 v1');
  assert.equal((await wait(app)).status, 0);
});
