import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { codeOf } from '../../../lib/model/reasons.ts';
import { asLost } from '../../../lib/workloads/pods.ts';
import { templateName } from '../../../lib/workloads/templates.ts';
import { liveRevision } from '../../../operator/plan/state/index.ts';
import {
  addSecondWorkload,
  aPolicy,
  createRestartingCluster,
  type FakeCluster,
  WRITES,
} from '../fake-cluster/index.ts';
import { measurementOf, policyOf, requestOf } from './settings.ts';

// Each file in releases/ is a scenario for the real planner and a simulated workload controller.
// Lines that start with `>` are actions, and indented lines are the expected output. README.md
// explains both. `UPDATE=1` rewrites the output.
const here = new URL('releases/', import.meta.url);
for (const file of readdirSync(here)) {
  test(file, async () => {
    const script = readFileSync(new URL(file, here), 'utf8');
    const transcript = await retell(script);
    if (process.env['UPDATE']) writeFileSync(new URL(file, here), transcript);
    else assert.equal(transcript, script);
  });
}

/** Plays the actions of a script, and returns the script with their actual output. */
async function retell(script: string): Promise<string> {
  let fake = createRestartingCluster(0);
  let api: FakeCluster | undefined;
  const transcript: string[] = [];
  for (const line of script.split('\n').filter((it) => !it.startsWith('  '))) {
    transcript.push(line);
    const [mark, action, ...args] = line.split(' ');
    if (mark !== '>') continue;
    if (action === 'Deployment' || action === 'StatefulSet')
      fake = await createTestApp(action, args);
    else if (action === 'beside') api = await createApi(fake, args);
    else if (action === 'login' && api) requireLogin(fake, api, args[0]);
    else if (action === 'run') transcript.push(...(await run(fake, Number(args[0]), api)));
    else if (action === 'api' && api)
      transcript.push(...((await perform(api, args[0] ?? '', args.slice(1))) ?? []));
    else transcript.push(...((await perform(fake, action ?? '', args)) ?? []));
  }
  return transcript.join('\n');
}

/**
 * Such as `Deployment 4 reloads surge=0 unavailable=1`. Without settings, the strategy is
 * Kubernetes' default.
 */
async function createTestApp(
  kind: 'Deployment' | 'StatefulSet',
  [replicas = '', ...settings]: readonly string[],
): Promise<FakeCluster> {
  const wanted = Number(replicas);
  const fake = createRestartingCluster(
    wanted,
    'good 1',
    kind,
    policyOf(['waves=1,50%,100%', 'bake=20s'], aPolicy({ maxUnavailable: '25%' })),
  );
  const given = new Map(settings.map((it) => it.split('=') as [string, string]));
  const strategy = {
    surge: Number(given.get('surge') ?? Math.ceil(wanted / 4)),
    unavailable: Number(given.get('unavailable') ?? Math.floor(wanted / 4)),
  };
  if (kind === 'Deployment') fake.workload = { ...fake.workload, ...strategy };
  if (given.has('Recreate'))
    fake.workload = { ...fake.workload, surge: 0, unavailable: wanted, ownPace: 'Recreate' };
  if (given.has('can-run-twice')) fake.workload = { ...fake.workload, canRunTwice: true };
  if (given.has('Flagger')) fake.workload = { ...fake.workload, ownPace: 'Driven' };
  fake.hasRestartOn = fake.onlyReloads = given.has('reloads');
  if (kind === 'StatefulSet') fake.workload = { ...fake.workload, ...statefulSetFields(given) };
  if (given.has('secret') || given.has('password')) fake.secret = 'first';
  fake.isSecretRenewed = !given.has('password');
  if (given.has('mounted')) fake.mounted.add('Secret/db');
  fake.app.readsOnce = given.has('reads-once');
  fake.isGenerated = given.has('label');
  if (given.has('holds-state')) fake.harm = kind === 'StatefulSet' ? kind : 'HoldsState';
  if (given.has('fits'))
    fake.policy = { ...fake.policy, releaseBudgetMs: Number(given.get('fits')) * 1000 };
  fake.app.failedStarts = Number(given.get('exits') ?? 0);
  fake.app.startsInMs = Number(given.get('start') ?? 2) * 1000;
  fake.reconcile();
  await fake.runs(10);
  return fake;
}

