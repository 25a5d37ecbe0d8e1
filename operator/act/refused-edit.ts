/** Describes a refused edit in the status, so that the webhook knows its fix without a leader. */

import type { Memory } from '../../crds/memory.ts';
import { sourcesOf } from '../../crds/source.ts';
import type { Progress } from '../../lib/model/situation.ts';
import { listRefusedConfigMaps } from '../../lib/sources/refused-config-maps.ts';
import { listRefusedChecksums } from '../../lib/workloads/checksums.ts';
import type { Observed } from '../observe/observe.ts';
import { newestTemplates } from '../observe/workloads/observe-workloads.ts';

export function describeRefusedEdit(observed: Observed, progress: Progress, token: string): Memory {
  return {
    refusedChecksums: findRefusedChecksums(observed, progress),
    refusedConfigMaps: findRefusedConfigMaps(observed, progress, token),
  };
}

function findRefusedChecksums({ templates }: Observed, { releases }: Progress): readonly string[] {
  const byName = new Map(templates.map((it) => [it.name, it]));
  const workloads = [...newestTemplates(templates).values()].map((newest) => {
    const release = releases.find(
      ({ owner, isPassed }) => owner === newest.owner?.key && !isPassed,
    );
    return { newest, serving: byName.get(release?.from ?? '') };
  });
  return listRefusedChecksums(workloads, templates);
}

/** While the sources cannot be read, the previous list stays. */
function findRefusedConfigMaps(
  { policy, names, live, contents, restless }: Observed,
  progress: Progress,
  token: string,
): NonNullable<Memory['refusedConfigMaps']> {
  if (live.kind !== 'present') return policy.status?.memory?.refusedConfigMaps ?? [];
  const edit = {
    sources: sourcesOf(policy.spec.sources),
    names,
    stable: contents.find(({ name }) => name === progress.stable)?.sources,
    live: live.revision.sources,
    restless,
  };
  return listRefusedConfigMaps(edit, { namespace: policy.metadata.namespace, token });
}
