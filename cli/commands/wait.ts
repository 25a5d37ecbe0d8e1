/**
 * `kubectl reload wait`: waits until the last edit of a policy's sources has reached all pods, or
 * has failed.
 */

import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { explain, isCauseInLog, listLines } from '../../lib/policy/explain.ts';
import { type AwaitedEdit, isSameEdit, readEdit } from '../cluster/awaited-edit.ts';
import { isRetryable, poll, waitUntil } from '../cluster/cluster.ts';
import { readExplanation } from '../cluster/failure.ts';
import { getPolicy, resolvePolicy } from '../cluster/objects.ts';
import {
  GOALS,
  type Goal,
  isPending,
  type Progress,
  readSourceVersions,
} from '../cluster/progress.ts';
import { judgePolicy, judgeRelease, type WorkloadProgress } from '../cluster/release.ts';
import { createProgressView, type ProgressView } from '../show/wait-progress.ts';
import { describeError, misused, type Outcome, refused } from '../terminal/outcome.ts';
import { type ClusterCall, multiClusterCommand, runInEach, timeoutOption } from './command.ts';
import { EXIT, judgeSuccess, type Strictness, WORST_FIRST } from './wait-outcome.ts';

type Options = {
  readonly for: Goal;
  readonly timeout: string;
  readonly change?: string;
  readonly release?: string;
  readonly showLog?: true;
} & Strictness;

export const wait = multiClusterCommand<Options>(
  {
    usage: 'wait [name]',
    summary: 'Wait for the verdict on an edit or a Helm release',
    description:
      'wait until all pods have the current content of the sources. If the rollout fails, the command ends at once. Progress goes to stderr',
    example:
      'kubectl apply -f config.yaml && kubectl reload wait web --for=succeeded --timeout=15m',
    options: [
      new Option(
        '--for <what>',
        'succeeded waits for the verdict. delivered ends when all pods have the edit and serve, although the last bake can still roll it back. undone waits until the pods are back after an undo of a finished rollout',
      )
        .choices(GOALS)
        .default('succeeded'),
      new Option(
        '--change <name>',
        "first wait until the policy's spec.change has this value, for a commit that is still on its way",
      ),
      new Option(
        '--release <name>',
        'in place of a name: wait for all workloads of a Helm release, and for their new pod templates',
      ).conflicts('change'),
      new Option(
        '--allow-unconfirmed',
        'do not exit with 3, for an app that cannot confirm a reload. The warning is still printed',
      ),
      new Option(
        '--allow-pending-restart',
        'do not exit with 8, if a person restarts the pods later. Until then, they run the old config',
      ),
      new Option(
        '--allow-more-errors',
        'do not exit with 7, as for an edit that revokes a login. The finding is still printed',
      ),
      new Option(
        '--require-gate',
        'exit with 5 if only probes have judged the edit, because no gate saw requests',
      ),
      new Option(
        '--show-log',
        "quote the app's error also if the output is not a terminal, or if it may have a Secret that we cannot hide",
      ),
      timeoutOption('how long to wait at most', '10m'),
    ],
    exitCodes:
      '0 all pods run the edit, or the workload is scaled to zero and nothing has tried it; 1 the edit failed, here or earlier in its fleet, or was undone, or pods fail, or the verdict could not be read, as after a connection or login error; 2 the command line is wrong; 3 some pods are not known to run the edit (see --allow-unconfirmed); 4 a later edit has replaced this one; 5 nothing has judged the edit, because the pods are not protected or its source is Live (see also --require-gate); 6 --timeout has passed (this does not stop the rollout); 7 the edit passed with more errors or a higher latency than on stable (nothing was rolled back; see --allow-more-errors); 8 some pods lack the edit until they restart (see --allow-pending-restart).',
  },
  (call) => {
    const view = createProgressView(call.progressScreen);
    return waitInCluster({ ...call, failure: new AbortController(), view });
  },
  (call) => {
    const failure = new AbortController();
    // Several clusters cannot redraw one terminal, so each prints lines.
    const screen = call.progressScreen && { ...call.progressScreen, rows: null };
    return runInEach(call, (each, context) => {
      const view = createProgressView(screen);
      const show: ProgressView['show'] = (pending) =>
        view.show(pending.map((it) => ({ ...it, name: `${context}: ${it.name}` })));
      return waitInCluster({ ...each, failure, view: { ...view, show } });
    });
  },
);

