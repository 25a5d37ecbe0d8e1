/**
 * The watches analyse how pods use their config only in namespaces that need it. Elsewhere they
 * skip that work. The caches keep no specs, so skipped objects are listed again when a namespace
 * opts in.
 */

import { setImmediate } from 'node:timers/promises';
import {
  type Kube,
  type KubeObject,
  listInPages,
  pathIn,
  type Resource,
} from '../../../lib/kube/client.ts';
import { createQueue } from '../../../lib/kube/queue.ts';
import type { Log } from '../../../lib/process/process.ts';

type ScopeOptions = {
  readonly kube: Pick<Kube, 'list'>;
  readonly log: Log;
  readonly signal: AbortSignal;
  readonly needsAnalysis: (namespace: string) => boolean;
  /** The last skipped object of the namespace has been analysed, or is gone. */
  readonly onComplete: (namespace: string) => void;
};

export type AnalysedKind = {
  readonly resource: Resource;
  readonly stripAgain: (raw: KubeObject) => void;
};

/** The page is small, because an object can have 1.5 MB. */
const OBJECTS_PER_PAGE = 20;

export function createAnalysisScope({
  kube,
  log,
  signal,
  needsAnalysis,
  onComplete,
}: ScopeOptions) {
  /** The kind of each skipped object, by namespace and uid. */
  const skipped = new Map<string, Map<string, AnalysedKind>>();
  const isPending = (namespace: string) => skipped.has(namespace) && needsAnalysis(namespace);
  const queue = createQueue({
    workers: 2,
    work: listSkipped,
    onError: (namespace, error) =>
      log.warn(
        { namespace, message: String(error) },
        'the workloads of a namespace could not be listed: trying again',
      ),
  });
  signal.addEventListener('abort', () => void queue.stop());

  return {
    /** The namespace needs the analysis, and some of its objects still lack it. */
    isPending,
    /** Call this when the result of `needsAnalysis` may have changed. */
    update: (namespace: string): void => {
      if (isPending(namespace)) queue.add(namespace);
    },
    /** Calls `read`, and tells it whether to analyse the object. */
    strip: <T>(kind: AnalysedKind, raw: KubeObject, read: (shouldAnalyse: boolean) => T): T => {
      const { namespace = '', uid } = raw.metadata;
      if (needsAnalysis(namespace)) {
        // This comes first, so that an unreadable object does not keep its namespace pending.
        forget(namespace, uid);
        return read(true);
      }
      const kept = read(false);
      skipped.set(namespace, (skipped.get(namespace) ?? new Map()).set(uid, kind));
      return kept;
    },
    forget,
  };

  function forget(namespace: string, uid: string): void {
    const objects = skipped.get(namespace);
    if (!objects?.delete(uid) || objects.size > 0) return;
    skipped.delete(namespace);
    // The cache stores the object only after `strip` has returned.
    queueMicrotask(() => onComplete(namespace));
  }

  /** An object that has changed or gone in the meantime is left to its watch event. */
  async function listSkipped(namespace: string): Promise<void> {
    if (!isPending(namespace)) return;
    for (const { resource, stripAgain } of new Set(skipped.get(namespace)?.values())) {
      const path = pathIn(resource, namespace);
      for await (const page of listInPages<KubeObject>(kube, path, OBJECTS_PER_PAGE, { signal }))
        for (const raw of page.items) {
          if (skipped.get(namespace)?.has(raw.metadata.uid)) stripAgain(raw);
          await setImmediate();
        }
    }
  }
}
