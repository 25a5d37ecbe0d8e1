/**
 * An app that reads only some of its files again, for `restartOn.auto`. It keeps its old config if
 * a file is bad, says nothing, and crashes on that file at its next start.
 */

import type { AppReads } from '../../../lib/model/pod.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { FakeCluster } from './fake-cluster.ts';

export const KEYS = ['app.conf', 'listen.conf'] as const;

/** What the app does after a swap. `unseen`: it first read the key after its start. */
export type Reader = (uid: string, key: string) => 'rereads' | 'ignores' | 'unseen';

/** One entry for each key. */
export type AppConfig = {
  /** What the app runs, and the last content that it has read. */
  readonly loaded: readonly string[];
  readonly read: readonly string[];
  /** The content before the last swap. */
  readonly before: readonly string[];
};

export function startApp(fake: FakeCluster, pod: Pod): void {
  const parts = fake.textOf(pod).split(', ');
  fake.configs.set(pod.uid, { loaded: parts, read: parts, before: parts });
}

/** Call this before the swap. */
export function noteSwap(fake: FakeCluster, pod: Pod): void {
  const config = fake.configs.get(pod.uid);
  if (config) fake.configs.set(pod.uid, { ...config, before: fake.textOf(pod).split(', ') });
}

export function readFiles(fake: FakeCluster): void {
  const { reader, readsAfterMs } = fake.app;
  if (reader === null) return;
  for (const pod of fake.pods) {
    const config = fake.configs.get(pod.uid);
    if (config === undefined) continue;
    if (pod.trouble !== undefined) startApp(fake, pod);
    if (pod.trouble || fake.now < (fake.files.get(pod.uid)?.at ?? 0) + readsAfterMs) continue;
    const parts = fake.textOf(pod).split(', ');
    const read = config.read.map((old, i) =>
      reader(pod.uid, KEYS[i] ?? '') === 'rereads' ? (parts[i] ?? '') : old,
    );
    if (read.join() === config.read.join()) continue;
    const loaded = read.map((it, i) => (it.includes('bad') ? (config.loaded[i] ?? '') : it));
    fake.configs.set(pod.uid, { ...config, read, loaded });
    fake.reconciledInputs = null;
  }
}

export function withReads(fake: FakeCluster, converted: TargetPod, pod: Pod): TargetPod {
  const { reader } = fake.app;
  const config = fake.configs.get(pod.uid);
  if (reader === null || config === undefined || converted.running === null) return converted;
  const files = fake
    .textOf(pod)
    .split(', ')
    .flatMap((part, i): AppReads['files'] => {
      const key = KEYS[i] ?? '';
      const [isChanged, isRead] = [part !== config.before[i], part === config.read[i]];
      if (!isChanged && isRead) return [];
      const missed = reader(pod.uid, key) === 'unseen' ? 'Unknown' : 'Unread';
      const file = `configmaps/web/${key}`;
      return [{ file, state: isRead ? 'Read' : missed, ...(!isChanged && { isEarlier: true }) }];
    });
  return { ...converted, running: { ...converted.running, reads: { files, startOnly: [] } } };
}

/** What the app really runs. Undefined without `App.reader`, and before the start. */
export function loadedText(fake: FakeCluster, { uid }: Pod): string | undefined {
  return fake.app.reader === null ? undefined : fake.configs.get(uid)?.loaded.join(', ');
}