/**
 * With `--contexts`, all clusters share `failure`, which is aborted when the edit fails in any of
 * them. Clusters later in the pipeline will never get that edit, so the wait for them ends too.
 */
type WaitCall = ClusterCall<Options> & {
  readonly failure: AbortController;
  readonly view: ProgressView;
};

async function waitInCluster(call: WaitCall): Promise<Outcome> {
  const { release } = call.options;
  const hasName = call.args.length > 0;
  if (hasName === (release !== undefined)) return misused('give either a name or --release');
  const outcome = release === undefined ? waitForPolicy(call) : waitForRelease(call, release);
  return await outcome.finally(call.view.clear);
}

const RELEASE_POLL_MS = 1000;
/** The operator stores the log of a failed pod just after it has reported the failure. */
const LOG_DELAY_MS = 2000;

/** {@link waitUntil} retries after an outage without a word, so the view shows the error. */
function showOutages(hasEnded: () => Promise<boolean>, name: string, view: ProgressView) {
  return () =>
    hasEnded().catch((error: unknown) => {
      const message = `${describeError(error)}; retrying`;
      if (isRetryable(error))
        view.show([{ name, policy: null, progress: { kind: 'unseen', message } }]);
      throw error;
    });
}

/** Ends at the first failure, or when no workload is left to wait for. */
async function waitForRelease(call: WaitCall, release: string): Promise<Outcome> {
  const { cluster, options, failure, view } = call;
  let workloads: readonly WorkloadProgress[] = [];
  const has = (kind: Progress['kind']) => workloads.some(({ progress }) => progress.kind === kind);
  const hasEnded = async () => {
    workloads = await judgeRelease(cluster, release, options.for);
    if (has('failed')) failure.abort();
    const pending = workloads.filter(({ progress }) => isPending(progress));
    if (failure.signal.aborted || pending.length === 0) return true;
    view.show(pending);
    return false;
  };
  await waitUntil(showOutages(hasEnded, release, view), millis(options.timeout), RELEASE_POLL_MS);

  if (has('failed')) {
    const failed = workloads.filter(({ progress }) => progress.kind === 'failed');
    return refused((await Promise.all(failed.map((it) => explainFailure(call, it)))).flat());
  }
  const outcomes = workloads.map((it) => toOutcome(it, call));
  return {
    exitCode: WORST_FIRST.find((code) => outcomes.some((it) => it.exitCode === code)) ?? 0,
    stdout: outcomes.map((it) => it.stdout).join(''),
    stderr: outcomes.flatMap((it) => it.stderr),
  };
}

/**
 * Quotes the app's log only on a person's terminal. People without access to the cluster can often
 * read a pipeline's output, and some pipelines imitate a terminal.
 */
async function explainFailure(
  { cluster, options, progressScreen }: ClusterCall<Options>,
  { name, policy, progress }: WorkloadProgress,
): Promise<readonly string[]> {
  if (policy === null) return [`${name} failed: ${progress.message}`];
  const advice = adviseGet(policy);
  // The failure may be that of the workload, such as its progress deadline.
  if (progress.message !== policy.status?.message)
    return [`${name} failed: ${progress.message}`, `Next step: ${advice}`];
  const isTerminal = progressScreen?.rows != null && !process.env['CI'];
  const hidesLog = !options.showLog && !isTerminal;
  // An error while reading the details must not hide the verdict.
  const readOnce = () =>
    readExplanation(cluster, policy, { hidesLog, isLogRequested: options.showLog }).catch(() => ({
      ...explain(policy),
      log: null,
    }));
  const readWithLog = async () => {
    const found = await readOnce();
    return found.log === null ? null : found;
  };
  const awaitsLog = !hidesLog && isCauseInLog(policy);
  const read = (awaitsLog ? await poll(readWithLog, LOG_DELAY_MS) : null) ?? (await readOnce());
  const explanation = { ...read, what: `${name} failed: ${read.what}`, next: read.next ?? advice };
  return [...listLines(explanation), ...explanation.details];
}

/** The result of the latest poll. */
type WaitState = Pick<WorkloadProgress, 'policy' | 'progress'> & {
  /** Null before the first poll, and with --change. */
  readonly edit: AwaitedEdit | null;
  /** A later edit has replaced the awaited one. */
  readonly isSuperseded: boolean;
};

