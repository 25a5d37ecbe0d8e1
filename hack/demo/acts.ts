/**
 * The acts of the demo. Each act edits the config of nginx, collects facts about the rollout, and
 * checks promises against them. A promise is a claim that the demo checks, such as "no request
 * failed".
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import {
  askPod,
  installCheckout,
  type LoggedAck,
  type Observer,
  podUrls,
  readReload,
} from './cluster.ts';
import { type Applied, apply, follow, patchPolicy, readPolicyStatus, until } from './kubectl.ts';
import type { Load } from './load.ts';
import { FIRST_BAKE_MS } from './quick-policy.ts';
import { live } from './screen.ts';

export type Act = {
  readonly title: string;
  /** What happens, in one line. The demo prints it only if the promises were kept. */
  readonly story: string;
  /** `edit` is a ConfigMap in hack/demo/edits. `version` is the text that nginx serves with it. */
  readonly edit: string;
  readonly version: string;
  /** A command that the policy's preflight runs, from this act on. */
  readonly checker?: readonly string[];
  readonly promises: (facts: Facts) => Promises;
};

/** Whether each promise was kept, by its text. */
export type Promises = Readonly<Record<string, boolean>>;

type Quarantined = NonNullable<ReloadPolicyStatus['quarantined']>[number];

export type Facts = {
  readonly applied: Applied;
  /** The rollout that the edit started, or null. */
  readonly reload: Reload | null;
  /** The operator has read this edit. */
  readonly seen: boolean;
  readonly quarantined: readonly Quarantined[];
  readonly message: string;
  /** The acks of the pods that reloaded with this edit, in the order of their reloads. */
  readonly answers: readonly LoggedAck[];
  /** The number of reloads in all pods after the edit, for any revision. */
  readonly fired: number;
  /**
   * `reached` counts the pods that got the edit's files. `servedBy` counts those that ever served
   * its version.
   */
  readonly reached: number;
  readonly servedBy: number;
  /** The number of pods that serve each version now. */
  readonly serving: ReadonlyMap<string, number>;
  readonly requests: number;
  readonly failed: number;
};

/** It only turns a hang into a failure. */
const ACT_TIMEOUT_S = 300;

export async function perform(act: Act, observer: Observer, load: Load): Promise<Facts> {
  const before = {
    rollout: observer.status().rollout ?? 0,
    ...(await load.report()),
  };
  if (act.checker)
    await patchPolicy('web', 'shop', { preflight: { command: { command: act.checker } } });
  const applied = await apply(act.edit);
  const hasSeen = () =>
    (observer.status().observedSources ?? []).some(
      ({ resourceVersion }) => resourceVersion === applied.resourceVersion,
    );
  await until(() => {
    const { rollout = 0, outcome, phase, message = '', reasons = [] } = observer.status();
    const isPreflightOver = reasons.every(({ reason }) => reason !== 'PreflightRunning');
    const hasRolloutStarted = rollout > before.rollout;
    live(hasRolloutStarted ? message : 'the edit is in the cluster');
    // Some edits start no rollout, because they are in quarantine or fail preflight.
    const isActOver = hasRolloutStarted
      ? outcome !== undefined
      : hasSeen() && isPreflightOver && phase !== 'Progressing';
    return isActOver ? true : null;
  }, ACT_TIMEOUT_S);
  const rollout = observer.status().rollout ?? 0;
  const reload = rollout > before.rollout ? await waitForFinishedReload(rollout) : null;
  const answers = reload ? acksFor(reload.spec.revision, observer) : [];
  const serving = await observer.serving();
  const after = await load.report();
  const servedBy = after.servedBy[act.version]?.length ?? 0;
  return {
    applied,
    reload,
    seen: hasSeen(),
    quarantined: observer.status().quarantined ?? [],
    message: reload?.status?.message ?? observer.status().message ?? '',
    answers,
    // Both times come from pods. The clock of a virtual machine may differ from ours.
    fired: observer.answers().filter(({ firedAt }) => firedAt !== null && firedAt >= before.at)
      .length,
    reached: Math.max(
      servedBy,
      reload?.status?.podCounts?.assigned ?? 0,
      new Set(answers.map(({ pod }) => pod)).size,
    ),
    servedBy,
    serving,
    requests: after.requests - before.requests,
    failed: after.failed - before.failed,
  };
}

/** Waits for the Reload to finish. The operator writes it after the policy's status. */
async function waitForFinishedReload(rollout: number): Promise<Reload> {
  const done = await until(async () => {
    const reload = await readReload(rollout);
    return reload.status?.completionTime ? reload : null;
  }, ACT_TIMEOUT_S);
  return done ?? (await readReload(rollout));
}

function acksFor(revision: string, observer: Observer): readonly LoggedAck[] {
  return observer
    .answers()
    .filter((answer) => answer.revision === revision && answer.firedAt !== null)
    .toSorted((a, b) => (a.firedAt ?? 0) - (b.firedAt ?? 0));
}

const PODS = 10;

