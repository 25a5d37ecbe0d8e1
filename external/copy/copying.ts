/**
 * Schedules the polls that copy config from external servers into ConfigMaps and Secrets.
 * A key is the `namespace/name` of an ExternalConfig.
 * Some servers support a long poll: the request names the last version (`since`), and the server
 * answers when there is a newer one.
 */

import { isDeepStrictEqual } from 'node:util';
import { millis } from '../../crds/duration.ts';
import type { ExternalConfig } from '../../crds/external-config.ts';
import type { Change } from '../../lib/kube/cache.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { backoffMs } from '../../lib/kube/errors.ts';
import { createQueue } from '../../lib/kube/queue.ts';
import { createLimiter } from '../../lib/limits/limiters.ts';
import type { Log } from '../../lib/process/process.ts';
import { createMemoryBudget } from '../client/read-server.ts';
import { originOf, type Reason, type Refused, refused } from '../presets/preset.ts';
import { openServer } from '../presets/table.ts';
import { createCircuitBreaker } from './circuit-breaker.ts';
import {
  type Copied,
  configAt,
  type LastPoll,
  type PollDependencies,
  poll,
  statusAfter,
} from './poll.ts';
import { restoreSession, storeSession } from './stored-session.ts';
import { targetOf } from './write-target.ts';

export type Poller = ReturnType<typeof createPoller>;

type Options = PollDependencies & {
  readonly kube: PollDependencies['kube'] & Pick<Kube, 'patch'>;
  readonly configs: (key: string) => ExternalConfig | undefined;
  readonly log: Log;
};

type PollState = {
  /** The last successful poll. */
  readonly lastPoll: LastPoll | null;
  /** The number of failed polls in a row. */
  readonly failures: number;
  /** The server has asked for no request before this time. */
  readonly quietUntil: number;
};

const NEVER_POLLED: PollState = { lastPoll: null, failures: 0, quietUntil: 0 };

/** The minimum time between two polls of one ExternalConfig. */
const MIN_POLL_INTERVAL_MS = 1_000;
const BACKOFF = { baseMs: 2 * MIN_POLL_INTERVAL_MS, maxMs: 60_000, random: Math.random };
/** When a server is back, the waiting ExternalConfigs poll it within this time. */
const RECOVERY_SPREAD_MS = 5_000;
/** The maximum number of concurrent polls. A long poll needs little more than a socket. */
export const MAX_CONCURRENT_POLLS = 1_000;
const MAX_POLLS_PER_NAMESPACE = 100;
/**
 * A long poll holds its worker for a minute. Only 80 % of the workers may wait: the rest is for new
 * ExternalConfigs and webhooks.
 */
const LONG_POLLS = {
  perNamespace: 0.8 * MAX_POLLS_PER_NAMESPACE,
  total: 0.8 * MAX_CONCURRENT_POLLS,
};

/** The limit for concurrent writes. The API server gets at most 8 requests at once anyway. */
const MAX_WRITES_PER_NAMESPACE = 4;

