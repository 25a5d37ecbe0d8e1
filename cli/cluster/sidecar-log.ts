/**
 * Parses a sidecar's log into a report: which revision the pod runs, and which one it was assigned
 * or has refused.
 */

import { isObject, parseJson } from '../../lib/text/json.ts';

/** `attempt` is such as `7.1` (rollout 7, first try). */
type Attempt = { readonly attempt: string; readonly revision: string };

/** The latest state of a pod, as its sidecar logged it. */
export type PodReport = {
  /**
   * The last revision that the sidecar applied. `proof` says how the sidecar knows that the app has
   * it.
   */
  readonly running: { readonly revision: string; readonly proof: string } | null;
  /** The last revision that the operator assigned, or null. `at` is in ms since 1970. */
  readonly assignment: (Attempt & { readonly at: number }) | null;
  /** True if the sidecar has acknowledged the last assignment. */
  readonly isAcknowledged: boolean;
  readonly refused: (Attempt & { readonly message: string }) | null;
  /** Why the app waits for its files, or why the sidecar is disconnected. */
  readonly trouble: string | null;
};

type Line = Readonly<
  Partial<Record<'ts' | 'event' | 'msg' | 'revision' | 'attempt' | 'proof' | 'message', string>>
>;

export const EMPTY_REPORT: PodReport = {
  running: null,
  assignment: null,
  isAcknowledged: true,
  refused: null,
  trouble: null,
};

/**
 * The CLI has no connection to the sidecars. It learns their state from the JSON lines in their
 * logs.
 */
export function parseSidecarLog(log: string): PodReport {
  return log.split('\n').reduce((report, line) => applyLine(report, parseLine(line)), EMPTY_REPORT);
}

/** `event` is a `LogEvent` of the sidecar. Other lines are ignored. */
function applyLine(report: PodReport, line: Line): PodReport {
  const { ts = '', msg = '', revision = '', attempt = '', proof = '', message = '' } = line;
  switch (line.event ?? '') {
    case 'Held':
    case 'Disconnected':
      return { ...report, trouble: msg };
    case 'Connected':
      return { ...report, trouble: null };
    case 'Assigned':
      // The operator repeats the assignment on each reconnect. The first time counts.
      if (report.assignment?.attempt === attempt && report.assignment.revision === revision)
        return report;
      return {
        ...report,
        assignment: { attempt, revision, at: Date.parse(ts) },
        isAcknowledged: false,
      };
    case 'Applied':
      return { ...report, running: { revision, proof }, isAcknowledged: true, trouble: null };
    case 'Refused':
      return { ...report, refused: { attempt, revision, message }, isAcknowledged: true };
  }
  return report;
}

/**
 * A line that is not a JSON object counts as empty. The first line may be cut, and a container may
 * print other text.
 */
function parseLine(line: string): Line {
  const value = parseJson(line);
  return isObject(value) ? value : {};
}
