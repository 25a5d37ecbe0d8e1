import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { POLICY, refusalIn, shortened } from '../kube/jobs.ts';
import type { Kube } from '../kube/client.ts';
import { KubeError } from '../kube/errors.ts';
import type { Log } from '../process/process.ts';
import type { Pod } from '../kube/pods.ts';
import { createQueue, type Time } from '../kube/queue.ts';
import { matches } from '../kube/selector.ts';
import type { RevisionContent } from '../sources/content.ts';
import { KEPT_LABEL } from '../sources/revisions.ts';
import { type Check, type Checked, createCheck, type Verdict } from './checker-job.ts';
import { LABELS } from './checker-pod.ts';
import { judgeApart } from './schema-faults.ts';

/** What takes longer than a pass may: JSON Schemas, and the app's own checker. */
export type Checks = {
  /**
   * How the content stands. The first question begins its check; another content, or null, ends that. `pods`: the fleet, which says what to run.
   * `onNews` of the options tells when there is more to say.
   */
  readonly verdictOn: (policy: ReloadPolicy, content: RevisionContent | null, pods: readonly Pod[]) => Verdict;
  readonly forget: (uid: string) => void;
  /** The lead is lost: Jobs are left to the next leader. */
  readonly stop: () => Promise<void>;
};

type ChecksOptions = {
  readonly kube: Pick<Kube, 'get' | 'list' | 'create' | 'remove'>;
  readonly onNews: (key: string) => void;
  readonly log: Pick<Log, 'warn'>;
  readonly judgeSchemas?: typeof judgeApart;
  readonly time?: Time;
};

type Entry = {
  readonly policy: ReloadPolicy;
  readonly content: RevisionContent;
  /** Of the content, and of what is asked of it. */
  readonly print: string;
  /** Null without a checker. */
  readonly check: Check | null;
  /** Its JSON Schemas found nothing, or it has none. */
  hasGoodShape: boolean;
  verdict: Verdict;
  /** Of a check that has passed, nothing is left in the cluster. */
  isTidy: boolean;
};

/** Checkers that are looked at: they run as Jobs, and the operator waits for the API server. */
const WORKERS = 4;
/** Of one namespace: who has many checks, or slow ones, keeps no other waiting. */
const WORKERS_A_NAMESPACE = 2;
/** JSON Schemas take CPU and memory here, so that one namespace is judged at a time. After 5 s of work, a namespace gets a quarter of the time. */
const SCHEMA_ALLOWANCE = { share: 0.25, burstMs: 20_000 };
const POLL_MS = 1_000;
/** A failed check is run again where its Job was deleted, and where the workload has another image by now. */
const FAILED_POLL_MS = 10_000;
/** On a busy machine it may be quicker the next time. */
const TOO_SLOW_POLL_MS = 60_000;

const PASSED: Verdict = { kind: 'passed' };
const RUNNING: Verdict = { kind: 'running' };

