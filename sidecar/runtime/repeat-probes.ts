/**
 * After a reload without `verify`, repeats the pod's readiness probes, and tells the operator when
 * they pass. The next pod can then reload, long before the kubelet could say the same.
 *
 * This only saves time. If a probe fails, or the sidecar restarts, the operator waits for the
 * kubelet. So the journal knows nothing of it, and it never refuses a revision.
 */

import type { Ack, Assign, ProbeRequest, Serving } from '../../lib/protocol/protocol.ts';
import { findConnectError } from '../handles/check-port.ts';
import { askLoop, type LoopContext } from '../handles/exec/ask-loop.ts';
import { PLAIN_HTTP } from '../handles/frame-fields.ts';
import { callGrpc, field, withPrefix } from '../handles/grpc.ts';
import { runnerFor } from '../handles/index.ts';
import { askApp } from '../handles/loopback.ts';

/** The pause before each round. The first one lets the app begin its reload. */
const PAUSE_MS = 1_000;
/** An app that watches its files usually waits for more changes before it reloads. */
const WATCHER_PAUSE_MS = 3_000;

/** The gate `errors` leaves requests with the kubelet's user agent out of its counts. */
const USER_AGENT = 'kube-probe/fleet-reload';
const KUBELET_HEADERS = [
  { name: 'User-Agent', value: USER_AGENT },
  { name: 'Accept', value: '*/*' },
];

/** gRPC's health check. `serving` is the whole answer: field 1 has the value SERVING. */
const HEALTH = { method: '/grpc.health.v1.Health/Check', serviceField: 1, serving: [0x08, 1] };

type Dependencies = {
  /** A monotonic clock, in ms. */
  readonly now: () => number;
  readonly sleep: (ms: number) => Promise<unknown>;
  readonly passes: (probe: ProbeRequest) => Promise<boolean>;
  readonly send: (frame: Serving) => unknown;
};

type Assigned = Pick<Assign, 'content' | 'handle' | 'timeoutMs' | 'probes'>;

export function createProbeRepeater({ now, sleep, passes, send }: Dependencies) {
  let newest: Assigned | null = null;
  return {
    /** A new assignment ends the probes for the one before. */
    assigned({ content, handle, timeoutMs, probes }: Assigned): void {
      newest = { content, handle, timeoutMs, probes };
    },
    /** Probes until the app serves, or the assignment's timeout has passed. */
    async acked({ content, outcome }: Pick<Ack, 'content' | 'outcome'>): Promise<void> {
      const assigned = newest;
      if (outcome.kind !== 'applied' || assigned?.content !== content) return;
      const runner = runnerFor(assigned.handle);
      const mayStillReload =
        outcome.proof === 'Delivered' || (outcome.proof === 'Confirmed' && runner.confirmsEarly);
      if (!mayStillReload || !assigned.probes?.length) return;
      const deadline = now() - outcome.agoMs + assigned.timeoutMs;
      let pauseMs = runner.reloadsOnSwap ? WATCHER_PAUSE_MS : PAUSE_MS;
      while (now() < deadline) {
        await sleep(pauseMs);
        const results = await Promise.all(assigned.probes.map(passes));
        if (newest !== assigned) return;
        if (results.every(Boolean)) return void send({ type: 'serving', content });
        pauseMs = PAUSE_MS;
      }
    },
  };
}

/** `container` is the sidecar's own name. */
type ProbeContext = LoopContext & { readonly container: string };

/** Repeats one probe. Unlike the kubelet, it accepts no redirect. */
export async function passesProbe(probe: ProbeRequest, context: ProbeContext): Promise<boolean> {
  if (probe.kind === 'exec')
    return probe.sidecar === context.container && (await passesCommand(probe.timeoutMs, context));
  const { port, timeoutMs } = probe;
  if (probe.kind === 'tcp') return (await findConnectError('127.0.0.1', port, timeoutMs)) === null;
  if (probe.kind === 'grpc') return await isServing(port, probe.service, timeoutMs);
  const ownNames = probe.headers.map(({ name }) => name.toLowerCase());
  const defaults = KUBELET_HEADERS.filter(({ name }) => !ownNames.includes(name.toLowerCase()));
  const access = { ...PLAIN_HTTP, scheme: probe.kind === 'https' ? 'HTTPS' : 'HTTP' } as const;
  const answer = await askApp(
    { port, path: probe.path, method: 'GET', headers: [...probe.headers, ...defaults], access },
    { timeoutMs, signal: new AbortController().signal, quote: () => null, logins: '' },
  );
  return answer.kind === 'answer';
}

async function passesCommand(limitMs: number, context: LoopContext): Promise<boolean> {
  const times = { id: context.now(), limitMs, waitMs: limitMs + PAUSE_MS };
  const answer = await askLoop({ verb: 'probe', ...times }, context);
  return answer.kind === 'exited' && answer.code === 0;
}

async function isServing(port: number, service: string, timeoutMs: number): Promise<boolean> {
  const request = service === '' ? Buffer.alloc(0) : field(HEALTH.serviceField, service);
  const context = {
    signal: new AbortController().signal,
    quote: () => null,
    userAgent: USER_AGENT,
  };
  const answer = await callGrpc(port, HEALTH.method, request, timeoutMs, context).catch(() => null);
  return answer?.equals(withPrefix(Buffer.from(HEALTH.serving))) === true;
}
