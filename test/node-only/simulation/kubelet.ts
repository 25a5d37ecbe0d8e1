/** The readiness probes of the sidecar simulation, and the time that its apps need to reload. */

import { countFailures } from '../fake-cluster/index.ts';
import { tellPods } from './cluster.ts';
import { type Lag, RELOAD_TIMEOUT_MS } from './lag.ts';
import { isAnswering, isReady, type Pod, startApp } from './pod.ts';
import type { Context } from './world.ts';

export type AppLag = Pick<Lag, 'probe' | 'reloadsInMs' | 'servesWhileReloading'>;

/** The line `lag http 10 3 15000 down` has the default probe, and an app that is down for 15 s. */
export function formatLag({ probe, reloadsInMs, servesWhileReloading }: AppLag): string {
  const reload = `${reloadsInMs} ${servesWhileReloading ? 'serves' : 'down'}`;
  return `lag ${probe.kind} ${probe.periodSeconds} ${probe.failureThreshold} ${reload}`;
}

export function parseLag([kind, period, threshold, ms, meanwhile]: readonly string[]): AppLag {
  return {
    probe: {
      kind: kind === 'http' ? 'http' : 'exec',
      periodSeconds: Number(period),
      failureThreshold: Number(threshold),
    },
    reloadsInMs: Number(ms),
    servesWhileReloading: meanwhile === 'serves',
  };
}

/** How long the operator may have to wait for a reload, and then for its probe to fail. */
export function longestLagMs({ lag }: Context): number {
  if (lag === null) return 0;
  return RELOAD_TIMEOUT_MS + 1_000 * lag.probe.periodSeconds * lag.probe.failureThreshold;
}

/** Starts the container of a pod with a sidecar. Its app may be Ready before it has a handler. */
export function startContainer(context: Context, { app, disk }: Pod): void {
  const { handlerDelayMs, time } = context;
  startApp(app, context.textOf(disk.inPlace), context.wall());
  if (handlerDelayMs === 0) return;
  const startCount = app.starts.length;
  app.hasHandler = false;
  context.lagsUntil = Math.max(context.lagsUntil, time.now() + handlerDelayMs);
  time.after(handlerDelayMs, () => {
    if (app.starts.length === startCount) app.hasHandler = true;
  });
}

/** The app has accepted new files. `wasAnswering` describes the app on its old config. */
export function beginLoading(context: Context, { app }: Pod, wasAnswering: boolean): void {
  const { lag, time } = context;
  if (lag === null) return;
  context.lagsUntil = time.now() + lag.reloadsInMs + longestLagMs(context);
  if (lag.reloadsInMs === 0) return;
  const loading = {
    isAnswering: wasAnswering && lag.servesWhileReloading,
    wasServing: app.loading?.wasServing ?? (wasAnswering && isReady(app)),
  };
  app.loading = loading;
  time.after(lag.reloadsInMs, () => {
    if (app.loading === loading) app.loading = null;
    tellPods(context);
  });
}

/** Plans the pod's next probe. Probes that would change nothing are left out, to save steps. */
export function planProbe(context: Context, { app, bornAt, node }: Pod): void {
  const { lag, time } = context;
  if (lag === null) {
    app.hasFailedProbe = !isAnswering(app);
    return;
  }
  const countAfterProbe = () => countFailures(lag.probe, app.failedProbes, isAnswering(app));
  if (!app.alive || app.isProbePlanned || countAfterProbe() === app.failedProbes) return;
  const periodMs = 1_000 * lag.probe.periodSeconds;
  const offsetMs = bornAt + 3_700 * Number(node.at(-1));
  app.isProbePlanned = true;
  context.lagsUntil = Math.max(context.lagsUntil, time.now() + periodMs);
  time.after(periodMs - ((time.now() + offsetMs) % periodMs), () => {
    app.isProbePlanned = false;
    app.failedProbes = countAfterProbe();
    app.hasFailedProbe = app.failedProbes === lag.probe.failureThreshold;
    tellPods(context);
  });
}
