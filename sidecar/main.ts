/**
 * The sidecar's main program, which connects its state machine to the disk, the app and the
 * operator.
 */

import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTokenCache } from '../lib/http/oauth2.ts';
import type {
  Ack,
  Assign,
  FromOperator,
  GateAnswer,
  GateQuestion,
  Reloading,
  Seen,
  Want,
} from '../lib/protocol/protocol.ts';
import { errorSummary } from '../lib/text/one-line.ts';
import { withoutQuotes } from '../lib/text/quote.ts';
import { mayStart, resume } from './decide/decide.ts';
import { withVolumeErrors } from './files/folder.ts';
import { copyEdits, createDigestReader, type Digests } from './files/mounted-sources.ts';
import { volumesByHand } from './files/read-volumes.ts';
import {
  createFolders,
  deleteReplacedFiles,
  type Folders,
  listSources,
  makeMountPoints,
  readText,
} from './files/volume-folders.ts';
import { runGate } from './handles/exec/run-gate.ts';
import type { PodContext } from './handles/kind.ts';
import { askApp } from './handles/loopback.ts';
import { buildHello, createFileListReceiver } from './link/operator-frames.ts';
import {
  createStream,
  type OperatorStream,
  readStoredCaDigest,
  readTrustedCas,
  storeCa,
} from './link/operator-stream.ts';
import { createReadReporter } from './link/read-reporter.ts';
import { createJsonLog, createQuote, type Log } from './log/json-log.ts';
import { readOptions } from './options.ts';
import { createReadWatcher, type ReadWatcher } from './reads/read-watcher.ts';
import { awaitFiles, recoverJournal } from './runtime/boot.ts';
import { createDriver, type Driver, withFailpoint } from './runtime/drive.ts';
import { createEffectRunner } from './runtime/effects.ts';
import { createLiveFollower, createLiveStorage } from './runtime/follow-live.ts';
import { createHandleChecker } from './runtime/handle-checker.ts';
import { serveHealth } from './runtime/health-port.ts';
import { createKeeper, freeMemoryWhenIdle } from './runtime/idle-tasks.ts';
import { createProbeRepeater, passesProbe } from './runtime/repeat-probes.ts';
import { answerStartup } from './runtime/startup-probe.ts';
import { filesInPlace, readJournal, storedRevisions, writeJournal } from './state/journal.ts';

/**
 * The sidecar owns the files that the app reads, and reloads the app when they change. It starts in
 * this order:
 * 1. Open the volumes.
 * 2. Restore the journal (the persistent state), and start the state machine.
 * 3. Connect to the operator, which sends assignments: the revisions to run.
 * 4. Wait for the first files, and answer the startup probe.
 */
function main(): void {
  const log = createJsonLog((line) => process.stdout.write(line));
  const options = readOptions(process.env);
  const folders = openVolumes(options, log);

  // The state machine starts before the stream exists. The first hello reports its state.
  let stream: OperatorStream | null = null;
  const freeMemory = freeMemoryWhenIdle();
  const probeRepeater = createProbeRepeater({
    now: monotonic,
    sleep,
    passes: (probe) =>
      passesProbe(probe, {
        commands: options.commands,
        container: options.container ?? 'fleet-reload',
        now: monotonic,
      }),
    send: (frame) => stream?.send(frame),
  });
  const reads = createReadWatcher({
    folders,
    state: options.state,
    now: monotonic,
    onChange: () => readReporter.flush(),
  });
  const readReporter = createReadReporter(reads, (frame) => stream?.send(frame));
  const send = (frame: Want | Ack | Reloading): boolean => {
    if (frame.type === 'ack') {
      // The operator must not see `Confirmed` before it knows of a missing read.
      readReporter.flush();
      logAck(frame, reads, log);
      freeMemory();
      void probeRepeater.acked(frame);
    }
    return stream?.send(frame) ?? false;
  };
  const setup = { options, folders, log, reads, readReporter };
  const sidecar = { ...setup, ...startStateMachine(setup, send) };
  stream = connectToOperator(sidecar, probeRepeater, (frame) => live?.noteSeen(frame));
  const live = options.live === null ? null : followLiveSources(sidecar, options.live, stream);

  const { driver } = sidecar;
  const explainWait = awaitFiles({
    folders,
    bootstrapRoot: options.bootstrap,
    live: live && options.isLiveRefused ? { ...live, only: options.liveExceptions } : live,
    state: () => driver.state(),
    post: (event) => {
      driver.post(event);
      // The pod now has the bootstrap files. The last hello reported no files, so the operator
      // needs a new one.
      stream?.send(currentHello(sidecar));
    },
    log,
  });
  serveProbes(sidecar, explainWait);

  const stop = (): void => {
    stream?.close();
    process.exit(0);
  };
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
}

type Setup = {
  readonly options: ReturnType<typeof readOptions>;
  readonly folders: Folders;
  readonly log: Log;
  readonly reads: ReadWatcher;
  readonly readReporter: ReturnType<typeof createReadReporter>;
};
type Sidecar = Setup & ReturnType<typeof startStateMachine>;

