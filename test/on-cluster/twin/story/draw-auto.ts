/**
 * Draws the words of a random story with the delivery `Auto`. ../README.md explains the words.
 * Each commit ends with `kubectl reload wait`, so that its exit code is judged.
 */

import type { Random } from '../../../node-only/simulation/random.ts';

/** Lower seeds draw the stories of draw.ts and draw-harms.ts. */
export const FIRST_AUTO_SEED = 4_000_000;

const KINDS = [drawWatchingApp, drawAppThatReadsOnce, drawWithoutSidecar, drawWithState];

/** Seeds take the kinds in turn, so any four in a row have all of them. */
export function drawAuto(seed: number, random: Random): string {
  const draw = KINDS[seed % KINDS.length] ?? drawWatchingApp;
  return `auto=1 ${draw(random)}`;
}

function drawWatchingApp(random: Random): string {
  return `watches=1 ${drawDeployment(random)} : ${drawRounds(random)}`;
}

function drawAppThatReadsOnce(random: Random): string {
  return `pods=real ${drawDeployment(random)} : ${drawRounds(random)}`;
}

/** A sham pod cannot get the sidecar, and no sidecar can change a variable. */
function drawWithoutSidecar(random: Random): string {
  const { pick } = random;
  return `kind=${pick(['Deployment', 'DaemonSet'])} replicas=${pick([2, 3, 4])}
    reads=${pick(['volume', 'env'])} bad=${pick(['gate', 'crash'])} : ${drawRounds(random)}`;
}

/** These pods must stay, and `wait` must not succeed while they lack the edit. */
function drawWithState({ pick }: Random): string {
  return `kind=StatefulSet replicas=2 ${pick(['watches=1', 'pods=real'])}
    : write edit reload-wait ${pick(['', 'restart reload-wait', 'edit reload-wait'])}`;
}

function drawDeployment({ pick }: Random): string {
  // A spare pod shows only in a bake that is longer than the tolerance of the rule `twice`.
  const size = pick(['replicas=1 bake=15', 'replicas=2', 'replicas=3', 'strategy=surge0']);
  return `${size} bad=${pick(['gate', 'crash'])}`;
}

/** The first edit teaches Auto how the app reads. The later commits meet what it remembers. */
function drawRounds({ pick }: Random): string {
  const disturbance = pick(['', '5 edit', '5 delete=oldest', '5 scale=4', '5 restart', '5 image']);
  const good = `edit ${disturbance} reload-wait`;
  const bad = `bad-${pick(['edit', 'edit', 'release'])} reload-wait`;
  const fix = `${pick(['revert', 'edit', 'release'])} reload-wait`;
  return pick([`${good} ${bad} ${fix}`, `${bad} ${fix} ${good}`]);
}
