/** What a pod's sidecar said last in its log, which has a JSON object a line. */
export type PodReport = {
  /** The last revision that it applied. */
  readonly running: { readonly revision: string; readonly proof: string } | null;
  /** The last that it was asked, as `7.1`: in rollout 7, at that time. Null where the log goes back no further. */
  readonly asked: { readonly attempt: string; readonly revision: string; readonly at: number } | null;
  /** It has answered what it was asked. */
  readonly answered: boolean;
  readonly refused: { readonly attempt: string; readonly revision: string; readonly message: string } | null;
  /** Why its app waits for its files, or nobody can ask it. */
  readonly trouble: string | null;
};

type Line = Readonly<Partial<Record<'ts' | 'event' | 'msg' | 'revision' | 'attempt' | 'proof' | 'message', string>>>;

const EMPTY_REPORT: PodReport = { running: null, asked: null, answered: true, refused: null, trouble: null };

export function parseSidecarLog(log: string): PodReport {
  return log.split('\n').reduce((report, line) => applyLine(report, parseLine(line)), EMPTY_REPORT);
}

/** `event` is a `LogEvent` of the sidecar. Other lines say nothing of the pod. */
function applyLine(report: PodReport, line: Line): PodReport {
  const { ts = '', event = '', msg = '', revision = '', attempt = '', proof = '', message = '' } = line;
  switch (event) {
    case 'Held':
    case 'Disconnected':
      return { ...report, trouble: msg };
    case 'Connected':
      return { ...report, trouble: null };
    case 'Assigned':
      // Stated whole again whenever it connects: it was asked when it was asked first.
      if (report.asked?.attempt === attempt && report.asked.revision === revision) return report;
      return { ...report, asked: { attempt, revision, at: Date.parse(ts) }, answered: false };
    case 'Applied':
      return { ...report, running: { revision, proof }, answered: true, trouble: null };
    case 'Refused':
      return { ...report, refused: { attempt, revision, message }, answered: true };
  }
  return report;
}

/** The first line may be a part of one, and a container may say something before it is ours. */
function parseLine(line: string): Line {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null ? (value as Line) : {};
  } catch {
    return {};
  }
}
