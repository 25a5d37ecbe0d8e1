/**
 * Checks that the operator still works with older sidecars, which may run for months. Each version
 * has a file of recorded frames, named for its tag or commit. Never edit such a file.
 *
 * If a test fails here, pods with that sidecar would lose their stream or refuse every edit. Keep
 * the field, or raise PROTOCOL_VERSION and say so in the changelog.
 */

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ReloadPolicySpec } from '../../../crds/reload-policy.ts';
import type { Assign, GateAnswer, GateQuestion, Hello } from '../../../lib/protocol/protocol.ts';
import { handleOf } from '../../../operator/act/publish.ts';
import { parseFrame } from '../../../operator/link/sidecar-frames.ts';
import { aLink, anAssignment } from '../../../operator/link/testing/a-link.ts';

type Recorded = {
  /** Frames that the sidecar sent, and that the operator accepted. */
  readonly says: readonly object[];
  /** What it read from the frames after its first hello: this test's assignment and question. */
  readonly hears: readonly object[];
  /** Policy handles, each with the form in which the sidecar received it. */
  readonly handles: readonly { readonly policy: object; readonly told: object }[];
};

for (const file of globSync('*.json', { cwd: import.meta.dirname })) {
  const version = file.replace('.json', '');
  const { says, hears, handles } = JSON.parse(
    readFileSync(`${import.meta.dirname}/${file}`, 'utf8'),
  ) as Recorded;

  test(`the operator accepts every frame of sidecar ${version}`, () => {
    for (const frame of says) {
      const text = JSON.stringify(frame);
      assert.deepEqual(parseFrame(Buffer.from(text)), { kind: 'frame', frame });
    }
  });

  test(`sidecar ${version} receives every field that it needs`, async (t) => {
    const { link, join } = await aLink();
    t.after(() => link.close());
    link.lead(7);
    link.trust('a CA');
    const conf = Buffer.from('listen 8080;');
    const { enclosed, probes, isYetToBeReady } = hears[1] as Assign;
    const assignment = anAssignment('r2', { conf }, { enclosed, probes, isYetToBeReady });
    link.assign('1', assignment, () => conf);
    const sidecar = await join('1', says[0] as Partial<Hello>);
    const ended = sidecar.closed.then(({ says: message }) =>
      assert.fail(`the operator ended the stream: ${message}`),
    );
    const next = async () => (await Promise.race([sidecar.next(), ended])) as object;
    // The sidecar receives the CA and the assignment, and then the question of an HTTP gate.
    const received = [await next(), await next()];
    const { access } = hears[2] as GateQuestion;
    const asking = link.ask('1', { port: 9090, path: '/health', access, timeoutMs: 5_000 });
    const question = (await next()) as GateQuestion;
    sidecar.say({ ...(says.at(-1) as GateAnswer), id: question.id });
    await asking;
    assert.partialDeepStrictEqual([...received, question], hears);
  });

  test(`sidecar ${version} receives every handle in fields that it knows`, () => {
    const sources = [{ configMap: { name: 'web' } }];
    const targets = { selector: { matchLabels: { app: 'web' } } };
    for (const { policy, told } of handles)
      assert.partialDeepStrictEqual(
        handleOf(
          ReloadPolicySpec.parse({
            sources,
            targets,
            waves: [{ upTo: '100%' }],
            handle: policy,
          }),
        ),
        told,
      );
  });
}
