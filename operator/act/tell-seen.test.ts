import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seen } from '../../lib/protocol/protocol.ts';
import { pathOfSource, type RevisionContent } from '../../lib/sources/content.ts';
import { contentOf } from '../../lib/sources/testing/a-store.ts';
import { GENERATED_LABEL } from '../../lib/workloads/pod-marks.ts';
import { createDigestReader } from '../../sidecar/files/mounted-sources.ts';
import { parseOperatorFrame } from '../../sidecar/link/operator-frames.ts';
import { mountedSources } from '../../sidecar/testing/volume.ts';
import { aLink } from '../link/testing/a-link.ts';
import type { Observed } from '../observe/observe.ts';
import type { ActContext } from './act-context.ts';
import { tellSeen } from './tell-seen.ts';

const [r1, r2, r3] = [contentOf('one'), contentOf('two'), contentOf('three')];

function observed(live: RevisionContent, stable: RevisionContent, isGenerated = true): Observed {
  return {
    policy: {
      metadata: { uid: 'u', name: 'web', labels: isGenerated ? { [GENERATED_LABEL]: 'web' } : {} },
    },
    live: { kind: 'present', revision: live },
    contents: [stable],
    addresses: new Map([['1', '1']]),
    situation: { progress: { stable: stable.name } },
  } as unknown as Observed;
}

test('a sidecar learns of edits from before its hello, by the digests that its mounts have', async (t) => {
  const digestInMount = ({ sources }: RevisionContent) => {
    const texts = sources.map((it) => [
      pathOfSource(it),
      Object.fromEntries(it.files.map(({ key, bytes }) => [key, bytes])),
    ]);
    return createDigestReader(mountedSources(t, Object.fromEntries(texts)))().get('configmaps/web');
  };
  const { link, join } = await aLink();
  link.lead(7);
  const context = { link, cache: { seenContents: new Map() } } as unknown as ActContext;
  await tellSeen(observed(r2, r1), context);
  await tellSeen(observed(r3, r1), context);
  const sidecar = await join('1');
  const nextContents = async () =>
    (parseOperatorFrame(JSON.stringify(await sidecar.next())) as Seen).sources[0]?.contents;
  assert.deepEqual(await nextContents(), [
    { digest: digestInMount(r2), hasPassed: false },
    { digest: digestInMount(r1), hasPassed: true },
    { digest: digestInMount(r3), hasPassed: false },
  ]);

  // A reconcile without news sends nothing, so the next frame is the one for the new stable.
  await tellSeen(observed(r3, r1), context);
  await tellSeen(observed(r3, r3), context);
  assert.deepEqual((await nextContents())?.at(-1), { digest: digestInMount(r3), hasPassed: true });
  await link.close();
});

test('the sidecars of a written policy are told nothing, because they never follow the sources', async () => {
  const link = { tellSeen: () => assert.fail('a frame was sent') };
  const cache = { seenContents: new Map() };
  await tellSeen(observed(r2, r1, false), { link, cache } as unknown as ActContext);
  assert.equal(cache.seenContents.size, 0);
});
