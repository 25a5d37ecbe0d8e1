/**
 * Applies the README's ReloadPolicy and its `pin` command word for word, to pods that already run.
 */

import assert from 'node:assert/strict';
import { parse } from 'yaml';
import { blocksOf } from '../../support/pages.ts';
import { createPlainNginx, hasSidecar, REPLICAS } from '../../support/plain-nginx.ts';
import { protectionOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';

function fromReadme(pattern: RegExp, namespace: string): string {
  const [text] = blocksOf('README.md').flatMap((block) => pattern.exec(block.text) ?? []);
  assert.ok(text, `README.md has no ${pattern}`);
  return text.replaceAll(/\bshop\b/g, namespace);
}

story(
  "the README's policy protects running pods after one command, stops bad edits at one pod, and reloads a good one",
  async (stage) => {
    const { namespace } = stage;
    const web = await createPlainNginx(stage);
    const status = () => web.status('web');
    await web.apply(parse(fromReadme(/^apiVersion: [^]*/, namespace)) as object);
    await web.protect();
    const advice = `kubectl reload pin web -n ${namespace} restarts them in waves`;
    await web.wait(
      'the status names the command',
      () => status().message?.includes(advice) === true,
    );

    const pinned = await web.runCommand(fromReadme(/^kubectl reload pin web .*/m, namespace));
    assert.deepEqual(
      [pinned.status, pinned.stdout],
      [0, 'all pods of web are protected\n'],
      pinned.stderr,
    );
    await web.isWhole(REPLICAS);
    assert.ok(web.pods().every(hasSidecar));
    await web.wait('the policy is Protected', () => protectionOf(status()) === 'Protected');

    const rollOut = async (...config: Parameters<typeof web.edit>) => {
      const next = (status().rollout ?? 0) + 1;
      await web.edit(...config);
      await web.wait(
        `rollout ${next} has ended`,
        () => status().rollout === next && status().outcome !== undefined,
      );
      return status();
    };
    for (const [fault, cause] of [
      [{ healthz: 503 }, /not Ready|failed its readiness probe/],
      [{ orders: 502 }, /gate orders/],
    ] as const) {
      const { outcome, wave, message = '' } = await rollOut('bad', fault);
      assert.deepEqual([outcome, wave], ['RolledBack', 1]);
      assert.match(message, cause);
      await web.allServe('v1');
      await web.isWhole(REPLICAS);
    }

    assert.equal((await rollOut('v2')).outcome, 'Succeeded');
    await web.allServe('v2');
    assert.equal(
      web.seen.size,
      2 * REPLICAS,
      'pin replaces each pod once, and no edit replaces one',
    );
  },
);
