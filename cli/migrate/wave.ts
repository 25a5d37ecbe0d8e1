import { referencesIn } from '../../lib/kube/references.ts';
import { type ToolSetup, isTrue, splitList, type AnnotatedObject } from './objects.ts';

const DOMAIN = 'wave.pusher.com';

/** Reads the annotations of wave-k8s. Returns null if wave ignores the workload. */
export function readWave(workload: AnnotatedObject): ToolSetup | null {
  const annotations = workload.metadata.annotations ?? {};
  if (!isTrue(annotations[`${DOMAIN}/update-on-config-change`])) return null;
  const sources = referencesIn(workload.spec?.template?.spec ?? {});
  const extra = [
    ...splitList(annotations[`${DOMAIN}/extra-configmaps`]).map((name) => `ConfigMap ${name}`),
    ...splitList(annotations[`${DOMAIN}/extra-secrets`]).map((name) => `Secret ${name}`),
  ].filter((name) => !sources.includes(name.replace(' ', '/')));
  const gaps = extra.map(
    (name) =>
      `it restarts for ${name}, which its pods neither mount nor take variables from: a policy restarts pods for what they refer to`,
  );
  return { tool: 'wave', workload, sources, handle: { restart: {} }, gaps };
}
