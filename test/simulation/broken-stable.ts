import type { Fleet } from '../fleet/index.ts';
import type { AssertPromise } from './fleet-report.ts';

/** No pod becomes Ready on the stable config, so only a person's fix helps. */
export function isStableBroken({ progress, contents }: Fleet): boolean {
  const text = contents.get(progress?.stable ?? '')?.text;
  return text !== undefined && !text.startsWith('good');
}

export function isPromoted({ progress }: Fleet): boolean {
  return (
    progress?.heard.some(({ verb, refused }) => verb === 'promote' && refused === null) === true
  );
}

/** Returns a check for after each second. At zero replicas a change passes unchecked, as without us. */
export function checkBrokenStable(fleet: Fleet, promise: AssertPromise): () => void {
  let before: string | undefined;
  return () => {
    const text = fleet.contents.get(fleet.progress?.stable ?? '')?.text ?? before;
    // Without a bake, an app that reloads may confirm the config before it crashes.
    const isOrdered = fleet.onlyReloads && isPromoted(fleet);
    if (text !== before && isStableBroken(fleet) && !isOrdered)
      promise(fleet.workload.wanted === 0, 'broken config becomes stable only at zero replicas');
    before = text;
  };
}