function openVolumes(options: Setup['options'], log: Log): Folders {
  fs.mkdirSync(options.state, { recursive: true });
  const volumes = options.volumes ?? volumesByHand(path.join(options.root, 'volumes'));
  const folders = createFolders(options.root, volumes);
  if (folders.size === 0)
    throw new Error(
      `no source is mounted below ${options.root}/volumes: each one needs a volume at configmaps/NAME or secrets/NAME`,
    );

  makeMountPoints(folders, (message) => log('error', message));
  return folders;
}

/** The driver is the event loop of the state machine, and the runner does its I/O. */
function startStateMachine(
  { options, folders, log, reads }: Setup,
  send: (frame: Want | Ack | Reloading) => boolean,
) {
  const context: PodContext = {
    proc: '/proc',
    self: process.pid,
    now: monotonic,
    wallClock: Date.now,
    kill: (pid, signal) => void process.kill(pid, signal),
    known: () => storedRevisions(driver.state().journal),
    read: (onDisk, source, key) => readText(folders, onDisk, source, key),
    logins: options.logins,
    tokens: createTokenCache(),
    models: options.models,
    commands: options.commands,
  };
  const runner = createEffectRunner({
    folders,
    context,
    reads,
    send,
    ended: (ticket, result) => driver.post({ kind: 'done', ticket, result }),
  });
  // Between reloads, the keeper loads the model again into a model server that has restarted.
  const keeper = createKeeper({ state: () => driver.state(), context, log });
  const journal = recoverJournal(readJournal(options.state), folders, (message) =>
    log('warn', message),
  );
  deleteReplacedFiles(folders);
  reads.resume(journal);
  // Tests use a failpoint to kill the sidecar at a chosen step. The release build sets this
  // variable to ''.
  const buildDriver = process.env['FLEETRELOAD_FAILPOINT']
    ? withFailpoint(process.env['FLEETRELOAD_FAILPOINT'])
    : createDriver;
  const driver: Driver = buildDriver(resume(journal, monotonic()), {
    now: monotonic,
    write: (durableJournal) =>
      withVolumeErrors(options.state, () => writeJournal(options.state, durableJournal)),
    run: (effect) => {
      if (effect.do === 'work') keeper.stop();
      runner.run(effect);
      if (effect.do === 'ack') setImmediate(() => keeper.start());
    },
  });
  driver.start();
  keeper.start();
  return { driver, runner, context };
}

/** Opens the stream, and passes each of the operator's frames to the part that handles it. */
function connectToOperator(
  sidecar: Sidecar,
  probeRepeater: ReturnType<typeof createProbeRepeater>,
  onSeen: (frame: Seen) => void,
): OperatorStream {
  const { options, log, driver, runner, context, reads, readReporter } = sidecar;
  const fileListReceiver = createFileListReceiver(
    () => driver.state().journal,
    ({ epoch }) => stream.send({ type: 'want', epoch, files: 'list' }),
  );
  const onAssign = (frame: Assign | null): void => {
    if (frame === null) return;
    // The journal stores assignments. It must not store file contents, which may come from a
    // Secret.
    const { enclosed = {}, probes: _probes, watchReadsMs: _watchReadsMs, ...assign } = frame;
    readReporter.assigned(frame);
    probeRepeater.assigned(frame);
    runner.enclose(enclosed);
    driver.post({ kind: 'assign', assign });
  };
  const checker = createHandleChecker({ context, sleep, send: (frame) => stream.send(frame) });
  const quote = createQuote(listSources(sidecar.folders));
  const onFrame = (frame: FromOperator): void => {
    switch (frame.type) {
      case 'assign':
        log('info', 'assigned', {
          event: 'Assigned',
          revision: frame.revision,
          attempt: frame.attempt,
        });
        return onAssign(fileListReceiver.complete(frame));
      case 'question':
        return void answerGateQuestion(frame, context).then((answer) => stream.send(answer));
      case 'run':
        return void reads
          .during('doubtful', () => runGate(frame, { ...context, quote }))
          .then((answer) => stream.send(answer));
      case 'check':
        // The operator sends a check when the pod is Ready.
        reads.endStart(frame.startLeftMs ?? frame.graceMs);
        return void checker.start(frame);
      case 'seen':
        return onSeen(frame);
      case 'ca':
        try {
          return storeCa(options.state, frame.pem);
        } catch (error) {
          // The CA can still arrive through the mounted ConfigMap.
          return log('error', `the operator's next CA could not be kept: ${errorSummary(error)}`);
        }
    }
  };
  const stream: OperatorStream = createStream({
    operator: options.operator,
    container: options.container,
    token: () => fs.readFileSync(options.token, 'utf8').trim(),
    ca: () => readTrustedCas(options.ca, options.state),
    hello: () => currentHello(sidecar),
    onFrame,
    onBytes: (piece) =>
      fileListReceiver.isWaiting() ? onAssign(fileListReceiver.take(piece)) : runner.take(piece),
    onLost: () => {
      checker.stop();
      readReporter.stop();
      fileListReceiver.drop();
      driver.post({ kind: 'linkLost' });
    },
    log,
    random: Math.random,
  });
  return stream;
}

