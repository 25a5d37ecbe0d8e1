import { referencesIn } from '../../lib/kube/references.ts';
import { type Duty, isTrue, listIn, type Seen } from './objects.ts';

const DOMAIN = 'wave.pusher.com';

/** What wave does for a workload, by its annotations; null where it does nothing. */
export function readWave(workload: Seen): Duty | null {
  const says = workload.metadata.annotations ?? {};
  if (!isTrue(says[`${DOMAIN}/update-on-config-change`])) return null;
  const sources = referencesIn(workload.spec?.template?.spec ?? {});
  const extra = [
    ...listIn(says[`${DOMAIN}/extra-configmaps`]).map((name) => `ConfigMap ${name}`),
    ...listIn(says[`${DOMAIN}/extra-secrets`]).map((name) => `Secret ${name}`),
  ].filter((name) => !sources.includes(name.replace(' ', '/')));
  const lacks = extra.map(
    (name) =>
      `it restarts for ${name}, which its pods neither mount nor take variables from: a policy restarts pods for what they refer to`,
  );
  return { tool: 'wave', workload, sources, handle: { restart: {} }, lacks };
}