function statefulSetFields(given: ReadonlyMap<string, string>): Partial<FakeCluster['workload']> {
  const firstOrdinal = Number(given.get('ordinals') ?? 0);
  const partition = firstOrdinal + Number(given.get('partition'));
  const keepsPods = { currentRevision: 'v1', updateRevision: null, partition };
  return {
    firstOrdinal,
    isOrdered: given.has('ordered'),
    ...(given.has('type-only') && { currentRevision: 'v1' }),
    ...(given.has('partition') && { keepsPods }),
  };
}

/** Such as `beside Deployment 3 own-policy`. */
async function createApi(
  web: FakeCluster,
  [kind, replicas, setting]: readonly string[],
): Promise<FakeCluster> {
  assert.ok(kind === 'Deployment' || kind === 'StatefulSet');
  const api = addSecondWorkload(
    web,
    kind,
    Number(replicas),
    setting === 'own-policy' ? 'two policies' : 'one policy',
  );
  await web.runs(10);
  return api;
}

/** The pods of `web` need a Ready pod of `api` with the same config, as with a shared password. */
function requireLogin(web: FakeCluster, api: FakeCluster, otherwise: string | undefined): void {
  const canLogIn = (text: string) => api.serving.some((pod) => api.textOf(pod) === text);
  if (otherwise === 'or-crash') web.app.fits = canLogIn;
  else web.app.passesProbe = canLogIn;
}

