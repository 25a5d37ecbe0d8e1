/**
 * Plays random edits and faults on pods that hold state. Nobody asks for a restart, so the operator
 * may replace only a crashing pod whose pin lacks the content that it should run (I29).
 */

import { test } from 'node:test';
import { createRestartingCluster } from '../fake-cluster/index.ts';
import { promisesOf } from './promise-report.ts';
import { seeded } from './random.ts';
import type { Script } from './script.ts';
import { chooseSeeds, playSeeds } from './seeds.ts';

const HAPPENINGS = [
  ...(['edit', 'edit', 'bad', 'slow', 'back', 'kill', 'kill', 'scale'] as const),
  ...(['leader', 'webhook', 'dependency', 'pin', 'wait'] as const),
];
const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 15));

for (const kind of ['StatefulSet', 'Deployment'] as const)
  test(`unasked, no serving pod of a ${kind} that holds state is replaced (I29)`, (t) =>
    playSeeds(t, { simulation: 'stateful-pods', variant: `of a ${kind}`, seeds }, (_, script) =>
      playStory(script, kind),
    ));

async function playStory(script: Script, kind: 'StatefulSet' | 'Deployment'): Promise<void> {
  const random = seeded(script.seed);
  const randomBelow = (limit: number) => random.pick([...Array(limit).keys()]);
  const replicas = () => script.value('replicas', () => 1 + randomBelow(5));
  const fake = createRestartingCluster(replicas(), 'good 0', kind);
  fake.harm = kind === 'StatefulSet' ? kind : 'HoldsState';
  const assertPromise = promisesOf(fake);
  const { act } = fake.driver;
  fake.driver = {
    ...fake.driver,
    act: (_, situation, plan) => {
      const target = situation.progress?.candidate ?? situation.progress?.stable ?? '';
      for (const { uid } of plan.restarts?.replace ?? []) {
        const { ready, pin } = situation.pods.find((it) => it.uid === uid) ?? {};
        assertPromise(ready === false, 'no serving pod that holds state is replaced (I29)', uid);
        const lacksFix = pin?.isPinned === true && pin.on?.includes(target) === false;
        assertPromise(lacksFix, 'a pod goes only if its pin keeps the fix from it (I29)', uid);
      }
      return act(fake, situation, plan);
    },
  };

  fake.reconcile();
  await fake.runs(5);
  let edits = 0;
  const play: Record<(typeof HAPPENINGS)[number], () => unknown> = {
    edit: () => (fake.text = `good ${++edits}`),
    bad: () => (fake.text = `bad ${++edits}`),
    slow: () => (fake.text = `slow ${++edits}`),
    back: () => (fake.text = 'good 0'),
    kill: () => {
      const pod = script.pick('pod', fake.pods, randomBelow);
      if (pod) fake.change(pod.uid, { terminating: true });
    },
    scale: () => (fake.workload = { ...fake.workload, wanted: replicas() }),
    leader: () => fake.takeOver(),
    webhook: () =>
      (fake.cluster.webhook = fake.cluster.webhook === 'answers' ? 'unreachable' : 'answers'),
    dependency: () => (fake.app.dependency = !fake.app.dependency),
    pin: () => (fake.isPinning = !fake.isPinning),
    wait: () => {},
  };
  for (const happening of script.events(fake, 20, () => random.pick(HAPPENINGS))) {
    fake.log(`> ${happening}`);
    play[happening]();
    await fake.runs(script.value('seconds', () => 1 + randomBelow(90)));
  }
}