/** Polls the server of each ExternalConfig repeatedly, and writes the status. */
export function createPoller({ configs, log, ...dependencies }: Options) {
  const states = new Map<string, PollState>();
  const runningPolls = new Map<string, AbortController>();
  const breaker = createCircuitBreaker();
  const reserveMemory = createMemoryBudget();
  const writes = createLimiter({ perNamespace: MAX_WRITES_PER_NAMESPACE, total: Infinity });
  const lastStartedAt = new Map<string, number>();
  const longPolls = createLimiter(LONG_POLLS);
  const queue = createQueue({
    workers: MAX_CONCURRENT_POLLS,
    perNamespace: MAX_POLLS_PER_NAMESPACE,
    restMs: (key) => (lastStartedAt.get(key) ?? 0) + MIN_POLL_INTERVAL_MS - performance.now(),
    work: pollAndReschedule,
    onError: (key, error) =>
      log.error({ externalConfig: key, err: error }, 'the poll failed: retrying'),
  });

  return {
    onChange: (change: Change<ExternalConfig>): void => {
      const { kind, key, object } = change;
      // A change of the status alone needs no poll.
      if (kind === 'changed' && object.metadata.generation === change.before.metadata.generation)
        return;
      const state = states.get(key);
      const keepsSession =
        kind === 'changed' &&
        describeServer(object).hasSession &&
        isDeepStrictEqual(object.spec.from, change.before.spec.from);
      if (keepsSession && state !== undefined) states.set(key, { ...state, failures: 0 });
      else states.delete(key);
      breaker.leave(key);
      runningPolls.get(key)?.abort();
      if (kind === 'removed') lastStartedAt.delete(key);
      else queue.add(key);
    },
    /** Polls the server of this ExternalConfig as soon as possible. */
    pollNow: queue.add,
    /** Resolves when all polls have ended. */
    stop: (): Promise<void> => {
      const stopped = queue.stop();
      for (const abortController of runningPolls.values()) abortController.abort();
      return stopped;
    },
  };

  /**
   * Polls once, unless the circuit breaker knows that the server is down. Then it schedules the
   * next poll, and writes the status.
   */
  async function pollAndReschedule(key: string): Promise<void> {
    const config = configs(key);
    // A poll during the deletion would create the ConfigMap again.
    if (config === undefined || config.metadata.deletionTimestamp !== undefined) return;
    const { lastPoll, failures, quietUntil } = states.get(key) ?? firstState(config);
    if (quietUntil > performance.now()) return queue.addAfter(key, quietUntil - performance.now());
    const abortController = new AbortController();
    // The poll reserves memory for the answer, and one of the slots for long polls.
    const reservation = reserveMemory(config.metadata.namespace);
    const longPoll = longPolls.reserve(config.metadata.namespace);
    const { server, supportsLongPoll, hasSession } = describeServer(config);
    const mayLongPoll = supportsLongPoll && longPoll.fits(1);
    const mustAnswerAtOnce = supportsLongPoll && !mayLongPoll;
    // If all slots for long polls are taken, leave out `since`, so that the server answers at once.
    const pollFrom =
      lastPoll !== null && mustAnswerAtOnce ? { ...lastPoll, since: null } : lastPoll;
    runningPolls.set(key, abortController);
    lastStartedAt.set(key, performance.now());
    try {
      const lastFailure = server === null ? NO_ADDRESS : breaker.lastFailure(server, key);
      const inWriteSlot: PollDependencies['inWriteSlot'] = (write) =>
        writes.run(config.metadata.namespace, write);
      const pollDependencies = { ...dependencies, fits: reservation.fits, inWriteSlot };
      const result =
        lastFailure ?? (await poll(config, pollFrom, pollDependencies, abortController.signal));
      if (abortController.signal.aborted) return;
      const hasPolled = server !== null && lastFailure === null;
      const doneWaiting = hasPolled ? breaker.record(server, key, result) : [];
      for (const other of doneWaiting) queue.addAfter(other, Math.random() * RECOVERY_SPREAD_MS);
      // The poll needs a second request, for example because a watch only reported a change.
      if (result.kind === 'again') {
        states.set(key, { lastPoll: result.lastPoll, failures, quietUntil: 0 });
        return queue.addAfter(key, 0);
      }
      const session = hasSession ? lastPoll : null;
      scheduleNextPoll(key, config, result, failures, mayLongPoll, session);
      logResult(config, result, failures);
      await writeStatus(config, result);
    } catch (error) {
      if (!abortController.signal.aborted) throw error;
    } finally {
      runningPolls.delete(key);
      longPoll.release();
      reservation.release();
    }
  }

  /**
   * After a success, the next poll waits for `spec.refresh`, unless it is a long poll, which waits
   * at the server. A failure is retried with backoff. `result.restMs` is a pause that the server
   * asked for, and applies in all cases.
   */
  function scheduleNextPoll(
    key: string,
    config: ExternalConfig,
    result: Copied | Refused,
    failures: number,
    mayLongPoll: boolean,
    session: LastPoll | null,
  ): void {
    const nextPollNotBefore = performance.now() + (result.restMs ?? 0);
    if (result.kind === 'copied') {
      states.set(key, { lastPoll: result.lastPoll, failures: 0, quietUntil: nextPollNotBefore });
      queue.addAfter(key, mayLongPoll ? 0 : refreshMs(config));
    } else {
      // After a failure, `since` may be invalid. The next poll reads the whole content,
      // unless it can continue a session.
      const lastPoll = isUnserved(result) ? session : null;
      states.set(key, { lastPoll, failures: failures + 1, quietUntil: nextPollNotBefore });
      queue.addAfter(key, backoffMs(failures + 1, BACKOFF));
    }
  }

  function logResult(config: ExternalConfig, result: Copied | Refused, failures: number): void {
    const { namespace, name } = config.metadata;
    const fields = { namespace, externalConfig: name, target: targetOf(config).label };
    if (result.kind === 'refused') {
      const { reason, message } = result;
      if (failures === 0)
        log.warn({ ...fields, reason, message }, 'config was not copied: the last content stays');
    } else if (result.isWritten)
      log.info({ ...fields, version: result.content?.version }, 'config was copied');
    else if (failures > 0) log.info(fields, 'the server answers again, and has nothing new');
  }

  async function writeStatus(config: ExternalConfig, result: Copied | Refused): Promise<void> {
    const now = Date.now();
    const status = { ...statusAfter(config, result, now), ...sessionPatch(config, result, now) };
    if (Object.keys(status).length === 0) return;
    const { namespace, name } = config.metadata;
    await dependencies.kube
      .patch(configAt(namespace, name, 'status'), { status }, 'merge')
      .catch((error: unknown) => {
        log.warn(
          { namespace, externalConfig: name, message: String(error) },
          'the status was not written: the next poll writes it',
        );
      });
  }
}