async function perform(
  fake: FakeCluster,
  action: string,
  args: readonly string[],
): Promise<readonly string[] | undefined> {
  const rest = args.join(' ');
  switch (action) {
    case 'quiet':
      await run(fake, Number(rest));
      return;
    case 'end':
      return (await run(fake, Number(rest))).slice(-1);
    case 'gone': {
      const began = fake.now;
      const isGone = () => fake.pods.every((pod) => pod.templateHash !== rest || pod.terminating);
      assert.ok(await fake.runs(900, isGone), `${rest} still has pods: ${fake.message}`);
      return [`  ${(fake.now - began) / 1000}s: ${describePods(fake)}`];
    }
    case 'preflight':
      fake.source = { kind: 'blocked', reason: 'PreflightFailed', message: 'a key is missing' };
      return;
    case 'urgent':
      assert.ok(fake.source.kind === 'present');
      fake.source = { ...fake.source, urgentMarks: [rest] };
      return;
    case 'restart-on-stable':
      fake.workload = {
        ...fake.workload,
        restartsOnStable: templateName(fake.workload.owner, rest),
      };
      return;
    case 'live-secret':
      fake.liveSecretWrittenAt = fake.now;
      return;
    case 'inline':
      fake.templates = fake.templates.map((it) =>
        it === fake.templates.at(-1) ? { ...it, inlineConfig: rest } : it,
      );
      return;
    case 'stuck':
      for (const { uid } of fake.serving.slice(0, Number(rest))) fake.app.stuck.add(uid);
      return;
    case 'message':
      return [`  ${describeMessage(fake)}`];
    case 'pods':
      return [`  ${describePods(fake)}`];
    case 'ages':
      return [`  oldest first: ${fake.pods.map(({ name }) => name).join(', ')}`];
    case 'started':
      return [`  ${fake.controller.made} pods were made in all`];
    case 'policy':
      fake.policy = policyOf(args, fake.policy);
      return;
    case 'config':
      fake.text = rest;
      return;
    case 'template':
      fake.release(rest);
      return;
    case 'history': {
      // `history 1`: Kubernetes deletes the ReplicaSets without pods, except the newest one.
      const empty = fake.templates.filter(({ size }) => size === 0);
      const deleted = empty.slice(0, empty.length - Number(rest));
      fake.templates = fake.templates.filter((it) => !deleted.includes(it));
      return;
    }
    case 'gate': {
      // `gate fails` or `gate waits`, in the present bake.
      assert.ok(fake.progress?.bakeStartedAt);
      const { rollout, wave, bakeStartedAt: since } = fake.progress;
      const failed = { kind: 'job', at: fake.now, state: 'failed', words: 'no orders' } as const;
      fake.policy = { ...fake.policy, gates: [{ kind: 'job', name: 'smoke' }] };
      if (rest === 'waits') return;
      fake.measured = { rollout, wave, since, measurements: new Map([['smoke', [failed]]]) };
      return;
    }
    case 'worse': {
      // The gate `errors` finds the pods far worse than before, in the present bake or after a
      // rollback.
      fake.policy = {
        ...fake.policy,
        gates: [{ kind: 'errors', name: 'errors', dryRun: false }],
      };
      fake.reconcile();
      const { rollout, wave, since } = fake.last?.measure ?? assert.fail('nothing is measured');
      const kind = { 'no more': 'alike', maybe: 'suspect' }[rest] ?? 'worse';
      const found = measurementOf(kind, ['all fail'], fake.now);
      fake.measured = { rollout, wave, since, measurements: new Map([['errors', [found]]]) };
      return;
    }
    case 'start':
      fake.app.startsInMs = Number(rest) * 1000;
      return;
    case 'scale':
      fake.workload = { ...fake.workload, wanted: Number(rest) };
      return;
    case 'pause':
      fake.workload = { ...fake.workload, isPaused: true };
      return;
    case 'resume': {
      const { isPaused: _, ...resumed } = fake.workload;
      fake.workload = resumed;
      return;
    }
    case 'nodes':
      fake.cluster.node = rest !== 'full';
      return;
    case 'places':
      fake.cluster.places = Number(rest);
      return;
    case 'unavailable':
      fake.workload = { ...fake.workload, unavailable: Number(rest) };
      return;
    case 'quota':
      fake.cluster.maxPods = Number(rest);
      return;
    case 'refuse':
      fake.cluster.refused = WRITES.filter((write) => args.includes(write));
      return;
    case 'budget':
      fake.cluster.minAvailable = Number(rest);
      return;
    case 'clocks':
      // `clocks -30`: the clocks of the nodes and of the API server are 30 s behind the operator's.
      fake.cluster.nodesAheadMs = fake.cluster.serverAheadMs = Number(rest) * 1000;
      return;
    case 'days':
      fake.now += Number(rest) * 86_400_000;
      return;
    case 'crash':
      // Pods with that config begin to crash, as if its password had been revoked.
      fake.app.fits = (text) => text !== rest;
      return;
    case 'crash-once': {
      // The oldest pod with that config exits, and is Ready again at once.
      const pod = fake.serving.find((it) => fake.textOf(it) === rest) ?? assert.fail('no pod');
      const starts = [pod.begunAt ?? 0, fake.now];
      const container = { name: 'app', ready: true, id: pod.uid, starts, endedAt: null };
      fake.change(pod.uid, { containers: [container], readySince: fake.now });
      return;
    }
    case 'pause-rollout':
      fake.say({ pause: { by: 'alice', reason: null } });
      return;
    case 'resume-rollout':
      fake.say({ pause: null });
      return;
    case 'abort':
      fake.say({ abort: { by: 'alice', reason: null } });
      return;
    case 'secret':
      // A machine renews the Secret. Pods that start with `rubbish` crash.
      fake.secret = rest;
      fake.app.fits = (_, secret) => secret !== 'rubbish';
      return;
    case 'dead':
      // The database no longer accepts that password, and pods that have it crash.
      fake.app.fits = (_, secret) => secret !== rest;
      return;
    case 'password':
      fake.secret = rest;
      return;
    case 'passwords': {
      const passwords = fake.serving.map(({ uid }) => fake.startedWith.get(uid) ?? '');
      return [`  the pods that serve have: ${passwords.toSorted().join(', ')}`];
    }
    case 'denials':
      return [`  the change of Secrets is: ${fake.last?.measure?.secretChange ?? 'none'}`];
    case 'webhook':
      // The operator knows if the webhook is `down` or `blocked`. It has not noticed `away`.
      fake.cluster.webhook = ['away', 'down', 'blocked'].includes(rest) ? 'unreachable' : 'answers';
      fake.isWebhookAway = rest === 'down' || rest === 'blocked';
      fake.blockedWebhookPort = rest === 'blocked' ? 9443 : undefined;
      return;
    case 'off':
      fake.sourceBeforeOff = liveRevision(fake.situation().source) ?? undefined;
      // A reconcile that cannot write changes nothing.
      Object.assign(fake.cluster, { webhook: 'unreachable', refused: WRITES });
      fake.templates = fake.templates.map((it) => {
        const { bound: _, ...unbounded } = it;
        return unbounded;
      });
      return;
    case 'on':
      Object.assign(fake.cluster, { webhook: 'answers', refused: [] });
      fake.wasOff = true;
      // The operator records this plan, and does not act on it.
      fake.reconcile(true);
      fake.wasOff = false;
      return;
    case 'database':
      // Apps crash while it is away.
      Object.assign(fake.app, { dependency: rest !== 'away', endsAlone: true });
      return;
    case 'exits':
      fake.app.newPodsExit = rest === 'begin';
      return;
    case 'neighbour': {
      const { readySince: _, ...pod } = fake.pods[0] ?? assert.fail('there is no pod');
      const readiness =
        rest === 'away' ? { unreadySince: fake.now } : { unreadySince: null, readySince: fake.now };
      fake.listNeighbours = () => [{ ...pod, owner: null, ...readiness }];
      return;
    }
    case 'status-lost':
      fake.bootable = fake.progress?.stable ?? null;
      fake.progress = null;
      return;
    case 'pin':
      fake.isPinning = true;
      return;
    case 'cold-start':
      fake.pods = [];
      return;
    case 'install':
      fake.pods = [];
      fake.workload = { ...fake.workload, createdAt: fake.now };
      return;
    case 'poison':
      fake.app.poison = rest;
      return;
    case 'needs':
      // `needs web-1 2`: the pod is not Ready unless its config has a 2.
      fake.app.needs.set(args[0] ?? '', args[1] ?? '');
      return;
    case 'drain':
      fake.change(fake.pods.find((pod) => fake.textOf(pod) === rest)?.uid ?? '', {
        terminating: true,
      });
      return;
    case 'lose': {
      // `lose good 2`: the node of a pod with that config dies.
      const lost = fake.pods.find((pod) => fake.textOf(pod) === rest && !pod.lostAt);
      fake.pods = fake.pods.map((pod) =>
        pod === lost ? asLost({ ...pod, node: 'n2' }, fake.now) : pod,
      );
      return;
    }
    case 'evict':
      fake.change(fake.pods.find((pod) => fake.textOf(pod) === rest)?.uid ?? '', {
        terminating: true,
        phase: 'ended',
        isEvicted: true,
      });
      // Kubernetes keeps an evicted pod until its garbage collector runs.
      for (const { uid, isEvicted } of fake.pods) if (isEvicted) fake.cluster.lingering.add(uid);
      return;
    case 'freeze':
      fake.freeze = rest || null;
      return;
    case 'approve':
      fake.say({ approve: { by: 'alice', reason: null, wave: Number(rest) } });
      return;
    case 'promote':
      fake.say({ promote: { by: 'alice', reason: null, wave: Number(rest) || null } });
      return;
    case 'reconcile':
      fake.reconcile();
      return;
    case 'outage':
      fake.isLeaderAway = true;
      return;
    case 'leader':
      fake.takeOver();
      return;
    case 'undo': {
      // `undo good 1`: kubectl reload undo, to the revision with that config.
      const revision = [...fake.contents.values()].find(({ text }) => text === rest)?.name ?? '';
      const requestFields = { by: 'alice', reason: 'it is wrong', reload: 'undo' };
      fake.requests = [{ ...requestFields, kind: 'goTo', revision, rollout: null, missing: null }];
      return;
    }
    case 'request':
      fake.requests = [requestOf(args)];
      return;
    default:
      throw new Error(`unknown line: ${action}`);
  }
}

