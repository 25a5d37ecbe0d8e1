import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { PodManifest } from '../../workloads/pod-spec.ts';
import { type Injection, injectEach } from '../inject.ts';
import type { InjectOptions } from '../sidecar-container.ts';

/** Like `injectEach`, with one result: the pod with all its sidecars, or why it gets none. */
export function inject(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
  options: InjectOptions,
): Injection {
  const results = injectEach(pod, policies, options);
  return (
    results.findLast(({ kind }) => kind === 'injected') ??
    results.find(({ kind }) => kind === 'refused') ??
    results[0]
  );
}
