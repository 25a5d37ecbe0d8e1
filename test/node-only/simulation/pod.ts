/** A simulated pod: its volume and its app. content.ts explains how the app reacts to each text. */

import type { Assign, Seen } from '../../../lib/protocol/protocol.ts';
import type { Pod as KubePod } from '../../../lib/workloads/pods.ts';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import { NAMESPACE } from './api.ts';
import { isHeads, temperOf } from './content.ts';
import type { Sidecar } from './sidecar.ts';
import type { Stream } from './stream.ts';

export type Pod = {
  readonly name: string;
  readonly uid: string;
  readonly bornAt: number;
  readonly managed: boolean;
  /** The number of the Deployment's template that the pod was created from. */
  readonly template: number;
  readonly node: string;
  /** Whether the pod is terminating. A `replaced` pod gets a successor with the same name. */
  termination: 'no' | 'for good' | 'replaced';
  /** The emptyDir: it lives as long as the pod. */
  readonly disk: Disk;
  readonly app: App;
  /** Null while the sidecar is not running. */
  sidecar: Sidecar | null;
  /** The sidecar is frozen, as by SIGSTOP. Its stream stays open. */
  stopped: boolean;
  stream: Stream | null;
  /** Set if the pod mounts the live source: see live-mount.ts. */
  onSeen?: (frame: Seen) => void;
};

type Disk = {
  journal: string | null;
  /** The digest of the content that the app sees. */
  inPlace: string | null;
  /** The folder that holds this content. */
  folder: string | null;
  /** Counts the staged folders, to give each a new name. */
  staged: number;
  /** The last assignment that was worked on. Its handle says whether the app watches its files. */
  assign: Assign | null;
};

/** The app's container. `runs` is the last text that the app loaded. */
export type App = {
  alive: boolean;
  runs: string | null;
  /** Null until its first start. */
  startedAt: number | null;
  readonly starts: number[];
  /** Null while it is Ready. */
  unreadySince: number | null;
  /** Null while it is not Ready. */
  readySince: number | null;
  /** When it ended; null while it runs, and before its first start. */
  endedAt: number | null;
  /** The app has warmed up and can reach its dependencies. */
  warm: boolean;
  /** The app has installed its signal handler since its last start. */
  hasHandler: boolean;
  /** A `poison` text is making the readiness probe fail. */
  poisoned: boolean;
  /** Null unless the app is still loading `runs`. */
  loading: { readonly isAnswering: boolean; readonly wasServing: boolean } | null;
  /** The kubelet's side of the readiness probe: see kubelet.ts. */
  failedProbes: number;
  hasFailedProbe: boolean;
  isProbePlanned: boolean;
};

/** `serial` is a serial number, which makes the uid unique. */
export function aPod(
  name: string,
  serial: number,
  bornAt: number,
  managed: boolean,
  template: number,
): Pod {
  const app: App = {
    alive: false,
    runs: null,
    startedAt: null,
    starts: [],
    unreadySince: null,
    readySince: null,
    endedAt: null,
    warm: false,
    hasHandler: true,
    poisoned: false,
    loading: null,
    failedProbes: 0,
    hasFailedProbe: false,
    isProbePlanned: false,
  };
  return {
    name,
    uid: `${name}-${serial}`,
    bornAt,
    managed,
    template,
    node: `node-${1 + (serial % 3)}`,
    termination: 'no',
    disk: { journal: null, inPlace: null, folder: null, staged: 0, assign: null },
    app,
    sidecar: null,
    stopped: false,
    stream: null,
  };
}

/** The pod as the API server shows it. */
export function kubePod({
  name,
  uid,
  bornAt,
  managed,
  app,
  template,
  node,
  termination,
}: Pod): KubePod {
  const { alive, startedAt } = app;
  return {
    uid,
    name,
    namespace: NAMESPACE,
    labels: { app: 'web' },
    phase: startedAt === null ? 'Pending' : 'Running',
    terminating: termination !== 'no',
    bornAt: toSecond(bornAt),
    unreadySince: app.unreadySince && toSecond(app.unreadySince),
    ...(app.readySince !== null && { readySince: toSecond(app.readySince) }),
    node,
    ip: '10.0.0.1',
    owner: workloadId('Deployment', 'web'),
    templateHash: String(template),
    managed,
    // A status names the last two starts.
    containers: [
      {
        name: 'nginx',
        ready: isReady(app),
        id: alive ? `${uid}-${startedAt}` : null,
        starts: app.starts.slice(-2).map(toSecond),
        endedAt: app.endedAt && toSecond(app.endedAt),
      },
    ],
  };
}

/** Kubernetes writes times in whole seconds. */
function toSecond(at: number): number {
  return Math.floor(at / 1000) * 1000;
}

/** Whether the API server's copy of the pod is up to date. */
export function matchesStoredPod({ app, termination }: Pod, stored: KubePod | undefined): boolean {
  const container = stored?.containers[0];
  return (
    container !== undefined &&
    stored?.terminating === (termination !== 'no') &&
    (stored.phase === 'Pending') === (app.startedAt === null) &&
    container.ready === isReady(app) &&
    (container.id !== null) === app.alive &&
    container.starts.at(-1) === (app.startedAt === null ? undefined : toSecond(app.startedAt))
  );
}

export function isReady({ alive, warm, hasFailedProbe }: App): boolean {
  return alive && warm && !hasFailedProbe;
}

/** Whether the app's config lets it answer a request or a probe now. */
export function isAnswering({ alive, loading, poisoned, runs }: App): boolean {
  return alive && (loading?.isAnswering ?? (!poisoned && !runs?.startsWith('deaf')));
}

export function isServing(app: App): boolean {
  return isReady(app) && isAnswering(app);
}

/**
 * The container starts, and the app reads what is in place. With some texts it does not start at
 * all.
 */
export function startApp(app: App, text: string | null, now: number): void {
  app.alive = boots(text);
  app.startedAt = now;
  app.starts.push(now);
  app.warm = false;
  app.poisoned = false;
  app.loading = null;
  if (app.alive) app.runs = text;
  // A container that starts is not Ready before a probe has passed.
  app.hasFailedProbe = !isAnswering(app);
  app.failedProbes = app.hasFailedProbe ? Infinity : 0;
}

export function boots(text: string | null): boolean {
  return text === null || !['bad', 'crash'].includes(temperOf(text));
}

/**
 * Tells the app to reload. It `takes` the text, `keeps` its old config, or `hangs`. `luck` is the
 * key of the coin flip for a flaky text.
 */
export function tell(app: App, text: string, luck: string): 'takes' | 'keeps' | 'hangs' {
  switch (temperOf(text)) {
    case 'bad':
      return 'keeps';
    case 'hang':
      return 'hangs';
    case 'crash':
      app.alive = false;
      return 'hangs';
    case 'flaky':
      return isHeads(luck) ? take() : 'keeps';
    case 'good':
    case 'poison':
    case 'deaf':
    case 'faulty':
      return take();
  }
  function take(): 'takes' {
    app.runs = text;
    app.poisoned = false;
    return 'takes';
  }
}
