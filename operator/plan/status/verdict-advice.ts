/** Says what a person can do about pods that lack the edit, or are not known to run it. */

import { adviseOnUnread, type ReloadSetup, sayHowToGetAuto } from '../../../lib/model/delivery.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import type { VerdictCode } from '../../../lib/model/verdicts.ts';
import type { StatusFacts } from './check-phase.ts';

type Facts = Omit<StatusFacts, 'verdicts'>;
/** `pods` are sorted by name. */
type Affected = { readonly pods: readonly TargetPod[]; readonly source: string | undefined };

const RESTARTABLE_KINDS: readonly string[] = ['Deployment', 'StatefulSet', 'DaemonSet'];

type Advice = (affected: Affected, facts: Facts) => string;

const readLog: Advice = ({ pods }, { input }) =>
  `to see what the app has logged, run kubectl logs ${pods[0]?.name} -n ${input.namespace}`;

/** Null if there is nothing to do, or if another message has the advice. */
export const ADVICE: Readonly<Record<VerdictCode, Advice | null>> = {
  Unread: (affected, facts) =>
    adviseOnFailedStart(affected, facts) ?? adviseLaterAndNow(affected, facts),
  OldVariable: adviseRestart,
  OldVariableAndUnknown: adviseRestart,
  LeftoverPin: adviseRestart,
  NextStart: adviseRestart,
  LiveEdit: ({ source }) =>
    `to accept that, annotate the workload with fleetreload.dev/delivery=${source}=Live. For waves, choose Restart in place of Live`,
  NoReport: ({ pods }, { input }) =>
    `run kubectl reload doctor ${pods[0]?.name} -n ${input.namespace}`,
  Complained: readLog,
  NoLogLine: readLog,
  LogUnreadable: () =>
    "check the chart's value podLogs, and that the pattern is not slow to compile",
  SharedMount: (_, facts) => adviseToConfirm('handle.verify', facts),
  NotSeenRead: (_, facts) => adviseToConfirm('handle.verify', facts),
  Unchecked: (_, facts) =>
    adviseToConfirm(
      'handle.check, preflight.command or handle.verify. A verify that compares a key confirms only the edits of that key',
      facts,
    ),
  Loading: null,
  OtherRevision: null,
  Unmanaged: null,
  MayBeOlder: null,
  AwaitingReport: null,
  AwaitingLogLine: null,
  ReadAndValid: null,
  Confirmed: null,
  Started: null,
};

function adviseToConfirm(fields: string, facts: Facts): string {
  // The operator would overwrite an edit of a generated policy.
  const set = facts.situation.isGenerated ? 'write a policy with' : 'set';
  const getAuto = sayHowToGetAuto(describeSetup(facts));
  const orAuto = getAuto === null ? '' : `. To replace pods when in doubt, ${getAuto}`;
  return `to confirm reloads, ${set} ${fields}${orAuto}`;
}

/** A pod that has started since is the first to read the edit. A restart would break the others. */
function adviseOnFailedStart({ pods }: Affected, { health }: Facts): string | null {
  const unread = new Set(pods.map(({ name }) => name));
  const failing = [...health.crashingAtStart, ...health.failing].find(
    ({ name }) => !unread.has(name),
  );
  if (failing === undefined) return null;
  return `fix or revert the edit before you restart more pods, because ${failing.name} fails on it (${failing.message})`;
}

function describeSetup({ situation, input }: Facts): ReloadSetup {
  const { isGenerated = false, harm, policy } = situation;
  return { isGenerated, isAuto: policy.auto !== undefined, harm, signal: input.signal };
}

function adviseLaterAndNow(affected: Affected, facts: Facts): string {
  const later = adviseOnUnread(describeSetup(facts));
  const now = adviseRestart(affected, facts);
  return later === null ? now : `${later}. For this edit, ${now}`;
}

/** `rollout restart` replaces no pod of a workload whose pods a person updates one by one. */
function adviseRestart({ pods: [pod] }: Affected, { situation, input }: Facts): string {
  const owner = situation.workloads.find(({ name }) => name === pod?.owner);
  const isRestartable = RESTARTABLE_KINDS.includes(owner?.kind ?? '') && owner?.templates.length;
  const command = isRestartable
    ? `rollout restart ${owner.name.toLowerCase().replace(' ', '/')}`
    : `delete pod ${pod?.name}`;
  return `when a restart is safe, run kubectl ${command} -n ${input.namespace}`;
}
