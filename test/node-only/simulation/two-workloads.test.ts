/**
 * Plays random edits, releases and faults on the workloads `web` and `api`, which read the same
 * ConfigMap. They have one policy, or one each. Even seeds also refuse the operator's writes.
 */

import { test } from 'node:test';
import {
  addSecondWorkload,
  createRestartingCluster,
  type FakeCluster,
  type Policies,
} from '../fake-cluster/index.ts';
import { playLag } from './lag.ts';
import { promisesOf } from './promise-report.ts';
import { type Random, seeded } from './random.ts';
import { checkDetachedPods, playRefusedWrites } from './refused-writes.ts';
import { checkAvailability } from './release-promises.ts';
import type { Script } from './script.ts';
import { chooseSeeds, playSeeds } from './seeds.ts';

const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 12));

/** `bad` crashes both apps, and `only web` crashes `api`. */
const TEXTS = ['good', 'good', 'good', 'bad', 'only web'] as const;
const HAPPENINGS = [
  'edit',
  'edit',
  'edit',
  'release one',
  'release both',
  'template alone',
  'drain',
  'scale',
  'leader',
  'wait',
] as const;

for (const variant of ['one policy', 'two policies'] as const)
  test(`two workloads under ${variant} keep every promise`, (t) =>
    playSeeds(t, { simulation: 'two-workloads', variant: `under ${variant}`, seeds }, (_, script) =>
      playStory(script, variant),
    ));

async function playStory(script: Script, policies: Policies): Promise<void> {
  const { seed } = script;
  const random = seeded(seed);
  const waves = ([1, '50%', '100%'] as const).map((upTo) => ({
    upTo,
    bakeMs: 8_000,
    approval: false,
    spread: null,
  }));
  const kind = script.value('kind', () => random.pick(['Deployment', 'StatefulSet'] as const));
  const replicas = script.value('replicas', () => 1 + random.below(5));
  const web = createRestartingCluster(replicas, 'good 0', kind, {
    waves,
    timeoutMs: 10_000,
  });
  web.app.startsInMs = script.value('startsInMs', () => 1_000 * random.below(4));
  playLag(web, script);
  const apiReplicas = script.value('apiReplicas', () => 1 + random.below(5));
  const api = addSecondWorkload(web, 'Deployment', apiReplicas, policies);
  if (script.value('apiLacksSurge', () => random.chance(0.3)))
    api.workload = { ...api.workload, surge: 0, unavailable: 1 };
  api.app.fits = (text) => !text.startsWith('only web');
  await web.runs(20 + (web.app.probe?.periodSeconds ?? 0));

  const both = [web, api];
  const checks = both.flatMap((fake) => [
    checkAvailability(fake, promisesOf(fake)),
    checkDetachedPods(fake, promisesOf(fake)),
    () => checkBadConfig(fake),
  ]);
  web.check = () => {
    for (const check of checks) check();
  };
  const refusesWrites = script.value('refusesWrites', () => seed % 2 === 0);
  const endRefusals = refusesWrites ? playRefusedWrites(web, script) : null;
  await playEvents(web, api, policies, script, random);
  endRefusals?.();

  web.log('> a good edit');
  web.text = 'good at last';
  await web.runs(600, () => both.every(isUpToDate));
  for (const fake of both)
    promisesOf(fake)(
      isUpToDate(fake),
      'a good edit reaches both workloads, and nothing stays held (I21)',
    );
}

async function playEvents(
  web: FakeCluster,
  api: FakeCluster,
  policies: Policies,
  script: Script,
  random: Random,
): Promise<void> {
  let step = 1;
  for (const happening of script.events(web, 10, () => random.pick(HAPPENINGS))) {
    step++;
    const one = script.value('workload', () => random.pick(['web', 'api'])) === 'web' ? web : api;
    const release = (fake: FakeCluster) => fake.release(`${fake === web ? 'v' : 'a'}${step}`);
    if (happening === 'edit' || happening.startsWith('release'))
      web.text = `${script.value('text', () => random.pick(TEXTS))} ${step}`;
    if (happening === 'release one' || happening === 'template alone') release(one);
    if (happening === 'release both') for (const fake of [web, api]) release(fake);
    if (happening === 'drain') one.drain(script.pick('pod', one.pods, random.below)?.uid ?? '');
    if (happening === 'scale')
      one.workload = {
        ...one.workload,
        wanted: script.value('replicas', () => 1 + random.below(5)),
      };
    if (happening === 'leader')
      for (const fake of policies === 'one policy' ? [web] : [web, api]) fake.takeOver();
    web.log(`> ${happening} ${step} (${one.workload.owner.name}, ${web.text})`);
    await web.runs(script.value('seconds', () => 1 + random.below(50)));
  }
}

function checkBadConfig(fake: FakeCluster): void {
  const { app, contents, progress, pods, workload, templates } = fake;
  const promise = promisesOf(fake);
  const isBad = (text = '') => text.startsWith('bad') || !app.fits(text, null);
  promise(
    !isBad(contents.get(progress?.stable ?? '')?.text),
    'config that crashes a workload never becomes its stable',
  );
  // A StatefulSet may have to create pods on a new template: release-promises.ts has that rule.
  if (workload.owner.kind === 'StatefulSet' && templates.length > 1) return;
  const badTexts = pods.map((pod) => fake.textOf(pod)).filter(isBad);
  promise(
    badTexts.every((text) => fake.with(text) <= 1),
    'config that crashes a workload reaches only one of its pods (I1)',
  );
}

function isUpToDate(fake: FakeCluster): boolean {
  const { pods, serving, workload, templates, progress } = fake;
  const updated = serving.filter(
    (pod) => fake.textOf(pod) === 'good at last' && pod.templateHash === templates.at(-1)?.spec,
  );
  const isUnbound = templates.every(({ bound }) => (bound?.role ?? 'rest') === 'rest');
  const hasAllPods = pods.length === workload.wanted && updated.length === workload.wanted;
  return progress?.phase === 'Healthy' && hasAllPods && isUnbound;
}