export const ACTS: readonly Act[] = [
  {
    title: 'A good edit of the ConfigMap (v2)',
    story: 'One pod tried it first. Then it went to three pods, and then to all ten.',
    edit: 'hack/demo/edits/1-good.yaml',
    version: 'v2',
    promises: (facts) => promisesOfSuccess(facts, 'v2'),
  },
  {
    title: 'An edit with a typo (v3)',
    story: 'One pod got it, and its app did not load it. The pod was rolled back.',
    edit: 'hack/demo/edits/2-bad.yaml',
    version: 'v3',
    promises: (facts) => ({
      ...promisesOfRollback(facts, 'v2'),
      'no pod ever served it': facts.servedBy === 0,
    }),
  },
  {
    title: 'The same typo is applied again (v3)',
    story: 'Fleet Reload remembered that it had failed, and gave it to no pod.',
    edit: 'hack/demo/edits/3-bad-again.yaml',
    version: 'v3',
    promises: promisesOfQuarantine,
  },
  {
    title: 'An edit that loads, and breaks the health check a little later (v4)',
    story: 'One pod served it, failed, and was rolled back. No other pod got it.',
    edit: 'hack/demo/edits/4-poison.yaml',
    version: 'v4',
    promises: (facts) => ({
      ...promisesOfRollback(facts, 'v2'),
      'the canary alone served it': facts.servedBy === 1,
    }),
  },
  {
    title: 'The fix (v5)',
    story: 'One pod tried it first. Then it went to three pods, and then to all ten.',
    edit: 'hack/demo/edits/5-fix.yaml',
    version: 'v5',
    promises: (facts) => promisesOfSuccess(facts, 'v5'),
  },
  {
    title: 'Another bad edit (v6), now with nginx -t as a check in the policy',
    story: 'The check failed before the rollout began, so no pod got the edit.',
    edit: 'hack/demo/edits/6-bad-before-any-pod.yaml',
    version: 'v6',
    checker: ['/usr/sbin/nginx', '-t'],
    promises: promisesOfPreflight,
  },
];

function promisesOfSuccess(facts: Facts, version: string): Promises {
  const podsPerWave = facts.reload?.status?.waves?.map(({ pods }) => pods).join(', ');
  const [first, second] = facts.answers.map(({ firedAt }) => firedAt);
  return {
    'it succeeded': facts.reload?.status?.outcome === 'Succeeded',
    'in waves of 1, 3, 10': podsPerWave === '1, 3, 10',
    'the canary ran it alone through its bake': Boolean(
      first && second && second - first >= FIRST_BAKE_MS,
    ),
    ...commonPromises(facts, version),
  };
}

function promisesOfRollback(facts: Facts, stable: string): Promises {
  const isQuarantined = facts.quarantined.some(
    ({ revision }) => revision === facts.reload?.spec.revision,
  );
  return {
    'it was rolled back': facts.reload?.status?.outcome === 'RolledBack',
    'one pod was asked': facts.reached === 1,
    'it is refused': isQuarantined,
    ...commonPromises(facts, stable),
  };
}

function promisesOfQuarantine(facts: Facts): Promises {
  // The quarantine keeps only the beginning of a long message.
  const hasQuarantineMessage = facts.quarantined.some(({ message }) =>
    facts.message.includes(message.replace(/…$|; .*/, '')),
  );
  return {
    'the operator saw it': facts.seen,
    'no rollout began': facts.reload === null,
    'no pod was asked': facts.fired === 0 && facts.servedBy === 0,
    'the status says why': hasQuarantineMessage,
    ...commonPromises(facts, 'v2'),
  };
}

function promisesOfPreflight(facts: Facts): Promises {
  return {
    'no rollout began': facts.reload === null,
    'no pod was asked': facts.fired === 0 && facts.servedBy === 0,
    'the status says that nginx -t failed': /nginx .*failed: container \S+ ended with 1 /.test(
      facts.message,
    ),
    ...commonPromises(facts, 'v5'),
  };
}

function commonPromises(facts: Facts, version: string): Promises {
  return {
    [`all ten serve ${version}`]: facts.serving.get(version) === PODS,
    'no request failed': facts.failed === 0,
  };
}

/**
 * The demo's first act. It needs no handwritten policy, only the label
 * `fleetreload.dev/protect=true` on the Namespace. It runs `helm upgrade` with a typo in the
 * config, on a chart with the usual checksum annotation. Returns the policy's message and the
 * promises once the upgrade has been rolled back.
 */
export async function releaseBadly(
  signal: AbortSignal,
): Promise<{ readonly message: string; readonly result: string; readonly promises: Promises }> {
  // Collects a line `POD REVISION` for each pod, including those that the rollback deletes.
  const seenPods = new Set<string>();
  const watch = [
    '--watch',
    '-o',
    'jsonpath={.metadata.name} {.metadata.annotations.fleetreload\\.dev/revision}{"\\n"}',
  ];
  follow(
    ['get', 'pods', '-n', 'shop', '-l', 'app=checkout', ...watch],
    (line) => seenPods.add(line),
    signal,
  );
  const hasHelmFailed = await installCheckout('version=v2,more=keepalive_timeot 65;', '45s').then(
    () => false,
    () => true,
  );
  await until(
    async () => (await readPolicyStatus('deployment-checkout', 'shop')).outcome ?? null,
    90,
  );
  const {
    outcome,
    message = '',
    quarantined = [],
  } = await readPolicyStatus('deployment-checkout', 'shop');
  const reached = [...seenPods].filter((line) => line.endsWith(` ${quarantined[0]?.revision}`));
  const answers = await Promise.all(
    (await podUrls('checkout')).map((url) => askPod(url).catch(() => '')),
  );
  const onOldConfig = answers.filter((it) => it === 'v1').length;
  const promises = {
    'one pod got it': reached.length === 1,
    'it was rolled back': outcome === 'RolledBack',
    'helm failed': hasHelmFailed,
    'all four serve v1': onOldConfig === 4,
  };
  return { message, result: `${onOldConfig} pods serve the old config.`, promises };
}
