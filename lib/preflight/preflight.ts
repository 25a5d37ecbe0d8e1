/**
 * Preflight checks an edit of a ConfigMap or Secret before any pod gets it. This file runs the slow
 * checks in the background.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { keyOf } from '../kube/cache.ts';
import { createQueue, type Time } from '../kube/queue.ts';
import type { Log } from '../process/process.ts';
import type { RevisionContent } from '../sources/content.ts';
import { refusalIn } from '../workloads/jobs.ts';
import type { Pod } from '../workloads/pods.ts';
import { workloadId } from '../workloads/workload-id.ts';
import {
  type Check,
  type CheckClient,
  type CheckVerdict,
  createCheck,
  PASSED,
  RUNNING,
} from './checker-job.ts';
import { createGuessedCheck, type Guess } from './guessed-check.ts';
import { validateInChildProcess } from './schema-faults.ts';

export type Checks = ReturnType<typeof createChecks>;

type ChecksOptions = {
  readonly kube: CheckClient;
  /** Called with a policy's `namespace/name` when its verdict changes. */
  readonly onNews: (key: string) => void;
  readonly log: Pick<Log, 'warn'>;
  readonly judgeSchemas?: typeof validateInChildProcess;
  readonly time?: Time;
};

type Entry = {
  readonly policy: ReloadPolicy;
  readonly content: RevisionContent;
  /** Identifies the content together with its checks. */
  readonly fingerprint: string;
  /** Null without a checker, or after the check has passed and its Job is deleted. */
  check: Check | null;
  /** The content matches its JSON Schemas, or has none. */
  passedSchemas: boolean;
  verdict: CheckVerdict;
  /** The names of the policy's contents that have failed, the newest last. */
  failed: readonly string[];
};

const MAX_FAILED = 8;

/**
 * The most checker Jobs that are polled at once. A namespace with many checks, or slow ones, must
 * not block the others.
 */
const JOB_WORKERS = { workers: 4, perNamespace: 2 };
const POLL_MS = 1_000;
/**
 * A failed check is run again if its Job was deleted, or if the workload has another image by now.
 */
const FAILED_POLL_MS = 10_000;
/** A schema check that timed out is repeated: the machine may have been busy. */
const TOO_SLOW_POLL_MS = 60_000;

/**
 * Runs the checks that are too slow for a reconcile. Content is first checked against its JSON
 * Schemas. If it passes, a Job runs the app's own checker. Each step has its own queue, whose keys
 * are `NAMESPACE/UID` of the policy.
 */
