/** The commands `history` and `diff`. A Reload is the object that records one rollout. */

import { Option } from 'commander';
import { timeOf } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  expandRevision,
  getPolicy,
  listReloads,
  readRevisions,
  rolloutsOf,
} from '../cluster/objects.ts';
import { type DiffLine, renderDiff } from '../show/changes.ts';
import { noteHeldEdit, renderObservedEdits, renderRollouts } from '../show/history.ts';
import { readPendingDiff, readRolloutDiff, readSourceDiff } from '../show/read-diff.ts';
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
      'list the rollouts of a policy, newest first, with the Helm revision, the change and the field manager where the objects tell them. `undo --to` can go back to their revisions',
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
    const notes = noteHeldEdit(policy);
    if (rollouts.length === 0) return done('', `no rollouts of ${name} are recorded`, ...notes);
    return done(renderRollouts(rollouts, { wide: output === 'wide', now: Date.now() }), ...notes);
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
      'show the edit that is rolling out or has failed, or else the last edit. With two revisions, show their difference. The output has lines of ConfigMaps and pod templates, and for Secrets only key names and sizes. In a template, a value is hidden if its name or URL marks it as a password',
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
    const text = renderDiff(await readSourceDiff(cluster, before, after), screen.paint);
    return done(text === '' ? 'nothing differs' : text);
  },
);

/** The change that has not begun to roll out, or else the last rollout that changed something. */
async function diffLastEdit(cluster: Cluster, typed: string, { paint }: Screen): Promise<Outcome> {
  const policy = await getPolicy(cluster, typed);
  const { metadata, status = {} } = policy;
  const { stableRevision: stable, sourceRevision, candidateRevision, reasons = [] } = status;
  const rollouts = rolloutsOf(metadata.name, await listReloads(cluster));
  const show = (from: string | undefined, to: string, lines: readonly DiffLine[]) => {
    const range = from === to ? `only the pod template, on ${to}` : `from ${from} to ${to}`;
    return done(
      `${metadata.name}: ${shortenDigests(range)}\n${renderDiff(lines, paint) || 'nothing differs'}`,
    );
  };

  const showRollout = async (from: string | undefined, to: string, rollout: number) =>
    show(from, to, await readRolloutDiff(cluster, policy, rollouts, rollout));
  const isRestart =
    candidateRevision === stable &&
    !rememberedIn(status).releases.some((it) => it.rollout === status.rollout);
  if (candidateRevision !== undefined && !isRestart)
    return await showRollout(stable, candidateRevision, status.rollout ?? 0);
  const hasEdit = sourceRevision !== stable;
  const last = rollouts.findLast(({ spec, status: record }) =>
    hasEdit
      ? spec.revision === sourceRevision && spec.from === stable
      : spec.from !== spec.revision || record?.templates !== undefined,
  )?.spec;
  const isWaiting = reasons.some(({ reason }) => reason === 'RevisionWaits');
  if (stable !== undefined && (isWaiting || (hasEdit && last === undefined)))
    return show(
      stable,
      sourceRevision ?? 'the live sources',
      await readPendingDiff(cluster, policy),
    );
  if (last?.from === undefined) return done('', `no edit of ${metadata.name} is recorded`);
  return await showRollout(last.from, last.revision, last.rollout);
}
