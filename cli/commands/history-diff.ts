/** The commands `history` and `diff`. A Reload is the object that records one rollout. */

import { Option } from 'commander';
import {
  getPolicy,
  expandRevision,
  listReloads,
  readContents,
  readRevisions,
  rolloutsOf,
} from '../cluster/objects.ts';
import { renderChanges } from '../show/changes.ts';
import { auditReloads, auditTable, renderObservedEdits, renderRollouts } from '../show/history.ts';
import { done, refused } from '../terminal/outcome.ts';
import { clusterCommand } from './command.ts';
import { type Format, asList, outputOption, renderStructured } from '../show/screen.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { timeOf } from '../../crds/kind.ts';

export const history = clusterCommand<{
  readonly output?: Format;
  readonly observed?: true;
  readonly audit?: true;
}>(
  {
    usage: 'history <name>',
    description:
      'list the rollouts of a policy, newest first. `undo --to` can go back to their revisions',
    example: 'kubectl reload history web -o wide',
    options: [
      new Option(
        '--observed',
        'for a policy that only watches edits (mode: Observe): what each edit of the last 30 days did to pods, and which wave would have stopped it',
      ),
      new Option(
        '--audit',
        'who changed the source, who approved, which pods had the edit, when, and how it ended. Exit code 1 if the record of a rollout (its Reload object) was changed or deleted',
      ).conflicts('observed'),
      outputOption(),
    ],
  },
  async ({ cluster, args: [name = ''], options: { output, observed, audit } }) => {
    const policy = await getPolicy(cluster, name);
    if (observed) {
      const { edits } = rememberedIn(policy.status);
      if (edits.length === 0)
        return done('', `${name} has observed no edit: set spec.mode to Observe`);
      const withTimes = edits.map((it) => ({ ...it, at: timeOf(it.at) }));
      return done(renderStructured(withTimes, output) ?? renderObservedEdits(edits, Date.now()));
    }
    const rollouts = rolloutsOf(name, await listReloads(cluster)).toSorted(
      (a, b) => (a.spec.rollout ?? 0) - (b.spec.rollout ?? 0),
    );
    if (audit) {
      const { rollout = 0, outcome } = policy.status ?? {};
      const lastEndedRollout = outcome === undefined ? rollout - 1 : rollout;
      const { records, problems } = auditReloads(
        rollouts,
        policy.spec.revisionHistoryLimit,
        lastEndedRollout,
      );
      const report = {
        namespace: policy.metadata.namespace,
        policy: policy.metadata.name,
        records,
        problems,
      };
      return {
        exitCode: problems.length === 0 ? 0 : 1,
        stdout: renderStructured(report, output) ?? auditTable(records),
        stderr: problems,
      };
    }
    const text = renderStructured(asList(rollouts), output);
    if (text !== null) return done(text);
    if (rollouts.length > 0)
      return done(renderRollouts(rollouts, { wide: output === 'wide', now: Date.now() }));
    return done('', `no record of a rollout of ${name} is kept`);
  },
);

export const diff = clusterCommand(
  {
    usage: 'diff <from> <to>',
    description:
      'show the difference between two revisions: lines of ConfigMaps, and for Secrets only key names and sizes',
    example: 'kubectl reload diff 3f2a9c01d2e4b6a8 9c01d2e4b6a83f2a',
  },
  async ({ cluster, args: [from = '', to = ''], screen }) => {
    const sourcesByRevision = await readRevisions(cluster);
    const [before, after] = [from, to].map((typed) =>
      sourcesByRevision.get(expandRevision(typed, sourcesByRevision.keys())),
    );
    if (before === undefined || after === undefined)
      return refused(
        `revision ${before === undefined ? from : to} is not kept in the namespace ${cluster.namespace}: \`kubectl reload history\` names those that are`,
      );
    const text = renderChanges(
      await readContents(cluster, before),
      await readContents(cluster, after),
      screen.paint,
    );
    return done(text === '' ? 'nothing differs' : text);
  },
);