/** Lets time pass, and returns a line for each second in which the state changed. */
async function run(
  fake: FakeCluster,
  seconds: number,
  api?: FakeCluster,
): Promise<readonly string[]> {
  const lines: string[] = [];
  let last = '';
  const began = fake.now;
  fake.check = () => {
    const describeApi = api?.progress === fake.progress ? describePods : describeState;
    const state = describeState(fake) + (api ? ` | ${describeApi(api)}` : '');
    if (state !== last) lines.push(`  ${(fake.now - began) / 1000}s ${state}`);
    last = state;
  };
  await fake.runs(seconds);
  return lines;
}

function describeState(fake: FakeCluster): string {
  const { progress } = fake;
  const outcome =
    progress?.candidate === null && progress.outcome !== null ? `, ${progress.outcome}` : '';
  return `${progress?.phase} (${codeOf(progress?.reasons ?? [])}${outcome}): ${describePods(fake)}`;
}

/** The status message, with each revision's name replaced by its config text. */
function describeMessage({ contents, message }: FakeCluster): string {
  return [...contents.values()].reduce(
    (result, { name, text }) => result.replaceAll(name, `"${text}"`),
    message,
  );
}

/** Such as `3 × v1 + good 1`: the count, template and config. Unready pods are in brackets. */
function describePods(fake: FakeCluster): string {
  const names = fake.pods.flatMap((pod) => {
    const name = `${pod.templateHash} + ${fake.textOf(pod)}`;
    return pod.terminating ? [] : pod.readySince === undefined ? `[${name}]` : name;
  });
  const counted = [...Map.groupBy(names.toSorted(), (name) => name)].map(
    ([name, { length }]) => `${length} × ${name}`,
  );
  return counted.join(', ') || 'no pod';
}
