/**
 * Draws the words of a random story that risks one kind of harm. ../README.md explains the words.
 * Each kind has the name of its regression, which is its shortest story.
 */

import type { Random } from '../../../node-only/simulation/random.ts';
import { FIRST_AUTO_SEED } from './draw-auto.ts';

/** Lower seeds draw the stories of draw.ts. */
export const FIRST_HARM_SEED = 2_000_000;

export const HARMS = [
  { name: 'data-in-pods', draw: drawDataInPods },
  { name: 'revoked-login', draw: drawRevokedLogin },
  { name: 'old-image', draw: drawOldImage },
  { name: 'second-run', draw: drawSecondRun },
] as const;

/** Seeds take the kinds in turn, so any four in a row have all of them. */
export function findHarm(seed: number): (typeof HARMS)[number] | undefined {
  const risksHarm = seed >= FIRST_HARM_SEED && seed < FIRST_AUTO_SEED;
  return risksHarm ? HARMS[seed % HARMS.length] : undefined;
}

/** Each round has one disturbance. After two, the twins may rightly have lost different pods. */
function drawDataInPods({ pick }: Random): string {
  const strategy = pick(['default', 'default', 'typeOnly', 'Parallel']);
  const drawRound = () => {
    const disturbance = pick(['', 'edit', 'delete=oldest', 'scale=2', 'scale=4']);
    return `write edit ${pick(['1', '5', '12'])} ${disturbance} 20`;
  };
  return `kind=StatefulSet replicas=${pick([2, 3, 4])} strategy=${strategy}
    reads=${pick(['volume', 'env'])} pdb=${pick(['none', 'max1'])}
    : ${drawRound()} ${pick(['', 'restart', 'release', 'release+image'])} ${drawRound()}`;
}

/** No ConfigMap changes, because denials may then roll the change back. */
function drawRevokedLogin({ pick }: Random): string {
  const workload = pick(['', '', 'policy=restart', 'strategy=surge0', 'kind=StatefulSet asks=1']);
  const revocation = pick(['revoke', 'revoke', 'revoke-all', 'revoke+image']);
  const disturbance = pick(['', '', '12 restart', '12 delete=oldest', '12 scale=3']);
  return `${workload} replicas=2 login=1 bake=40 : 15 ${revocation} ${disturbance} rest rest`;
}

/** Only a Deployment can start an older image by itself. The trouble comes in the last bake. */
function drawOldImage({ pick }: Random): string {
  const replicas = pick([1, 2, 3, 4]);
  const strategy = pick(['default', 'surge0', 'both1', 'surgeAll']);
  const release = pick(['release+image', 'rename+image', 'edit+image']);
  const trouble = pick(['crash', 'crash', 'delete=oldest 5 crash', 'bad-release+image']);
  return `replicas=${replicas} strategy=${strategy} policy=${pick(['generated', 'restart'])}
    reads=${pick(['volume', 'env'])} prune=0 bad=crash bake=${replicas === 1 ? 30 : 4} lastBake=30
    : ${release} migrate ${pick(['1', '3', '8'])} ${trouble} 50 release+image`;
}

/** A pipeline restarts the pods for a bare edit. A release needs no restart. */
function drawSecondRun({ pick }: Random): string {
  const workload = pick(['', '', 'strategy=surge0', 'policy=restart', 'kind=DaemonSet']);
  const [commit, restart] = pick([
    ['bad-edit', 'restart'],
    ['bad-edit', 'restart'],
    ['bad-release', 'restart'],
    ['bad-release', ''],
    ['bad-release+image', ''],
  ]);
  return `${workload} replicas=${pick([2, 3])} reads=${pick(['volume', 'env'])} bad=crash
    : ${commit} ${restart} rollout-status rest apply ${restart} rollout-status revert`;
}
