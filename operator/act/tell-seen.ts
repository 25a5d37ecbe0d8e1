/**
 * Tells a generated policy's sidecars which contents of the live sources the operator has seen.
 * The kubelet may deliver a refused edit to a sidecar after the operator has gone. The sidecar then
 * recognizes that edit, and keeps it from the app.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { hasChosenHandle } from '../../lib/inject/claim.ts';
import { digestSource, mergeSeen, type Seen } from '../../lib/protocol/protocol.ts';
import { pathOfSource, type RevisionContent } from '../../lib/sources/content.ts';
import type { Observed } from '../observe/observe.ts';
import type { ActContext } from './act-context.ts';

/** Written frames stay in memory until the event loop has its turn. */
const MAX_FRAMES_BEFORE_YIELD = 50;

/** A sidecar gets a frame only if the live or the stable revision has changed. */
export async function tellSeen(
  { policy, live, contents, addresses, situation }: Observed,
  { link, cache }: Pick<ActContext, 'link' | 'cache'>,
): Promise<void> {
  if (!hasChosenHandle(policy) || addresses.size === 0) return;
  const { uid } = policy.metadata;
  if (live.kind === 'present') {
    const stable = contents.find(({ name }) => name === situation.progress?.stable);
    const revisions = `${live.revision.name} ${stable?.name}`;
    const last = cache.seenContents.get(uid);
    if (last?.revisions !== revisions)
      cache.seenContents.set(uid, { revisions, frame: extend(last?.frame, live.revision, stable) });
  }
  const frame = cache.seenContents.get(uid)?.frame;
  if (frame === undefined) return;
  let sent = 0;
  for (const address of addresses.values())
    if (link.tellSeen(address, frame) && ++sent % MAX_FRAMES_BEFORE_YIELD === 0) await nextTurn();
}

/** The earlier contents stay in the frame, for a sidecar that was not connected at their time. */
function extend(
  last: Seen | undefined,
  live: RevisionContent,
  stable: RevisionContent | undefined,
): Seen {
  const [liveDigests, stableDigests] = [digestSources(live), stable && digestSources(stable)];
  const sources = [...liveDigests].map(([source, digest]) => {
    const earlier = last?.sources.find((it) => it.source === source)?.contents ?? [];
    const stableDigest = stableDigests?.get(source);
    const passed = stableDigest === undefined ? [] : [{ digest: stableDigest, hasPassed: true }];
    const newest = [{ digest, hasPassed: digest === stableDigest }];
    return { source, contents: mergeSeen(mergeSeen(earlier, passed), newest) };
  });
  return { type: 'seen', sources };
}

function digestSources({ sources, files }: RevisionContent) {
  const filesBySource = Map.groupBy(files, ({ source }) => source);
  return new Map(
    sources
      .map(pathOfSource)
      .map((source) => [source, digestSource(filesBySource.get(source) ?? [])]),
  );
}
