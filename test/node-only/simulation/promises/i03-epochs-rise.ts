import { compareEpochs } from '../../../../lib/protocol/protocol.ts';
import type { Journal } from '../../../../sidecar/state/journal.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I3 in docs/design/promises.md: a sidecar never applies an assignment with a lower epoch than one
 * that it has seen. Nor does an older leader overwrite the status of a newer one.
 */
export function epochsRise({ check, receivedAssigns }: Judge): Partial<Hooks> {
  return {
    // The sidecar is about to write its journal. The disk still has the previous one.
    onJournalWrite: (pod, { epoch }) => {
      const before =
        pod.disk.journal === null ? null : (JSON.parse(pod.disk.journal) as Journal).epoch;
      check(
        'a sidecar never forgets an epoch (I3)',
        before === null || (epoch !== null && compareEpochs(epoch, before) >= 0),
        () => `${before?.join('.')} then ${epoch?.join('.')}`,
      );
    },
    // The sidecar has handled an assignment. `journal` is the journal from before that.
    onAssignReceived: (pod, assign, journal) => {
      const { epoch, revision } = assign;
      // Keep recent assignments, so that the simulation can deliver them again as stale duplicates.
      const frames = receivedAssigns(pod);
      frames.push(assign);
      if (frames.length > 20) frames.shift();
      const seen = journal === null ? null : (JSON.parse(journal) as Journal).epoch;
      if (seen === null || compareEpochs(epoch, seen) >= 0) return;
      check(
        'a lower epoch is never applied (I3)',
        pod.disk.journal === journal,
        () => `${pod.name} saw ${seen?.join('.')}, and applies ${revision} of ${epoch.join('.')}`,
      );
    },
    onStatusWritten: (_, { status: before }, { status: after }) =>
      check(
        'a lower epoch never overwrites a higher one (I3)',
        (after?.memory?.epoch ?? 0) >= (before?.memory?.epoch ?? 0),
        () => `${after?.memory?.epoch} after ${before?.memory?.epoch}`,
      ),
  };
}
