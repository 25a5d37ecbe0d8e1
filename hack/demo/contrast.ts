/** What a plainly mounted ConfigMap does with an edit: the kubelet rewrites every pod, good or bad, when it comes to it. */

import { setTimeout as sleep } from 'node:timers/promises';
import { apply } from './kubectl.ts';
import { fetchOnce } from './load.ts';
import { podUrls } from './there.ts';

export type Contrast = {
  readonly pods: number;
  readonly rewritten: () => number;
  /** Seconds from the edit to the first and the last pod; null until all are rewritten. */
  readonly seconds: () => { readonly first: number; readonly last: number } | null;
};

/** Edits the ConfigMap and looks into each pod twice a second, beside the story. */
export async function contrast(editFile: string, signal: AbortSignal): Promise<Contrast> {
  const urls = await podUrls('plain');
  const { answeredAt } = await apply(editFile);
  const after: number[] = [];
  const waitFor = async (url: string) => {
    while (!signal.aborted) {
      const version = await fetchOnce(`${url}version`).catch(() => '');
      if (version === 'v2') return void after.push((Date.now() - answeredAt) / 1000);
      await sleep(500, undefined, { signal }).catch(() => {});
    }
  };
  for (const url of urls) void waitFor(url);
  return {
    pods: urls.length,
    rewritten: () => after.length,
    seconds: () => (after.length === urls.length ? { first: Math.min(...after), last: Math.max(...after) } : null),
  };
}
