/** The commands `history` and `diff`. A Reload is the object that records one rollout. */

import { Option } from 'commander';
import { timeOf } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  expandRevision,
  getPolicy,
  indexRevisions,
  listReloads,
  readLiveContents,
  readRemainingContents,
  readRevisions,
  rolloutsOf,
} from '../cluster/objects.ts';
import { renderChanges } from '../show/changes.ts';
import { renderObservedEdits, renderRollouts } from '../show/history.ts';
import {
  asList,
  type Format,
  outputOption,
  renderStructured,
  type Screen,
} from '../show/screen.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { clusterCommand } from './command.ts';

export const history = clusterCommand<{
  readonly output?: Format;
  readonly observed?: true;
}>(
  {
    usage: 'history <name>',
    summary: 'List earlier rollouts',
    description:
      'list the rollouts of a policy, newest first. `undo --to` can go back to their revisions',
    example: 'kubectl reload history web -o wide',
    options: [
      new Option(
        '--observed',
        'for a policy that only watches edits (mode: Observe): what each edit of the last 30 days did to pods, and which wave would have stopped it',
      ),
      outputOption(),
    ],
  },
  async ({ cluster, args: [typed = ''], options: { output, observed } }) => {
    const policy = await getPolicy(cluster, typed);
    const { name } = policy.metadata;
    if (observed) return showObservedEdits(policy, output);
    const rollouts = rolloutsOf(name, await listReloads(cluster)).toSorted(
      (a, b) => a.spec.rollout - b.spec.rollout,
    );
    const text = renderStructured(asList(rollouts), output);
    if (text !== null) return done(text);
    if (rollouts.length > 0)
      return done(renderRollouts(rollouts, { wide: output === 'wide', now: Date.now() }));
    return done('', `no rollouts of ${name} are recorded`);
  },
);

function showObservedEdits(policy: ReloadPolicy, output: Format | undefined): Outcome {
  const { name } = policy.metadata;
  const { edits } = rememberedIn(policy.status);
  if (edits.length === 0) return done('', `${name} has observed no edit: set spec.mode to Observe`);
  const withTimes = edits.map((it) => ({ ...it, at: timeOf(it.at) }));
  return done(renderStructured(withTimes, output) ?? renderObservedEdits(edits, Date.now()));
}

export const diff = clusterCommand(
  {
    usage: 'diff <name|from> [to]',
    summary: 'Show what an edit changed',
    description:
      'show the edit that is rolling out or has failed, or else the last edit. With two revisions, show their difference. The output has lines of ConfigMaps, and for Secrets only key names and sizes',
    example: 'kubectl reload diff web',
  },
  async ({ cluster, args: [from = '', to], screen }) => {
    if (to === undefined) return await diffLastEdit(cluster, from, screen);
    const sourcesByRevision = await readRevisions(cluster);
    const [before, after] = [from, to].map((typed) =>
      sourcesByRevision.get(expandRevision(typed, sourcesByRevision.keys())),
    );
    if (before === undefined || after === undefined)
      return refused(
        `revision ${before === undefined ? from : to} is not kept in the namespace ${cluster.namespace}: \`kubectl reload history\` lists the available revisions`,
      );
    const text = renderChanges(
      await readRemainingContents(cluster, before),
      await readRemainingContents(cluster, after),
      screen.paint,
    );
    return done(text === '' ? 'nothing differs' : text);
  },
);

async function diffLastEdit(cluster: Cluster, typed: string, { paint }: Screen): Promise<Outcome> {
  const policy = await getPolicy(cluster, typed);
  const { name } = policy.metadata;
  const {
    stableRevision,
    sourceRevision,
    candidateRevision = sourceRevision,
  } = policy.status ?? {};
  const hasPendingEdit = candidateRevision !== stableRevision;
  const release = rememberedIn(policy.status).releases.find(({ isPassed }) => !isPassed);
  // If only the pod template has changed, the diff of an older edit would mislead the user.
  if (release !== undefined && !hasPendingEdit) {
    const history = `kubectl rollout history ${release.owner.toLowerCase()} -n ${cluster.namespace}`;
    return done(`${name}: only the pod template has changed. See ${history} --revision=NUMBER`);
  }
  const rollouts = rolloutsOf(name, await listReloads(cluster));
  const last = rollouts.findLast(({ spec }) => spec.from !== spec.revision)?.spec;
  const [from, to] = hasPendingEdit
    ? [stableRevision, candidateRevision]
    : [last?.from, last?.revision];
  if (from === undefined) return done('', `no edit of ${name} is recorded`);

  const revisions = indexRevisions([policy], rollouts);
  const [before, after] = [revisions.get(from), revisions.get(to ?? '')];
  if (before === undefined) return refused(shortenDigests(`revision ${from} is no longer kept`));
  // An edit has no copy until its rollout begins.
  const contents = await Promise.all(
    after === undefined
      ? [readRemainingContents(cluster, before), readLiveContents(cluster, policy)]
      : [
          readRemainingContents(cluster, changedSources(before, after)),
          readRemainingContents(cluster, changedSources(after, before)),
        ],
  );
  const text = renderChanges(...contents, paint);
  const range = shortenDigests(`from ${from} to ${to ?? 'the live sources'}`);
  return done(`${name}: ${range}\n${text || 'nothing differs'}`);
}

/**
 * Unchanged sources are not read, so a user without access to Secrets still sees the edit of a
 * ConfigMap.
 */
function changedSources(
  sources: readonly SourceRef[],
  others: readonly SourceRef[],
): readonly SourceRef[] {
  const identify = ({ kind, name, digest }: SourceRef) => `${kind}/${name} ${digest}`;
  const unchanged = new Set(others.map(identify));
  return sources.filter((source) => !unchanged.has(identify(source)));
}
