/**
 * Pure functions that update the leader's report of one pod. A sidecar sends a `hello` with its
 * state when it connects. It gets an assignment (the revision to run), and answers with an `ack`:
 * applied or refused. In this file `content` is the digest of a revision's files, and `proof` says
 * how the sidecar knows that the app has them.
 */

import { isDeepStrictEqual } from 'node:util';
import {
  type Ack,
  type Assign,
  type Hello,
  OPEN_REQUEST_MS,
  type Proof,
  pickRefusal,
  type Serving,
  type Try,
} from '../../lib/protocol/protocol.ts';
import type { FileRead, Period, Reads } from '../../lib/protocol/reads.ts';

/** What this leader knows of one pod. Every time is in ms since 1970, by the operator's clock. */
export type Report = {
  readonly link: { readonly kind: 'connected' } | { readonly kind: 'away'; readonly since: number };
  /** Whether the app has started. */
  readonly booted: boolean;
  /**
   * The files that the pod has, or null before its first files. `revision` is null if no leader
   * assigned them.
   */
  readonly running: {
    readonly content: string;
    readonly revision: string | null;
    readonly at: number;
    readonly proof: Proof;
    /** The pod's readiness probes have passed since. A hello does not repeat this. */
    readonly isServing?: true;
  } | null;
  /** The assignment that was sent and has no ack yet. It outlives the stream. */
  readonly asked: (Try & { readonly at: number; readonly openAt?: number }) | null;
  /** The last refusal, until the app has reloaded other files, or the refused ones. */
  readonly refused:
    | (Try & ReturnType<typeof pickRefusal> & { readonly at: number; readonly isUnfired?: true })
    | null;
  readonly reads?: ReportedReads;
};

/** {@link Reads}, with times in place of ages. */
export type ReportedReads = Omit<Reads, 'files' | 'readAgoMs'> & {
  readonly files: readonly (Omit<FileRead, 'agoMs' | 'firstAgoMs' | 'sameAgoMs'> & {
    readonly at: number;
    readonly firstAt: number;
    readonly same: readonly Period[];
  })[];
  readonly readAt?: number;
};

export function isSameTry(a: Try, b: Try): boolean {
  return a.revision === b.revision && a.attempt === b.attempt && a.content === b.content;
}

/**
 * The report after a hello. An assignment that was sent and has not arrived is kept, because the
 * sidecar does not know it.
 */
export function afterHello(before: Report | undefined, hello: Hello, now: number): Report {
  const { running, refused } = hello;
  const report: Report = {
    link: { kind: 'connected' },
    booted: hello.booted,
    running: running && {
      content: running.content,
      revision: running.revision,
      proof: running.proof,
      at: now - running.agoMs,
    },
    asked: null,
    refused: refused && {
      // Only an ack says whether the handle was fired.
      ...(before?.refused && isSameTry(before.refused, refused) && before.refused),
      ...tryOf(refused),
      ...pickRefusal(refused),
      at: now - refused.agoMs,
    },
    ...(hello.reads && { reads: withTimes(hello.reads, now) }),
  };
  const asked = before?.asked ?? null;
  const { trying } = hello;
  // The sidecar is still working on an attempt. If we sent that attempt, its time is kept.
  if (trying !== null)
    return {
      ...report,
      asked: asked !== null && isSameTry(asked, trying) ? asked : { ...tryOf(trying), at: now },
    };
  return asked === null || isSettled(report, asked) ? report : { ...report, asked };
}

/**
 * The report after an assignment was sent. If the pod has answered the same assignment before, no
 * ack is awaited. While another assignment is in flight, the pod may have applied that one, so its
 * old answer does not count.
 */
export function afterAssign(report: Report, assignment: Assign, now: number): Report {
  const { asked } = report;
  const isAlreadyAnswered = asked === null && isSettled(report, assignment);
  const isAlreadyInFlight = asked !== null && isSameTry(asked, assignment);
  if (isAlreadyAnswered || isAlreadyInFlight) return report;
  return { ...report, asked: { ...tryOf(assignment), at: now } };
}

/**
 * The report after the ack of the assignment in flight, or a refusal of the one before. Returns the
 * same object if the ack changes nothing.
 */
export function afterAck(report: Report, ack: Ack, now: number): Report {
  const after = withOutcome(report, ack, now);
  const isUnchanged =
    after.asked === report.asked &&
    after.running === report.running &&
    after.refused === report.refused;
  return isUnchanged ? report : after;
}