/** After these failures the server has sent no content, so the session has missed none. */
const UNSERVED: readonly Reason[] = [
  'Unreachable',
  'AddressRefused',
  'LoginMissing',
  'LoginRefused',
];

function isUnserved({ isBeforeRequest, reason }: Refused): boolean {
  return isBeforeRequest ?? UNSERVED.includes(reason);
}

/** The state before this program's first poll of an ExternalConfig. */
function firstState(config: ExternalConfig): PollState {
  const session = restoreSession(config, Date.now());
  if (session === null) return NEVER_POLLED;
  return {
    lastPoll: session.lastPoll,
    failures: 0,
    quietUntil: performance.now() + session.restMs,
  };
}

/** The part of the status patch that keeps, replaces or removes `status.session`. */
function sessionPatch(config: ExternalConfig, result: Copied | Refused, now: number): object {
  if (result.kind === 'refused' && isUnserved(result)) return {};
  const isInSession = result.kind === 'copied' && describeServer(config).hasSession;
  const session = isInSession ? storeSession(config, result, now) : null;
  return session === null && config.status?.session === undefined ? {} : { session };
}

const NO_ADDRESS = refused(
  'AddressRefused',
  'the address in spec.from leads nowhere: correct its host and port',
);

/**
 * `server` is the key for the circuit breaker. It is null for an invalid address, such as
 * `http://consul:85000`, which the CRD accepts because it checks only the characters.
 */
function describeServer({ metadata: { namespace }, spec: { from } }: ExternalConfig) {
  try {
    const { address, supportsLongPoll = false, hasSession = false } = openServer(from);
    return { server: `${namespace} ${originOf(new URL(address))}`, supportsLongPoll, hasSession };
  } catch {
    return { server: null, supportsLongPoll: false, hasSession: false };
  }
}

/** Adds 10% of jitter, so that the polls spread over time. */
function refreshMs({ spec: { refresh } }: ExternalConfig): number {
  return millis(refresh) * (0.9 + Math.random() / 5);
}
