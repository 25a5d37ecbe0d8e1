/**
 * Runs the README's demo on a real cluster, and exits with 1 if a promise is broken. Times are only printed.
 * It needs KUBECONFIG, KUBECTL, HELM and a cluster with our images. `make demo` provides them.
 */

import { ACTS, perform, type Promised } from './acts.ts';
import { releaseBadly } from './bad-release.ts';
import { createObserver } from './observer.ts';
import { install, REQUESTS_A_SECOND, serviceUrl } from './cluster.ts';
import { load } from './load.ts';
import { compare, contrast, firstMs, report, seconds, sentences } from './report.ts';
import { screen } from './screen.ts';
import { until } from './until.ts';

process.chdir(`${import.meta.dirname}/../..`);
const stop = new AbortController();
const view = screen(process.stdout);
try {
  process.exitCode = (await runDemo(stop.signal)) ? 0 : 1;
} catch (error) {
  view.say(view.paint('red', `The demo could not go on: ${(error as Error).message}`));
  process.exitCode = 1;
} finally {
  stop.abort();
}

/** Returns true if every promise was kept. */
async function runDemo(signal: AbortSignal): Promise<boolean> {
  const { say, line, live, paint } = view;
  const startedAt = Date.now();
  await install(live);
  const requests = load(await serviceUrl(), REQUESTS_A_SECOND, signal);
  const observer = createObserver(signal);
  if (!(await until(() => observer.status().phase, 20))) throw new Error("the policy's status cannot be watched");
  say(paint('bold', 'Fleet Reload: ten nginx pods, six edits of the ConfigMap that they read'));
  say(`   Ready after ${seconds(Date.now() - startedAt)}. ${REQUESTS_A_SECOND} requests a second; +t counts from the PATCH's answer.`);
  const plainPods = await contrast('hack/demo/plain-edit.yaml', signal);

  const badRelease = releaseBadly(signal);
  // An error is reported where the result is awaited.
  badRelease.catch(() => {});
  const broken: Promised[] = [];
  const firstPodTimesMs: number[] = [];
  for (const [index, act] of ACTS.entries()) {
    say();
    say(paint('bold', `${index + 1}  ${act.title}`) + paint('grey', `   kubectl apply -f ${act.edit}`));
    const facts = await perform(act, observer, requests, live);
    const promises = act.promises(facts);
    report(act, facts, promises, view);
    broken.push(...promises.filter(({ kept }) => !kept));
    const first = firstMs(facts);
    if (facts.reload?.status?.outcome === 'Succeeded' && first !== null) firstPodTimesMs.push(first);
  }

  say();
  say(paint('bold', `${ACTS.length + 1}  Meanwhile, a bad release of another app`) + paint('grey', '   helm upgrade --wait'));
  const { message, promises } = await badRelease;
  line('message', message);
  line('kept', sentences(promises.filter(({ kept }) => kept)));
  broken.push(...promises.filter(({ kept }) => !kept));

  say();
  await compare(plainPods, view);
  line(
    'in all',
    `${requests.requests()} requests, ${requests.failed()} failed; good edits' first pod +${median(firstPodTimesMs)} ms (median)`,
  );
  if (requests.failed() > 0) line('', `the last failure: ${requests.lastFailure()}`);
  const allKept = broken.length === 0 && requests.failed() === 0;
  say(allKept ? paint('green', 'Every promise was kept.') : paint('red', `Broken: ${sentences(broken) || 'no request fails'}.`));
  return allKept;
}

function median(values: readonly number[]): string {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return (((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? Number.NaN)) / 2).toFixed(0);
}
