import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Reload } from '../../crds/reload.ts';
import { podUrls } from './cluster.ts';
import { follow, kubectl } from './kubectl.ts';
import { fetchOnce } from './load.ts';

/** Observes the demo's rollouts through the policy's status, the operator's log, the Reloads and requests to each pod. */

export type Observer = {
  readonly status: () => ReloadPolicyStatus;
  /** The acks of the pods in the operator's log, oldest first. */
  readonly answers: () => readonly LoggedAck[];
  readonly reload: (rollout: number) => Promise<Reload>;
  /** Asks each pod, and returns the number of pods for each version, such as `v2 → 10`. */
  readonly serving: () => Promise<ReadonlyMap<string, number>>;
};

export type LoggedAck = {
  readonly msg: 'pod applied' | 'pod refused';
  readonly pod: string;
  readonly revision: string;
  readonly attempt: string;
  /** When the sidecar told the app to reload, in ms since 1970. Null if it did not. */
  readonly firedAt: number | null;
  /** The time from `firedAt` until the reload was verified. */
  readonly tookMs: number | null;
};

export function createObserver(signal: AbortSignal): Observer {
  let status: ReloadPolicyStatus = {};
  const answers = new Map<string, LoggedAck>();
  follow(
    ['get', 'reloadpolicy', 'web', '-n', 'shop', '--watch', '-o', 'jsonpath={.status}{"\\n"}'],
    (line) => {
      if (line) status = JSON.parse(line) as ReloadPolicyStatus;
    },
    signal,
  );
  follow(
    ['logs', '-n', 'fleet-reload-system', '-l', 'app.kubernetes.io/name=fleet-reload', '--tail=-1', '--follow', '--max-log-requests=10'],
    (line) => {
      const answer = parseAck(line);
      if (answer) answers.set(`${answer.msg} ${answer.pod} ${answer.revision} ${answer.attempt}`, answer);
    },
    signal,
  );
  return { status: () => status, answers: () => [...answers.values()], reload, serving };
}

function parseAck(line: string): LoggedAck | null {
  if (!/"pod (applied|refused)"/.test(line)) return null;
  return JSON.parse(line) as LoggedAck;
}

async function reload(rollout: number): Promise<Reload> {
  return JSON.parse(await kubectl('get', 'reload', `web-${rollout}`, '-n', 'shop', '-o', 'json')) as Reload;
}

async function serving(): Promise<ReadonlyMap<string, number>> {
  const versions = await Promise.all(
    (await podUrls('web')).map((url) =>
      fetchOnce(url).then(
        (body) => body.split(' ')[0] ?? '',
        () => 'no answer',
      ),
    ),
  );
  return new Map([...new Set(versions)].toSorted().map((version) => [version, versions.filter((other) => other === version).length]));
}
