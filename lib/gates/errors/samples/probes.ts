/**
 * Recognizes the log line or the metric labels of a health check or a scrape. These do not count as
 * traffic: a worker that serves nothing else would look busy and healthy despite its error lines.
 * The text is untrusted, so each regular expression must run in linear time.
 */

import type { Sample, Tally } from './sample.ts';

export type ProbeTest = (lineOrLabels: string) => boolean;

const CHECK = 'health(?:y|[_-]?check)?|a?live(?:ness)?|read(?:y|iness)|ping|up';
const USUAL_PATHS = [
  String.raw`/(?:-/|_|q/|api/(?:v\d/)?)?(?:${CHECK}|metrics)(?:/(?:${CHECK}|start(?:ed|up)|prometheus))?(?:\.(?:php|html|json|txt))?`,
  // Kubernetes' own names have a path for each check, such as `/readyz/etcd`.
  String.raw`/(?:-/|_|api/(?:v\d/)?)?(?:health|live|ready)z(?:/[\w-]{1,40})?`,
];
/** A path follows a blank, a quote, or a key of logfmt. `?next=/health` is part of another path. */
const PATH_START = String.raw`(?=/)(?<=[\s"']|(?:^|[\s,{])[\w.]{1,40}=)`;
/** Only the whole path counts: `/live/match/7` and `/live/:id` are traffic. */
const PATH_END = String.raw`(?:/?(?:$|[\s"'?,\\)\]}\x1b])|[:;.](?:$|\s))`;

/** Spring keeps `/actuator` for management, which includes our own reload request. */
const NEVER_TRAFFIC = /kube-probe\/|grpc\.health\.|[ "=]\/actuator(?![\w-])/;
/** A probe only reads. `POST /api/v1/metrics` is traffic. */
const WRITES = /\b(?:POST|PUT|PATCH|DELETE)\b|method="(?:post|put|patch|delete)"/;

/** No page for users has one of these words in its name. */
const TECHNICAL_WORD =
  /^(?:(?:health|live|ready|status)z|healthchecks?|liveness|readiness|(?:lb)?heartbeat|prometheus)$/;
/** These words also name pages, as in `/order-status`, `/sign-up` and `/health-insurance`. */
const CHECK_WORD =
  /^(?:is)?(?:healthy?|a?live|ready|start(?:ed|up)|ping|stat(?:s|us)|check|probe|monitor(?:ing)?|metrics|version|up|ok|hc|info)$/;
/** These words may stand beside a {@link CHECK_WORD}, as in `/server-status`. */
const SERVER_WORD = /^(?:is|app|api|server|service|system|db|lb|k8s|nginx|stub|php|fpm|haproxy)$/;

/**
 * Many pods are probed at a page for users, such as `/` or `/checkout`, whose failures must count.
 * So the last segment of a pod's own path must name a check, or a part of one, as in `/health/db`.
 */
function namesCheck(path: string): boolean {
  const segments = (path.split('?')[0] ?? '').split('/').filter((segment) => segment !== '');
  if (/^health(?:z|check)?$/i.test(segments.at(-2) ?? '')) return true;
  const words = (segments.at(-1) ?? '')
    .replace(/\.(?:php|html?|json|txt|aspx?|jsp)$/i, '')
    .split(/[-_.]|(?<=[a-z])(?=[A-Z])/)
    .map((word) => word.toLowerCase());
  if (words.some((word) => TECHNICAL_WORD.test(word))) return true;
  const telling = words.filter((word) => word !== '' && !SERVER_WORD.test(word));
  return telling.length > 0 && telling.every((word) => CHECK_WORD.test(word));
}

/** `ownPaths` are the paths at which the pod is probed and scraped. */
export function createProbeTest(ownPaths: readonly string[]): ProbeTest {
  const own = ownPaths
    .filter(namesCheck)
    .map((path) => path.replace(/\/$/, '').replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'));
  const paths = new RegExp(`${PATH_START}(?:${[...USUAL_PATHS, ...own].join('|')})${PATH_END}`);
  return (text) => NEVER_TRAFFIC.test(text) || (paths.test(text) && !WRITES.test(text));
}

export const isUsualProbe: ProbeTest = createProbeTest([]);

/** A pod's probes per second: all of them, and those that its log shows as traffic. */
export type ProbeRates = { readonly all: number; readonly unrecognized: number };

/** Two reads of a log overlap, and the kubelet sometimes probes early. */
const PROBE_MARGIN = 1.5;
/** Some monitor may scrape the app every 10 s. So does the gate, which a counter may count. */
const SCRAPES_PER_SECOND = 0.1;

/** Notes how many good answers of one pod's sample may not have gone to a client. */
export function allowForProbes(sample: Sample, { all, unrecognized }: ProbeRates): Sample {
  const perSecond = ({ isLog }: Tally) =>
    isLog
      ? PROBE_MARGIN * unrecognized + SCRAPES_PER_SECOND
      : PROBE_MARGIN * all + 2 * SCRAPES_PER_SECOND;
  const tallies = sample.tallies.map((it) => ({ ...it, probes: perSecond(it) * it.seconds }));
  return tallies.length === 0 ? sample : { ...sample, tallies };
}
