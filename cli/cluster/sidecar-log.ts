// The CLI has no connection to the sidecars. It learns their state from the JSON lines in their logs.

/** The latest state of a pod, as its sidecar logged it. */
export type PodReport = {
  /** The last revision that the sidecar applied. `proof` says how the sidecar knows that the app has it. */
  readonly running: { readonly revision: string; readonly proof: string } | null;
  /** The last revision that the operator assigned, or null. `attempt` is such as `7.1` (rollout 7, first try). `at` is in ms since 1970. */
  readonly asked: { readonly attempt: string; readonly revision: string; readonly at: number } | null;
  /** True if the sidecar has acknowledged the last assignment. */
  readonly answered: boolean;
  readonly refused: { readonly attempt: string; readonly revision: string; readonly message: string } | null;
  /** Why the app waits for its files, or why the sidecar is disconnected. */
  readonly trouble: string | null;
};

type Line = Readonly<Partial<Record<'ts' | 'event' | 'msg' | 'revision' | 'attempt' | 'proof' | 'because', string>>>;

const EMPTY_REPORT: PodReport = { running: null, asked: null, answered: true, refused: null, trouble: null };

export function parseSidecarLog(log: string): PodReport {
  return log.split('\n').reduce((report, line) => applyLine(report, parseLine(line)), EMPTY_REPORT);
}

/** `event` is a `LogEvent` of the sidecar. Other lines are ignored. */
function applyLine(report: PodReport, line: Line): PodReport {
  const { ts = '', event = '', msg = '', revision = '', attempt = '', proof = '', because = '' } = line;
  switch (event) {
    case 'Held':
    case 'Disconnected':
      return { ...report, trouble: msg };
    case 'Connected':
      return { ...report, trouble: null };
    case 'Assigned':
      // The operator repeats the assignment on each reconnect. The first time counts.
      if (report.asked?.attempt === attempt && report.asked.revision === revision) return report;
      return { ...report, asked: { attempt, revision, at: Date.parse(ts) }, answered: false };
    case 'Applied':
      return { ...report, running: { revision, proof }, answered: true, trouble: null };
    case 'Refused':
      return { ...report, refused: { attempt, revision, message: because }, answered: true };
  }
  return report;
}

/** A line that is no JSON object counts as empty. The first line may be cut, and a container may print other text. */
function parseLine(line: string): Line {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null ? (value as Line) : {};
  } catch {
    return {};
  }
}
