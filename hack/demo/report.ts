/** Prints the result of each act, and compares it with pods that mount a ConfigMap without Fleet Reload. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Act, Facts, Promised } from './acts.ts';
import { apply } from './kubectl.ts';
import { fetchOnce } from './load.ts';
import type { Screen } from './screen.ts';
import { podUrls } from './cluster.ts';
import { until } from './until.ts';

export function report(act: Act, facts: Facts, promises: readonly Promised[], { line, paint }: Screen): void {
  const { reload } = facts;
  const succeeded = reload?.status?.outcome === 'Succeeded';
  const runs = [...facts.serving].map(([version, pods]) => `${version} on ${pods}`).join(', ');
  line('runs', `${runs}; ${reload ? `${reload.status?.outcome ?? 'not ended'} after ${wavesOf(facts)}` : 'no rollout'}`);
  line('message', facts.message);
  const first = firstMs(facts);
  const requests = `${facts.failed}/${facts.requests} requests failed`;
  if (succeeded) line('times', `first pod +${first} ms, all ${allConfirmed(facts)}; ${requests}`);
  else
    line(
      'blast',
      `${facts.reached} of 10 got ${act.version}, ${facts.servedBy} served it${first === null ? '' : `; first +${first} ms`}; ${requests}`,
    );
  line('kept', sentences(promises.filter(({ kept }) => kept)));
  for (const { says } of promises.filter(({ kept }) => !kept)) line(paint('red', 'BROKEN'), says);
}

export function sentences(promises: readonly Promised[]): string {
  return promises.map(({ says }) => says).join('; ');
}

/** Returns the time from the response to the PATCH until the first reload, or null if no pod reloaded. */
export function firstMs({ answers, applied }: Facts): number | null {
  const firedAt = answers[0]?.firedAt;
  return firedAt ? Math.round(firedAt - applied.answeredAt) : null;
}

/** Formats the number of pods, and the time until the last pod confirmed its reload. */
function allConfirmed({ answers, applied }: Facts): string {
  const last = Math.max(...answers.map(({ firedAt, tookMs }) => (firedAt ?? 0) + (tookMs ?? 0)));
  return `${answers.length} +${seconds(last - applied.answeredAt)}`;
}

function wavesOf({ reload }: Facts): string {
  const pods = (reload?.status?.waves ?? []).map(({ pods }) => pods);
  return pods.length === 1 ? `a wave of ${pods[0]}` : `waves of ${pods.join(', ')}`;
}

/** Waits for the plain pods. The kubelet may need a minute more than the acts. */
export async function compare(plain: Contrast, { line, live }: Screen): Promise<void> {
  const times = await until(() => {
    live(`waiting for the kubelet: ${plain.rewritten()} of ${plain.pods} plainly mounted ConfigMaps are rewritten`);
    return plain.seconds();
  }, 150);
  line(
    'contrast',
    times
      ? `a plain mount: all ${plain.pods} pods got its edit unchecked, after ${times.first.toFixed(0)} to ${times.last.toFixed(0)} s`
      : `a plain mount: ${plain.rewritten()} of ${plain.pods} pods were rewritten within the time`,
  );
}

export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

/** The pods without Fleet Reload. `rewritten` counts those whose file the kubelet has updated. */
export type Contrast = {
  readonly pods: number;
  readonly rewritten: () => number;
  /** Seconds from the edit to the first and the last pod; null until all are rewritten. */
  readonly seconds: () => { readonly first: number; readonly last: number } | null;
};

/** Edits the plain pods' ConfigMap, and polls each pod twice a second in the background. */
export async function contrast(editFile: string, signal: AbortSignal): Promise<Contrast> {
  const urls = await podUrls('plain');
  const { answeredAt } = await apply(editFile);
  const delaysSeconds: number[] = [];
  const waitFor = async (url: string) => {
    while (!signal.aborted) {
      const version = await fetchOnce(`${url}version`).catch(() => '');
      if (version === 'v2') return void delaysSeconds.push((Date.now() - answeredAt) / 1000);
      await sleep(500, undefined, { signal }).catch(() => {});
    }
  };
  for (const url of urls) void waitFor(url);
  return {
    pods: urls.length,
    rewritten: () => delaysSeconds.length,
    seconds: () => (delaysSeconds.length === urls.length ? { first: Math.min(...delaysSeconds), last: Math.max(...delaysSeconds) } : null),
  };
}
