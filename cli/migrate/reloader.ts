import { DURATION } from '../../crds/duration.ts';
import { referencesIn } from '../../lib/kube/references.ts';
import { type ToolSetup, isTrue, splitList, type AnnotatedObject } from './objects.ts';

const DOMAIN = 'reloader.stakater.com';

/** Reloader's word for each kind, as in `configmap.reloader.stakater.com/reload` and `configmaps.exclude.reloader.stakater.com/reload`. */
const KINDS = [
  { kind: 'ConfigMap', word: 'configmap' },
  { kind: 'Secret', word: 'secret' },
] as const;

/** Reads the annotations of Stakater Reloader 1.4. Returns null if Reloader ignores the workload. */
export function readReloader(workload: AnnotatedObject, objects: readonly AnnotatedObject[]): ToolSetup | null {
  const template = workload.spec?.template;
  // The workload's annotations override those of its pod template.
  const annotations = { ...template?.metadata?.annotations, ...workload.metadata.annotations };
  const reloaderKeys = Object.keys(annotations).filter((key) => key.includes(DOMAIN));
  if (reloaderKeys.length === 0 || annotations[`${DOMAIN}/auto`]?.toLowerCase() === 'false') return null;

  const references = referencesIn(template?.spec ?? {});
  const annotationsOf = (source: string) => objects.find((it) => `${it.kind}/${it.metadata.name}` === source)?.metadata.annotations ?? {};
  const gaps: string[] = [];
  const sources = KINDS.flatMap(({ kind, word }) => {
    const excluded = splitList(annotations[`${word}s.exclude.${DOMAIN}/reload`]);
    const isAuto = isTrue(annotations[`${DOMAIN}/auto`]) || isTrue(annotations[`${word}.${DOMAIN}/auto`]);
    const isSearch = isTrue(annotations[`${DOMAIN}/search`]);
    const patterns = splitList(annotations[`${word}.${DOMAIN}/reload`]);
    const ofKind = references.filter((source) => source.startsWith(`${kind}/`));
    for (const pattern of patterns)
      if (!ofKind.some((source) => matchesName(source, pattern)))
        gaps.push(
          `it restarts for ${kind} ${pattern}, which its pods neither mount nor take variables from: a policy restarts pods for what they refer to`,
        );
    // The first rule that applies decides: `ignore` on the source, a name in `reload`, a name in `exclude`, then `auto` or `search`.
    return ofKind.filter((source) => {
      if (isTrue(annotationsOf(source)[`${DOMAIN}/ignore`])) return false;
      if (patterns.some((pattern) => matchesName(source, pattern))) return true;
      if (excluded.some((pattern) => matchesName(source, pattern))) return false;
      return isAuto || (isSearch && isTrue(annotationsOf(source)[`${DOMAIN}/match`]));
    });
  });

  if (reloaderKeys.some((key) => key.startsWith('secretproviderclass')))
    gaps.push('it restarts for a SecretProviderClass: what a CSI driver mounts is no source of a policy');
  const pause = annotations[`deployment.${DOMAIN}/pause-period`];
  const isValidPause = pause !== undefined && DURATION.test(pause);
  if (pause !== undefined && !isValidPause)
    gaps.push(`its pause-period "${pause}" is no duration such as 5m: set spec.trigger.minInterval`);
  return { tool: 'Stakater Reloader', workload, sources, handle: { restart: {} }, ...(isValidPause && { minInterval: pause }), gaps };
}

/** Reloader treats a name as a regular expression that must match the whole name. An invalid expression matches only itself. */
function matchesName(source: string, pattern: string): boolean {
  const name = source.slice(source.indexOf('/') + 1);
  if (name === pattern) return true;
  try {
    return new RegExp(`^(?:${pattern})$`).test(name);
  } catch {
    return false;
  }
}
