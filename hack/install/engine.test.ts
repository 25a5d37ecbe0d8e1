/** Tests hack/make/engine.sh. The PATH has only stubs, and each stub is one line of shell. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { aMachine } from '../../cli/install/testing/a-machine.ts';

const STOPPED = '[ "$1" != info ]';

for (const [stubs, purpose, status, output, reason] of [
  [{ docker: STOPPED, podman: ':' }, '', 0, /^podman\n$/, 'the first engine that works is used'],
  [{ buildah: ':' }, '', 0, /^buildah\n$/, 'Buildah can build'],
  [{ buildah: ':' }, 'kind', 2, /install podman\n.*cgroup delegation/, 'Buildah cannot run kind'],
  [{ docker: STOPPED }, '', 2, /a running docker/, 'a stopped Docker is named'],
  [{ docker: '[ "$1" != buildx ]' }, '', 2, /apt-get install docker-buildx/, 'Docker needs buildx'],
  [{ uname: 'echo Darwin' }, '', 2, /brew install podman/, 'a Mac gets advice for Homebrew'],
  [{}, '', 2, /unprivileged container/, 'the advice says where no engine can run'],
] as const)
  test(reason, (t) => {
    const PATH = aMachine(t).machine.folder;
    for (const [name, line] of Object.entries({ uname: 'echo Linux', ...stubs }))
      writeFileSync(`${PATH}/${name}`, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
    const result = spawnSync('hack/make/engine.sh', [purpose], { env: { PATH }, encoding: 'utf8' });
    assert.equal(result.status, status);
    assert.match(result.stdout + result.stderr, output);
  });