function currentHello({ driver, options, readReporter }: Sidecar) {
  const hello = buildHello(driver.state().journal, monotonic(), readStoredCaDigest(options.state));
  return { ...hello, ...readReporter.forHello() };
}

/** Copies edits of the live sources while the operator is out of reach: see follow-live.ts. */
function followLiveSources(
  { options, folders, driver, log, reads }: Sidecar,
  root: string,
  stream: OperatorStream,
) {
  const copy = (edits: Digests): boolean => {
    const { journal } = driver.state();
    const inPlace = filesInPlace(journal);
    if (inPlace === null || journal.try !== null) return false;
    deleteReplacedFiles(folders);
    const onDisk = copyEdits(folders, root, edits, inPlace, new Date(), reads.swap);
    if (onDisk === null) return true;
    driver.post({ kind: 'copiedLive', onDisk });
    log('warn', 'copied an edit of the live sources: the operator is out of reach');
    return true;
  };
  const follower = createLiveFollower({
    isReachable: stream.isReachable,
    countSignsOfLife: stream.countSignsOfLife,
    readDigests: createDigestReader(root),
    copy,
    isLiveRefused: options.isLiveRefused,
    exceptions: options.liveExceptions,
    storage: createLiveStorage(options.state),
    now: monotonic,
  });
  /** The next poll repeats a copy or a write that has failed. */
  const logErrors = (work: () => void): void => {
    try {
      work();
    } catch (error) {
      log('error', `the live sources could not be followed: ${errorSummary(error)}`);
    }
  };
  logErrors(follower.poll);
  setInterval(() => logErrors(follower.poll), LIVE_POLL_MS);
  return {
    root,
    mayStartOn: follower.mayStartOn,
    noteSeen: (frame: Seen) => logErrors(() => follower.noteSeen(frame)),
  };
}

/** Answers the startup probe on a Unix socket, and on the health port if there is one. */
function serveProbes(
  { options, folders, driver, log, reads, readReporter }: Sidecar,
  explainWait: () => string,
): void {
  const checkStartup = () => {
    const { journal } = driver.state();
    const inPlace = filesInPlace(journal);
    if (!journal.booted && mayStart(journal) && inPlace !== null) {
      reads.begin(inPlace);
      readReporter.flush();
      driver.post({ kind: 'started' });
    }
    const { booted, good: lastGood } = driver.state().journal;
    return { ready: booted && lastGood !== null, message: explainWait() };
  };
  const logStarted = (port?: number) =>
    log('info', 'started', { volumes: [...folders.keys()], healthPort: port });
  const { healthPort } = options;
  answerStartup(
    path.join(options.state, 'startup.sock'),
    checkStartup,
    () => healthPort === null && logStarted(),
  );
  if (healthPort !== null)
    serveHealth(healthPort, checkStartup, logStarted, (error) =>
      log('error', `cannot listen on the health port yet: ${errorSummary(error)}`),
    );
}

/**
 * Sends a gate's request, because only the sidecar has the login. The app's answer may contain the
 * login, so it is never quoted.
 */
async function answerGateQuestion(
  { id, port, path: urlPath, access, timeoutMs }: GateQuestion,
  context: PodContext,
): Promise<GateAnswer> {
  const request = { port, path: urlPath, method: 'GET', headers: [], access };
  const answer = await askApp(request, {
    ...context,
    timeoutMs,
    signal: new AbortController().signal,
    quote: () => null,
  });
  if (answer.kind === 'answer') return { type: 'answer', id, wrong: null };
  return { type: 'answer', id, wrong: answer.message, login: answer.login };
}

/**
 * `kubectl reload get` reads these lines. An ack is the result of an assignment. The app's words
 * stay out, because only the operator knows whether the pod has other Secrets than the policy's.
 */
function logAck({ revision, attempt, outcome, tookMs }: Ack, reads: ReadWatcher, log: Log): void {
  if (outcome.kind === 'applied') {
    const isUnread = reads.report()?.files.some((it) => it.state === 'Unread' && !it.isEarlier);
    const proof = isUnread && outcome.proof === 'Confirmed' ? 'Delivered' : outcome.proof;
    log('info', 'applied', { event: 'Applied', revision, attempt, proof, tookMs });
  } else
    log('warn', 'refused', {
      event: 'Refused',
      revision,
      attempt,
      message: withoutQuotes(outcome.message),
    });
}

const LIVE_POLL_MS = 5_000;

/** A clock in ms that never jumps, and keeps running while the sidecar restarts. */
function monotonic(): number {
  const [s, ns] = process.hrtime();
  return s * 1000 + Math.floor(ns / 1e6);
}

try {
  main();
} catch (error) {
  createJsonLog((line) => process.stderr.write(line))('error', errorSummary(error));
  process.exitCode = 1;
}