function withOutcome(report: Report, ack: Ack, now: number): Report {
  const { outcome } = ack;
  const at = now - outcome.agoMs;
  switch (outcome.kind) {
    case 'applied': {
      const running = { content: ack.content, revision: ack.revision, at, proof: outcome.proof };
      const refused = report.refused?.content === ack.content ? null : report.refused;
      // The ack repeats what the report has. Only a refusal of this same content is cleared.
      if (isSameRun(report.running, running)) return { ...report, asked: null, refused };
      // The times of one run differ if our clock was set. Only a reload ends the refusal.
      const hasReloaded = ack.firedAt !== null || report.running?.content !== ack.content;
      return {
        ...report,
        booted: report.booted || ack.firedAt !== null,
        asked: null,
        refused: hasReloaded ? null : refused,
        running,
      };
    }
    case 'refused': {
      const refused =
        report.refused && isSameTry(report.refused, ack)
          ? report.refused
          : {
              ...tryOf(ack),
              at,
              ...pickRefusal(outcome),
              ...(ack.firedAt === null && { isUnfired: true as const }),
            };
      return {
        ...report,
        asked: report.asked && !isSameTry(report.asked, ack) ? report.asked : null,
        refused,
        running: runningAfterRefusal(report, ack.running, now),
      };
    }
  }
}

/** Times are compared roughly, since `at` includes the time that the frame took. */
function isSameRun(a: Report['running'], b: NonNullable<Report['running']>): boolean {
  return a?.content === b.content && a.proof === b.proof && Math.abs(a.at - b.at) < SAME_MOMENT_MS;
}

/** Returns the same object if the frame is a repeat, or is about other files. */
export function afterServing(report: Report, { content }: Serving): Report {
  const { running } = report;
  if (running?.content !== content || running.isServing) return report;
  return { ...report, running: { ...running, isServing: true } };
}

export function afterReads(report: Report, reads: Reads, now: number): Report {
  return { ...report, reads: withTimes(reads, now) };
}

function withTimes(
  { content, files, readAgoMs, startOnly, isSame, isBlind }: Reads,
  now: number,
): ReportedReads {
  return {
    content,
    files: files.map(({ agoMs, firstAgoMs, sameAgoMs = [], ...file }) => ({
      ...file,
      at: now - agoMs,
      firstAt: now - firstAgoMs,
      same: sameAgoMs.map(({ from, to }) => ({ from: now - from, to: now - to })),
    })),
    ...(readAgoMs !== undefined && { readAt: now - readAgoMs }),
    startOnly,
    ...(isSame && { isSame }),
    ...(isBlind && { isBlind }),
  };
}

/** Records that the reload request is still open. A report after the limit is ignored. */
export function afterReloading(report: Report, frame: Try, now: number): Report {
  const { asked } = report;
  if (asked === null || !isSameTry(asked, frame) || now > asked.at + OPEN_REQUEST_MS) return report;
  return { ...report, asked: { ...asked, openAt: now } };
}

export function afterDisconnect(report: Report, now: number): Report {
  return { ...report, link: { kind: 'away', since: now } };
}

/**
 * Whether the pod has applied or refused this attempt. If it refused the same content before,
 * having the files proves nothing.
 */
function isSettled({ running, refused }: Report, attempt: Try): boolean {
  if (refused?.content === attempt.content) return refused.attempt === attempt.attempt;
  return running?.content === attempt.content;
}

/**
 * The files that the pod has after a refusal. If they are not the files that we knew, their
 * revision is unknown.
 */
function runningAfterRefusal(
  { running }: Report,
  content: string | null,
  now: number,
): Report['running'] {
  if (content === null) return null;
  if (content === running?.content) return running;
  // The ack has no proof for these files, so the weakest one applies.
  return { content, revision: null, at: now, proof: 'Delivered' };
}

function tryOf({ content, revision, attempt }: Try): Try {
  return { content, revision, attempt };
}

/** Two hellos report the same moment with a small difference, because frames take time. */
const SAME_MOMENT_MS = 1_000;

/** Whether the report has changed. Small differences in times are ignored. */
export function isNews(before: Report | undefined, after: Report): boolean {
  return (
    before === undefined ||
    before.link.kind !== after.link.kind ||
    before.booted !== after.booted ||
    !isSameExceptJitter(before.running, after.running) ||
    !isSameExceptJitter(before.asked, after.asked) ||
    !isSameExceptJitter(before.refused, after.refused) ||
    withoutTimes(before.reads) !== withoutTimes(after.reads)
  );
}

function withoutTimes(reads: Report['reads']): string | undefined {
  return JSON.stringify(reads, (_key, value) => (typeof value === 'number' ? 0 : value));
}

function isSameExceptJitter<T extends { readonly at: number }>(
  before: T | null,
  after: T | null,
): boolean {
  if (before === null || after === null) return before === after;
  return (
    Math.abs(before.at - after.at) < SAME_MOMENT_MS &&
    isDeepStrictEqual({ ...before, at: 0 }, { ...after, at: 0 })
  );
}
