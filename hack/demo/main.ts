/**
 * Runs the README's demo on a real cluster. Each act (see acts.ts) makes one change and checks its
 * promises, such as "no request failed". The exit code is 1 if a promise is broken. Times are
 * printed, but not checked.
 *
 * It needs KUBECONFIG, KUBECTL, HELM and a cluster with our images. `make demo` provides them.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { styleText } from 'node:util';
import { median } from '../bench/findings.ts';
import { ACTS, type Facts, perform, releaseBadly } from './acts.ts';
import { AUTO_ACTS, performAutoActs } from './auto-acts.ts';
import {
  askPod,
  createObserver,
  HELM_TENANTS,
  install,
  podUrls,
  REQUESTS_A_SECOND,
  startLoadInPod,
} from './cluster.ts';
import { performFleetAct } from './fleet-act.ts';
import { apply, until } from './kubectl.ts';
import { reportAct, reportEdit, reportTotals } from './report.ts';
import { live, runAsMain, say, seconds, title } from './screen.ts';

await runAsMain(runDemo);

/** Returns true if every promise was kept. */
async function runDemo(signal: AbortSignal): Promise<boolean> {
  const startedAt = Date.now();
  await install(signal);
  const load = await startLoadInPod();
  const observer = createObserver(signal);
  if (!(await until(() => observer.status().phase, 20)))
    throw new Error("the policy's status cannot be watched");
  say(styleText('bold', 'Fleet Reload: a bad change stops at one pod'));
  say(`The setup took ${seconds(Date.now() - startedAt)}.`);
  const reportPlainPods = await editPlainPods(signal);

  say();
  say('Four nginx pods, with only a namespace label: fleetreload.dev/protect=true');
  title(1, 'A helm upgrade with a typo in the config');
  live('one of four pods gets the release');
  const { promises, ...release } = await releaseBadly(signal);
  const story = 'One pod got it and failed. It was rolled back, and Helm reported an error.';
  const broken = [...reportAct({ story, ...release }, promises)];
  broken.push(...(await performAutoActs(2)));
  const firstNumber = 2 + AUTO_ACTS.length;

  say();
  say(`Ten nginx pods with a ReloadPolicy, under ${REQUESTS_A_SECOND} requests a second.`);
  say('They reload without a restart. Each step applies a file of hack/demo/edits.');
  say('The demo shortens the bakes. For waves that are safe to copy, see examples/nginx.');
  const firstPodTimesMs: number[] = [];
  for (const [index, act] of ACTS.entries()) {
    title(firstNumber + index, act.title);
    const facts = await perform(act, observer, load);
    broken.push(...reportEdit(act, facts));
    const first = msUntilFirstReload(facts);
    if (facts.reload?.status?.outcome === 'Succeeded' && first !== null)
      firstPodTimesMs.push(first);
  }
  broken.push(...(await performFleetAct(firstNumber + ACTS.length, HELM_TENANTS)));

  say();
  await reportPlainPods();
  say(
    `With Fleet Reload, a good edit reached its first pod after ${seconds(median(firstPodTimesMs))}.`,
  );
  return reportTotals(await load.report(), broken);
}

/**
 * Returns the time from the response to the PATCH until the first reload, or null if no pod
 * reloaded.
 */
function msUntilFirstReload({ answers, applied }: Facts): number | null {
  const firedAt = answers[0]?.firedAt;
  return firedAt ? Math.round(firedAt - applied.answeredAt) : null;
}

/**
 * For contrast, edits the ConfigMap of pods that mount it without Fleet Reload, and polls each pod
 * twice a second in the background. Returns a function that waits for these pods, and prints when
 * the kubelet updated them. That may take a minute more than the acts.
 */
async function editPlainPods(signal: AbortSignal): Promise<() => Promise<void>> {
  const urls = await podUrls('plain');
  const { answeredAt } = await apply('hack/demo/plain-edit.yaml');
  const delaysSeconds: number[] = [];
  const waitFor = async (url: string) => {
    while (!signal.aborted) {
      const version = await askPod(`${url}version`).catch(() => '');
      if (version === 'v2') return void delaysSeconds.push((Date.now() - answeredAt) / 1000);
      await sleep(500, undefined, { signal }).catch(() => {});
    }
  };
  for (const url of urls) void waitFor(url);
  return async () => {
    const isComplete = await until(() => {
      live(
        `waiting for the kubelet: ${delaysSeconds.length} of ${urls.length} plainly mounted ConfigMaps are rewritten`,
      );
      return delaysSeconds.length === urls.length || null;
    }, 150);
    const range = `${Math.min(...delaysSeconds).toFixed(0)} to ${Math.max(...delaysSeconds).toFixed(0)} s`;
    const reached = isComplete
      ? `all ${urls.length} pods unchecked, after ${range}`
      : `only ${delaysSeconds.length} of ${urls.length} pods while we waited`;
    say(`Without Fleet Reload, an edit reached ${reached}.`);
  };
}
