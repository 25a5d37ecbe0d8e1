import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../cluster/cluster.ts';
import { readContents, indexRevisions } from '../cluster/contents.ts';
import { renderChanges } from '../show/changes.ts';
import type { Colour } from '../show/screen.ts';
import { createActions } from './actions.ts';
import { watchCluster, type Live, type LiveView } from './live.ts';
import { pageFiles, serve, type Server, type Write } from './server.ts';

/** The whole state of the page, sent as one line after each change. `now` is this machine's time in ms: the browser's clock may differ. */
export type PageUpdate = LiveView & {
  readonly now: number;
  readonly server: string;
  readonly namespace: string | null;
  readonly canAct: boolean;
};

/** The shortest time between two updates. */
const MIN_INTERVAL_MS = 400;
/** An update is also sent without a change, because the page reconnects after a long silence. */
const HEARTBEAT_MS = 10_000;

export type Dashboard = Server & { readonly url: string };

/** Starts the dashboard's server, which runs until the signal aborts. A null `namespace` means all namespaces. */
export async function createDashboard(
  { kube }: Pick<Cluster, 'kube'>,
  namespace: string | null,
  { port, canAct = false, signal }: { readonly port: number; readonly canAct?: boolean; readonly signal: AbortSignal },
): Promise<Dashboard> {
  let watching = 0;
  const live = watchCluster(kube, namespace, signal, () => watching > 0);
  const token = randomBytes(24).toString('base64url');
  const stream = async (write: Write, gone: AbortSignal) => {
    watching += 1;
    try {
      while (!gone.aborted) {
        const changed = live.changed();
        const line: PageUpdate = { ...live.see(), now: Date.now(), server: kube.server, namespace, canAct };
        if (live.isKnown()) await write(JSON.stringify(line));
        await sleep(MIN_INTERVAL_MS, null, { signal: gone });
        const pulse = AbortSignal.any([gone, AbortSignal.timeout(HEARTBEAT_MS)]);
        await Promise.race([changed, once(pulse, 'abort')]);
      }
    } catch (error) {
      if (!gone.aborted) throw error;
    } finally {
      watching -= 1;
    }
  };
  const answers = { '/diff': (query: URLSearchParams) => diff({ kube, live, namespace: query.get('namespace') ?? '' }, query) };
  const actions = createActions(kube, {
    policy: (of, name) => live.policies().find(({ metadata }) => metadata.namespace === of && metadata.name === name),
    reloads: live.reloads,
  });
  const offers = async (query: URLSearchParams) => await actions.offers(query.get('namespace') ?? '', query.get('policy') ?? '');
  const site = {
    files: pageFiles(),
    answers: canAct ? { ...answers, '/actions': offers } : answers,
    offers: canAct ? { '/act': actions.act } : {},
    stream,
  };
  const server = await serve(site, token, port);
  signal.addEventListener('abort', server.close, { once: true });
  // The token is in the URL's fragment, which the browser never sends, so no log has it.
  return { ...server, url: `http://127.0.0.1:${server.port}/#token=${token}` };
}

type DiffLine = { readonly kind: Colour | 'same'; readonly text: string };
type DiffContext = Pick<Cluster, 'kube' | 'namespace'> & { readonly live: Live };

/** The lines of `kubectl reload diff`. For Secrets, only key names and sizes are returned. */
async function diff({ kube, namespace, live }: DiffContext, query: URLSearchParams): Promise<{ readonly lines: readonly DiffLine[] }> {
  const policies = live.policies().filter(({ metadata }) => metadata.namespace === namespace);
  const kept = indexRevisions(policies, live.reloads(namespace));
  const sides = ['from', 'to'].map((side) => {
    const revision = query.get(side) ?? '';
    const sources = kept.get(revision);
    if (sources === undefined) throw new Error(`revision ${revision} is not kept any more`);
    return readContents({ kube, namespace }, sources);
  });
  const [before = [], after = []] = await Promise.all(sides);
  const lines = renderChanges(before, after, (colour, text) => `${colour}\0${text}`).split('\n');
  return { lines: lines.filter((line) => line !== '').map(parseDiffLine) };
}

/** A painted line starts with its colour and a NUL. No shown text contains a NUL. */
function parseDiffLine(line: string): DiffLine {
  const end = line.indexOf('\0');
  return end < 0 ? { kind: 'same', text: line } : { kind: line.slice(0, end) as Colour, text: line.slice(end + 1) };
}
