/**
 * Runs the README's demo on a real cluster. Each act (see acts.ts) makes one change and checks its
 * promises, such as "no request failed". The exit code is 1 if a promise is broken. Times are
 * printed, but not checked.
 *
 * It needs KUBECONFIG, KUBECTL, HELM and a cluster with our images. `make demo` provides them.
 */

import { median } from '../bench/findings.ts';
import { ACTS, perform, type Promises, releaseBadly, type Act, type Facts } from './acts.ts';
import { createObserver, install, REQUESTS_A_SECOND, serviceUrl, podUrls } from './cluster.ts';
import { startLoad, fetchOnce } from './load.ts';
import { line, live, runAsMain, say, seconds, title } from './screen.ts';
import { until, apply } from './kubectl.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import { styleText } from 'node:util';

await runAsMain(runDemo);

/** Returns true if every promise was kept. */
async function runDemo(signal: AbortSignal): Promise<boolean> {
  const startedAt = Date.now();
  await install(signal);
  const load = startLoad(await serviceUrl(), REQUESTS_A_SECOND, signal);
  const observer = createObserver(signal);
  if (!(await until(() => observer.status().phase, 20)))
    throw new Error("the policy's status cannot be watched");
  say(styleText('bold', 'Fleet Reload: a bad change stops at one pod'));
  say(
    `   Ready after ${seconds(Date.now() - startedAt)}. ${REQUESTS_A_SECOND} requests a second; +t counts from the PATCH's answer.`,
  );
  const reportPlainPods = await editPlainPods(signal);

  title(
    1,
    'With the label alone: a bad release of a chart',
    'kubectl label namespace shop fleetreload.dev/protect=true; helm upgrade --wait',
  );
  live('one of four pods gets the release');
  const { message, promises } = await releaseBadly(signal);
  line('message', message);
  const broken = [...reportPromises(promises)];

  say();
  say(styleText('bold', 'With a written policy: ten nginx pods reload for six edits'));
  const firstPodTimesMs: number[] = [];
  for (const [index, act] of ACTS.entries()) {
    title(index + 2, act.title, `kubectl apply -f ${act.edit}`);
    const facts = await perform(act, observer, load);
    reportAct(act, facts);
    broken.push(...reportPromises(act.promises(facts)));
    const first = msUntilFirstReload(facts);
    if (facts.reload?.status?.outcome === 'Succeeded' && first !== null)
      firstPodTimesMs.push(first);
  }

  say();
  await reportPlainPods();
  const firstPod = `good edits' first pod +${median(firstPodTimesMs).toFixed(0)} ms (median)`;
  line('in all', `${load.requests()} requests, ${load.failed()} failed; ${firstPod}`);
  if (load.failed() > 0) line('', `the last failure: ${load.lastFailure()}`);
  const allKept = broken.length === 0 && load.failed() === 0;
  say(
    allKept
      ? styleText('green', 'Every promise was kept.')
      : styleText('red', `Broken: ${broken.join('; ') || 'no request fails'}.`),
  );
  return allKept;
}

function reportAct(act: Act, facts: Facts): void {
  const { reload } = facts;
  const succeeded = reload?.status?.outcome === 'Succeeded';
  const runs = [...facts.serving].map(([version, pods]) => `${version} on ${pods}`).join(', ');
  line(
    'runs',
    `${runs}; ${reload ? `${reload.status?.outcome ?? 'not ended'} after ${describeWaves(facts)}` : 'no rollout'}`,
  );
  line('message', facts.message);
  const first = msUntilFirstReload(facts);
  const requests = `${facts.failed}/${facts.requests} requests failed`;
  const reach = `${facts.reached} of 10 got ${act.version}, ${facts.servedBy} served it`;
  if (succeeded) line('times', `first pod +${first} ms, all ${allConfirmed(facts)}; ${requests}`);
  else line('blast', `${reach}${first === null ? '' : `; first +${first} ms`}; ${requests}`);
}

/** Prints the promises, and returns the broken ones. */
function reportPromises(promises: Promises): readonly string[] {
  const { kept = [], broken = [] } = Object.groupBy(Object.keys(promises), (claim) =>
    promises[claim] ? 'kept' : 'broken',
  );
  line('kept', kept.join('; '));
  for (const claim of broken) line(styleText('red', 'BROKEN'), claim);
  return broken;
}

/** Returns the time from the response to the PATCH until the first reload, or null if no pod reloaded. */
function msUntilFirstReload({ answers, applied }: Facts): number | null {
  const firedAt = answers[0]?.firedAt;
  return firedAt ? Math.round(firedAt - applied.answeredAt) : null;
}

/** Formats the number of pods, and the time until the last pod confirmed its reload. */
function allConfirmed({ answers, applied }: Facts): string {
  const last = Math.max(...answers.map(({ firedAt, tookMs }) => (firedAt ?? 0) + (tookMs ?? 0)));
  return `${answers.length} +${seconds(last - applied.answeredAt)}`;
}

function describeWaves({ reload }: Facts): string {
  const pods = (reload?.status?.waves ?? []).map(({ pods }) => pods);
  return pods.length === 1 ? `a wave of ${pods[0]}` : `waves of ${pods.join(', ')}`;
}

/**
 * For contrast, edits the ConfigMap of pods that mount it without Fleet Reload, and polls each pod twice a second in the background.
 * Returns a function that waits for these pods, and prints when the kubelet updated them. That may take a minute more than the acts.
 */
async function editPlainPods(signal: AbortSignal): Promise<() => Promise<void>> {
  const urls = await podUrls('plain');
  const { answeredAt } = await apply('hack/demo/plain-edit.yaml');
  const delaysSeconds: number[] = [];
  const waitFor = async (url: string) => {
    while (!signal.aborted) {
      const version = await fetchOnce(`${url}version`).catch(() => '');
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
    if (isComplete)
      line(
        'contrast',
        `a plain mount: all ${urls.length} pods got its edit unchecked, after ${range}`,
      );
    else
      line(
        'contrast',
        `a plain mount: ${delaysSeconds.length} of ${urls.length} pods were rewritten within the time`,
      );
  };
}