export function createChecks({ kube, onNews, log, judgeSchemas = judgeApart, time }: ChecksOptions): Checks {
  const byUid = new Map<string, Entry>();
  const namespaceOf = (key: string) => key.slice(0, key.indexOf('/'));
  const onError = (key: string, error: unknown) => {
    const { namespace, name } = entryAt(key)?.policy.metadata ?? {};
    log.warn({ namespace, policy: name, err: error }, 'preflight cannot look at its check: looking again');
  };
  const schemas = createQueue({
    workers: 1,
    groups: { of: namespaceOf, most: 1, allowance: SCHEMA_ALLOWANCE },
    ...(time !== undefined && { time }),
    work: async (key) => {
      const entry = entryAt(key);
      if (entry === undefined) return;
      const judged = await judgeSchemas(entry.content.sources, entry.policy.spec.preflight.jsonSchema);
      // Another content took its place meanwhile, and waits in the queue.
      if (entryAt(key) !== entry) return;
      entry.hasGoodShape = judged.kind === 'good';
      if (entry.hasGoodShape && entry.check !== null) return commands.add(key);
      tell(entry, judged.kind === 'good' ? PASSED : { kind: 'failed', message: judged.message });
      // A bad one stays bad: only another edit, or another schema, changes that.
      if (judged.kind === 'too slow') schemas.addAfter(key, TOO_SLOW_POLL_MS);
    },
    onError,
  });
  const commands = createQueue({
    workers: WORKERS,
    groups: { of: namespaceOf, most: WORKERS_A_NAMESPACE },
    ...(time !== undefined && { time }),
    work: async (key) => {
      const entry = entryAt(key);
      if (entry === undefined || entry.check === null || !entry.hasGoodShape) return;
      if (entry.verdict.kind !== 'passed') {
        const verdict = await entry.check.look().catch(refusedOr);
        if (entryAt(key) !== entry) return;
        tell(entry, verdict);
      }
      if (entry.verdict.kind === 'passed') {
        await entry.check.end();
        entry.isTidy = true;
      } else commands.addAfter(key, entry.verdict.kind === 'running' ? POLL_MS : FAILED_POLL_MS);
    },
    onError,
  });

  return { verdictOn, forget, stop: async () => void (await Promise.all([schemas.stop(), commands.stop()])) };

  function tell(entry: Entry, verdict: Verdict): void {
    const isNews = !isDeepStrictEqual(verdict, entry.verdict);
    entry.verdict = verdict;
    if (isNews) onNews(`${entry.policy.metadata.namespace}/${entry.policy.metadata.name}`);
  }

  /** `NAMESPACE/UID` */
  function entryAt(key: string): Entry | undefined {
    return byUid.get(key.slice(key.indexOf('/') + 1));
  }

  function verdictOn(policy: ReloadPolicy, content: RevisionContent | null, pods: readonly Pod[]): Verdict {
    const { uid } = policy.metadata;
    const { jsonSchema, command } = policy.spec.preflight;
    if (content === null || (jsonSchema.length === 0 && command === undefined)) {
      forget(uid);
      return PASSED;
    }
    const owner = command && pods.find((pod) => pod.owner !== null)?.owner;
    // Scaled to zero, nobody needs the edit yet, and nobody says what to run.
    if (command !== undefined && pods.length === 0) return RUNNING;
    const print = JSON.stringify([content.name, jsonSchema, command, owner]);
    const before = byUid.get(uid);
    if (before?.print === print) return before.verdict;
    forget(uid);
    const check = command === undefined ? null : createCheck(kube, checkedFor(policy, content, owner ?? null));
    byUid.set(uid, { policy, content, print, check, hasGoodShape: jsonSchema.length === 0, verdict: RUNNING, isTidy: false });
    (jsonSchema.length > 0 ? schemas : commands).add(`${policy.metadata.namespace}/${uid}`);
    return RUNNING;
  }

  function forget(uid: string): void {
    const entry = byUid.get(uid);
    if (entry === undefined) return;
    byUid.delete(uid);
    if (entry.isTidy) return;
    entry.check?.end().catch((error: unknown) => {
      const { namespace, name } = entry.policy.metadata;
      log.warn({ namespace, policy: name, err: error }, "preflight's Job could not be taken away: it goes within an hour");
    });
  }
}

/** What a check needs to know. Throws where the policy has none. */
export function checkedFor(
  { metadata, spec, apiVersion, kind }: ReloadPolicy,
  content: Pick<RevisionContent, 'name' | 'sources'>,
  owner: string | null,
): Checked {
  const { command } = spec.preflight;
  if (command === undefined) throw new Error('nothing is to be run');
  const { namespace, name, uid } = metadata;
  return {
    namespace,
    name: `${shortened(name)}-preflight`,
    checker: command,
    sources: content.sources,
    revision: content.name,
    owner,
    isOfFleet: matches(spec.targets.selector, LABELS),
    // It goes with its policy.
    metadata: { labels: { [POLICY]: name }, ownerReferences: [{ apiVersion, kind, name, uid }] },
    marks: { [KEPT_LABEL]: 'check' },
  };
}

/** What the API server refuses, a person has to mend. */
function refusedOr(error: unknown): Verdict {
  const message = error instanceof KubeError ? refusalIn(error) : null;
  if (message === null) throw error;
  return { kind: 'failed', message };
}