export function createChecks(options: ChecksOptions) {
  const { kube, onNews, log, judgeSchemas = validateInChildProcess, time } = options;
  const byUid = new Map<string, Entry>();
  const entryAt = (key: string) => byUid.get(key.slice(key.indexOf('/') + 1));
  const warn = (entry: Entry | undefined, error: unknown, message: string) => {
    const { namespace, name } = entry?.policy.metadata ?? {};
    log.warn({ namespace, policy: name, err: error }, message);
  };
  const onError = (key: string, error: unknown) =>
    warn(entryAt(key), error, 'a preflight check could not be polled; trying again');
  // A schema check takes much CPU and memory, so only one runs at a time.
  const schemaQueue = createQueue({ onError, time, workers: 1, work: checkSchemas });
  const jobQueue = createQueue({ onError, time, ...JOB_WORKERS, work: pollJob });

  return {
    verdictOn,
    /** The content is among the last that have failed, also if other content is being checked. */
    hasFailed: (uid: string, content: string): boolean =>
      byUid.get(uid)?.failed.includes(content) ?? false,
    forget,
    /** Stops when the leadership ends. Running Jobs are left to the next leader. */
    stop: async (): Promise<void> =>
      void (await Promise.all([schemaQueue.stop(), jobQueue.stop()])),
  };

  /**
   * Returns the current verdict on the content. The first call starts the check. Other content, or
   * null, cancels it. The owner of `pods` provides the pod template. `onNews` is called when the
   * verdict changes.
   */
  function verdictOn(
    policy: ReloadPolicy,
    content: RevisionContent | null,
    pods: readonly Pod[],
    guess?: Guess,
  ): CheckVerdict {
    const { namespace, uid } = policy.metadata;
    const { jsonSchema, command } = policy.spec.preflight;
    const hasSchemas = jsonSchema.length > 0;
    const hasChecks = hasSchemas || command !== undefined || guess !== undefined;
    if (content === null || !hasChecks) {
      forget(uid);
      return PASSED;
    }
    // Without pods, the workload to check with is unknown, and no pod needs the edit yet.
    if (command !== undefined && pods.length === 0) return RUNNING;
    const owner = command && pods.find((pod) => pod.owner !== null)?.owner;
    const checker = command ?? guess?.command;
    const fingerprint = JSON.stringify([content.name, jsonSchema, checker, owner?.key]);
    const before = byUid.get(uid);
    if (before?.fingerprint === fingerprint) return before.verdict;
    forget(uid);
    const check =
      command === undefined
        ? checkByGuess(kube, policy, content, guess)
        : createCheck(kube, { policy, content, owner: owner ?? null });
    const passedSchemas = !hasSchemas;
    const entry = { policy, content, fingerprint, check, passedSchemas, verdict: RUNNING };
    byUid.set(uid, { ...entry, failed: before?.failed ?? [] });
    (hasSchemas ? schemaQueue : jobQueue).add(`${namespace}/${uid}`);
    return RUNNING;
  }

  async function checkSchemas(key: string): Promise<void> {
    const entry = entryAt(key);
    if (entry === undefined) return;
    const { content, policy } = entry;
    const result = await judgeSchemas(content.sources, policy.spec.preflight.jsonSchema);
    // Newer content replaced this entry meanwhile, and waits in the queue.
    if (entryAt(key) !== entry) return;
    entry.passedSchemas = result.kind === 'good';
    if (entry.passedSchemas && entry.check !== null) {
      // An earlier schema check may have failed by being too slow.
      setVerdict(entry, RUNNING);
      return jobQueue.add(key);
    }
    setVerdict(entry, result.kind === 'good' ? PASSED : { ...result, kind: 'failed' });
    // A schema violation is not checked again. Only another edit or another schema can change the
    // verdict.
    if (result.kind === 'too slow') schemaQueue.addAfter(key, TOO_SLOW_POLL_MS);
  }

  /** Reads the result of the checker's Job, and deletes a Job that has passed. */
  async function pollJob(key: string): Promise<void> {
    const entry = entryAt(key);
    if (entry === undefined || entry.check === null || !entry.passedSchemas) return;
    if (entry.verdict.kind !== 'passed') {
      const verdict = await entry.check.poll().catch(failIfRefused);
      if (entryAt(key) !== entry) return;
      setVerdict(entry, verdict);
      if (verdict.kind !== 'passed')
        return jobQueue.addAfter(key, verdict.kind === 'running' ? POLL_MS : FAILED_POLL_MS);
    }
    await entry.check.end();
    entry.check = null;
  }

  function setVerdict(entry: Entry, verdict: CheckVerdict): void {
    const hasChanged = !isDeepStrictEqual(verdict, entry.verdict);
    entry.verdict = verdict;
    const { name } = entry.content;
    const others = entry.failed.filter((it) => it !== name);
    entry.failed = verdict.kind === 'failed' ? [...others, name].slice(-MAX_FAILED) : others;
    if (hasChanged) onNews(keyOf(entry.policy));
  }

  /** Cancels the policy's check, and deletes its Job. */
  function forget(uid: string): void {
    const entry = byUid.get(uid);
    byUid.delete(uid);
    const message = "preflight's Job could not be deleted; Kubernetes deletes it within an hour";
    entry?.check?.end().catch((error: unknown) => warn(entry, error, message));
  }
}

/** Creates the check for a policy without a command of its own: see guessed-check.ts. */
function checkByGuess(
  kube: CheckClient,
  policy: ReloadPolicy,
  edit: RevisionContent,
  guess: Guess | undefined,
): Check | null {
  const { workload } = policy.spec.targets;
  if (guess === undefined || workload === undefined) return null;
  const input = { policy, checker: guess.command, owner: workloadId(workload.kind, workload.name) };
  return createGuessedCheck(
    createCheck(kube, { ...input, content: edit }),
    createCheck(kube, { ...input, content: guess.stable, isOnStable: true }),
  );
}

/**
 * A Job that the API server refuses fails the check, because a person has to fix the cause. Other
 * errors are thrown again.
 */
function failIfRefused(error: unknown): CheckVerdict {
  const message = refusalIn(error);
  if (message === null) throw error;
  return { kind: 'failed', message };
}
