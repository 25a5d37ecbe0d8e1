/**
 * Creates the ReloadClass `default` again if somebody deletes it. Without the class, every policy
 * that names it would hold its edits. The class comes back with its last spec, so a deletion
 * removes no approval and ends no `mode: Observe`.
 *
 * Each replica does this, because only a replica that was running knows that spec.
 */

import { API_VERSION } from '../../crds/kind.ts';
import { CLASSES, type Kube, type KubeObject, pathOf } from '../../lib/kube/client.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { createQueue } from '../../lib/kube/queue.ts';
import type { Log } from '../../lib/process/process.ts';

const NAME = 'default';
/** The chart's Job needs this annotation to tell the chart's fields from people's edits. */
const CHART_SPEC = 'fleetreload.dev/chart-spec';

type RestoreContext = {
  readonly kube: Pick<Kube, 'create'>;
  readonly log: Log;
  readonly signal: AbortSignal;
};

export function createClassRestorer({ kube, log, signal }: RestoreContext) {
  let last: object | undefined;
  const queue = createQueue({
    workers: 1,
    work: restore,
    onError: (_, error) =>
      log.warn({ message: String(error) }, 'the class default could not be restored: trying again'),
  });
  signal.addEventListener('abort', () => void queue.stop());
  return {
    /** Call this with each version of each class. */
    remember: ({ metadata, spec }: KubeObject & { readonly spec?: unknown }): void => {
      if (metadata.name !== NAME) return;
      const annotations = { [CHART_SPEC]: metadata.annotations?.[CHART_SPEC] };
      last = {
        apiVersion: API_VERSION,
        kind: 'ReloadClass',
        metadata: { name: NAME, annotations },
        spec,
      };
    },
    onRemoved: (name: string): void => {
      if (name === NAME) queue.add(name);
    },
  };

  async function restore(): Promise<void> {
    if (last === undefined) return;
    try {
      await kube.create(pathOf(CLASSES), last);
      log.warn({}, 'the class default was deleted, and has been restored');
    } catch (error) {
      // With `defaultClass.create: false`, the class is the user's, and we may not create it.
      if (!isKube(error, 'AlreadyExists', 'Forbidden', 'UnknownKind')) throw error;
    }
  }
}