const NOT_POLLED: WaitState = {
  policy: null,
  progress: { kind: 'unseen', message: '' },
  edit: null,
  isSuperseded: false,
};

async function waitForPolicy(call: WaitCall): Promise<Outcome> {
  const { args, options, failure, view } = call;
  const [name = ''] = args;
  const { timeout, change } = options;
  let state = NOT_POLLED;
  const hasEnded = async () => {
    if (failure.signal.aborted) return true;
    state =
      change === undefined
        ? await checkEdit(call, name, state)
        : await checkChange(call, name, state);
    if (state.isSuperseded || !isPending(state.progress)) return true;
    view.show([{ name, ...state }]);
    return false;
  };
  await waitUntil(showOutages(hasEnded, name, view), millis(timeout));

  const { policy, progress, isSuperseded } = state;
  if (isSuperseded)
    return refused(
      `${name}: a later edit has replaced the one that was waited for: ${progress.message}`,
      EXIT.superseded,
    );

  if (progress.kind === 'failed') {
    failure.abort();
    return refused(await explainFailure(call, { name, policy, progress }));
  }
  const outcome = toOutcome({ name, policy, progress }, call);
  if (outcome.exitCode !== EXIT.timedOut || policy === null) return outcome;
  // The message of a policy that waits for a person ends with the step.
  const hasStep = progress.kind === 'waits' && explain(policy).next !== null;
  const steps = hasStep ? [] : [`Next step: ${adviseGet(policy)}`];
  return { ...outcome, stderr: [...outcome.stderr, ...steps] };
}

/** One poll without --change. The awaited edit is the content of the sources at the first poll. */
async function checkEdit(call: WaitCall, name: string, previous: WaitState): Promise<WaitState> {
  const { cluster, options } = call;
  const policy = await getPolicy(cluster, name);
  const versions = await readSourceVersions(cluster, policy);
  const edit = previous.edit ?? (await readEdit(cluster, versions));
  const progress = await judgePolicy(cluster, policy, versions, options.for);
  if (progress.kind === 'unseen') return { policy, progress, edit, isSuperseded: false };

  const revision = policy.status?.sourceRevision;
  const isSame = await isSameEdit(cluster, edit, { versions, revision });
  return { policy, progress, edit: { ...edit, revision }, isSuperseded: !isSame };
}

/**
 * One poll with --change, where the edit is identified by the policy's `spec.change`, such as a Git
 * commit. A missing policy is not an error, because the awaited commit may create it.
 */
async function checkChange(call: WaitCall, name: string, previous: WaitState): Promise<WaitState> {
  const { cluster, options } = call;
  const { change, for: goal } = options;
  const policy = await resolvePolicy(cluster, name);
  if (policy !== null && policy.spec.change === change) {
    const versions = await readSourceVersions(cluster, policy);
    const progress = await judgePolicy(cluster, policy, versions, goal);
    return { policy, progress, edit: null, isSuperseded: false };
  }
  const message =
    policy === null
      ? 'there is no such policy'
      : `its spec.change is ${policy.spec.change ?? 'not set'}`;
  const hadArrived = previous.policy?.spec.change === change;
  return { policy, progress: { kind: 'unseen', message }, edit: null, isSuperseded: hadArrived };
}

function adviseGet({ metadata: { name, namespace } }: ReloadPolicy): string {
  return `see the details with kubectl reload get ${name} -n ${namespace}`;
}

function toOutcome({ name, policy, progress }: WorkloadProgress, call: WaitCall): Outcome {
  const { options, failure } = call;
  switch (progress.kind) {
    case 'succeeded':
    case 'delivered':
    case 'undone':
      return judgeSuccess(name, policy, progress, options);
    case 'failed':
      return refused(`${name} failed: ${progress.message}`);
    case 'unprotected':
      return refused(`${name} is not protected: ${progress.message}`, EXIT.unprotected);
    case 'unseen':
    case 'waits':
      if (failure.signal.aborted)
        return refused(
          `${name} is no longer being watched, because the edit failed in another context`,
        );
      return refused(
        `${name} is still not up to date after ${options.timeout}: ${progress.message}`,
        EXIT.timedOut,
      );
  }
}
