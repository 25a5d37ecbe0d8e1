/**
 * Draws how slow a story's kubelet and app are. A broken app then stays Ready for a while, and a
 * reload takes time. So the checks ask whether a pod serves, and not whether it is Ready.
 */

import type { Policy } from '../../../lib/model/situation.ts';
import type { FakeCluster, OtherPart, ReadinessProbe } from '../fake-cluster/index.ts';
import { seeded } from './random.ts';
import type { Script } from './script.ts';

export type Lag = {
  readonly probe: ReadinessProbe;
  readonly reloadsInMs: number;
  readonly servesWhileReloading: boolean;
  readonly hasVerify: boolean;
  /** The first wave has `SHORTENED_BAKE`. */
  readonly hasMinBake: boolean;
};

/** The default of `handle.timeout`. Every reload that is drawn ends within it. */
export const RELOAD_TIMEOUT_MS = 20_000;
/** The API allows no shorter `minBake`. */
export const SHORTENED_BAKE = { bakeMs: 45_000, minBakeMs: 30_000 };

export function drawLag(seed: number): Lag {
  // A separate generator, so that the other draws of a seed stay the same.
  const { pick, chance } = seeded(seed + 4_000_000);
  return {
    probe: {
      kind: pick(['http', 'http', 'exec']),
      periodSeconds: pick([1, 2, 5, 10, 10, 30]),
      failureThreshold: pick([1, 2, 3, 3]),
    },
    reloadsInMs: 1_000 * pick([0, 2, 8, 15, 19]),
    servesWhileReloading: chance(0.3),
    hasVerify: chance(0.4),
    hasMinBake: chance(0.25),
  };
}

/** A proxy is probed like its app. A gate needs up to 90 s to fail. */
export function drawOtherPart(seed: number, probe: ReadinessProbe): OtherPart {
  const { pick, chance } = seeded(seed + 9_000_000);
  if (chance(0.4)) return { kind: 'container', check: probe };
  const check = { ...probe, periodSeconds: pick([2, 5, 15, 25]), failureThreshold: pick([2, 3]) };
  return { kind: 'gate', check };
}

/** Half of all seeds have lag. */
export function hasLag(seed: number): boolean {
  return seeded(seed + 5_000_000).chance(0.5);
}

/** Applies the story's lag, if it has any. */
export function playLag(fake: FakeCluster, script: Script): void {
  const { seed } = script;
  const lag = script.optional('lag', () => (hasLag(seed) ? drawLag(seed) : null));
  if (lag !== null) applyLag(fake, lag);
}

/** Call this before the fake cluster has pods. */
export function applyLag(fake: FakeCluster, lag: Lag): void {
  const { hasMinBake, ...ofApp } = lag;
  const { waves, timeoutMs } = fake.policy;
  Object.assign(fake.app, ofApp);
  fake.policy = {
    ...fake.policy,
    waves: hasMinBake ? withMinBake(waves) : waves,
    // A new pod is Ready only at its next probe, and the user's timeout has to allow for that.
    timeoutMs: Math.max(RELOAD_TIMEOUT_MS, timeoutMs + 1_000 * lag.probe.periodSeconds),
  };
  fake.log(`> lag ${JSON.stringify(lag)}`);
}

function withMinBake(waves: Policy['waves']): Policy['waves'] {
  return waves.map((wave, i) => (i === 0 ? { ...wave, ...SHORTENED_BAKE } : wave));
}
