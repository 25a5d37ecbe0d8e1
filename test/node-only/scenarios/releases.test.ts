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
  createRestartingFleet,
  type Fleet,
  WRITES,
} from '../fleet/index.ts';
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
  let fleet = createRestartingFleet(0);
  let api: Fleet | undefined;
  const transcript: string[] = [];
  for (const line of script.split('\n').filter((it) => !it.startsWith('  '))) {
    transcript.push(line);
    const [mark, action, ...args] = line.split(' ');
    if (mark !== '>') continue;
    if (action === 'Deployment' || action === 'StatefulSet')
      fleet = await createFleet(action, args);
    else if (action === 'beside') api = await createApi(fleet, args);
    else if (action === 'login' && api) requireLogin(fleet, api, args[0]);
    else if (action === 'run') transcript.push(...(await run(fleet, Number(args[0]), api)));
    else if (action === 'api' && api)
      transcript.push(...((await perform(api, args[0] ?? '', args.slice(1))) ?? []));
    else transcript.push(...((await perform(fleet, action ?? '', args)) ?? []));
  }
  return transcript.join('\n');
}

/**
 * Such as `Deployment 4 reloads surge=0 unavailable=1`. Without settings, the strategy is
 * Kubernetes' default.
 */
async function createFleet(
  kind: 'Deployment' | 'StatefulSet',
  [replicas = '', ...settings]: readonly string[],
): Promise<Fleet> {
  const wanted = Number(replicas);
  const fleet = createRestartingFleet(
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
  if (kind === 'Deployment') fleet.workload = { ...fleet.workload, ...strategy };
  if (given.has('Recreate'))
    fleet.workload = { ...fleet.workload, surge: 0, unavailable: wanted, ownPace: 'Recreate' };
  if (given.has('can-run-twice')) fleet.workload = { ...fleet.workload, canRunTwice: true };
  if (given.has('Flagger')) fleet.workload = { ...fleet.workload, ownPace: 'Driven' };
  fleet.hasRestartOn = fleet.onlyReloads = given.has('reloads');
  if (kind === 'StatefulSet') fleet.workload = { ...fleet.workload, ...statefulSetFields(given) };
  if (given.has('secret') || given.has('password')) fleet.secret = 'first';
  fleet.isSecretRenewed = !given.has('password');
  fleet.isGenerated = given.has('label');
  if (given.has('holds-state')) fleet.harm = kind === 'StatefulSet' ? kind : 'HoldsState';
  if (given.has('fits'))
    fleet.policy = { ...fleet.policy, releaseBudgetMs: Number(given.get('fits')) * 1000 };
  fleet.app.failedStarts = Number(given.get('exits') ?? 0);
  fleet.app.startsInMs = Number(given.get('start') ?? 2) * 1000;
  fleet.reconcile();
  await fleet.runs(10);
  return fleet;
}

function statefulSetFields(given: ReadonlyMap<string, string>): Partial<Fleet['workload']> {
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
async function createApi(web: Fleet, [kind, replicas, setting]: readonly string[]): Promise<Fleet> {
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
function requireLogin(web: Fleet, api: Fleet, otherwise: string | undefined): void {
  const canLogIn = (text: string) => api.serving.some((pod) => api.textOf(pod) === text);
  if (otherwise === 'or-crash') web.app.fits = canLogIn;
  else web.app.passesProbe = canLogIn;
}

async function perform(
  fleet: Fleet,
  action: string,
  args: readonly string[],
): Promise<readonly string[] | undefined> {
  const rest = args.join(' ');
  switch (action) {
    case 'quiet':
      await run(fleet, Number(rest));
      return;
    case 'end':
      return (await run(fleet, Number(rest))).slice(-1);
    case 'gone': {
      const began = fleet.now;
      const isGone = () => fleet.pods.every((pod) => pod.templateHash !== rest || pod.terminating);
      assert.ok(await fleet.runs(900, isGone), `${rest} still has pods: ${fleet.message}`);
      return [`  ${(fleet.now - began) / 1000}s: ${describePods(fleet)}`];
    }
    case 'preflight':
      fleet.source = { kind: 'held', reason: 'PreflightFailed', message: 'a key is missing' };
      return;
    case 'urgent':
      assert.ok(fleet.source.kind === 'present');
      fleet.source = { ...fleet.source, urgentMarks: [rest] };
      return;
    case 'restart-on-stable':
      fleet.workload = {
        ...fleet.workload,
        restartsOnStable: templateName(fleet.workload.owner, rest),
      };
      return;
    case 'live-secret':
      fleet.liveSecretWrittenAt = fleet.now;
      return;
    case 'inline':
      fleet.templates = fleet.templates.map((it) =>
        it === fleet.templates.at(-1) ? { ...it, inlineConfig: rest } : it,
      );
      return;
    case 'stuck':
      for (const { uid } of fleet.serving.slice(0, Number(rest))) fleet.app.stuck.add(uid);
      return;
    case 'message':
      return [`  ${describeMessage(fleet)}`];
    case 'pods':
      return [`  ${describePods(fleet)}`];
    case 'ages':
      return [`  oldest first: ${fleet.pods.map(({ name }) => name).join(', ')}`];
    case 'started':
      return [`  ${fleet.controller.made} pods were made in all`];
    case 'policy':
      fleet.policy = policyOf(args, fleet.policy);
      return;
    case 'config':
      fleet.text = rest;
      return;
    case 'template':
      fleet.release(rest);
      return;
    case 'history': {
      // `history 1`: Kubernetes deletes the ReplicaSets without pods, except the newest one.
      const empty = fleet.templates.filter(({ size }) => size === 0);
      const deleted = empty.slice(0, empty.length - Number(rest));
      fleet.templates = fleet.templates.filter((it) => !deleted.includes(it));
      return;
    }
    case 'gate': {
      // `gate fails` or `gate waits`, in the present bake.
      assert.ok(fleet.progress?.bakeStartedAt);
      const { rollout, wave, bakeStartedAt: since } = fleet.progress;
      const failed = { kind: 'job', at: fleet.now, state: 'failed', words: 'no orders' } as const;
      fleet.policy = { ...fleet.policy, gates: [{ kind: 'job', name: 'smoke' }] };
      if (rest === 'waits') return;
      fleet.measured = { rollout, wave, since, measurements: new Map([['smoke', [failed]]]) };
      return;
    }
    case 'worse': {
      // The gate `errors` finds the pods far worse than before, in the present bake or after a
      // rollback.
      fleet.policy = {
        ...fleet.policy,
        gates: [{ kind: 'errors', name: 'errors', dryRun: false }],
      };
      fleet.reconcile();
      const { rollout, wave, since } = fleet.last?.measure ?? assert.fail('nothing is measured');
      const found = measurementOf(rest === 'no more' ? 'alike' : 'worse', ['all fail'], fleet.now);
      fleet.measured = { rollout, wave, since, measurements: new Map([['errors', [found]]]) };
      return;
    }
    case 'start':
      fleet.app.startsInMs = Number(rest) * 1000;
      return;
    case 'scale':
      fleet.workload = { ...fleet.workload, wanted: Number(rest) };
      return;
    case 'pause':
      fleet.workload = { ...fleet.workload, isPaused: true };
      return;
    case 'resume': {
      const { isPaused: _, ...resumed } = fleet.workload;
      fleet.workload = resumed;
      return;
    }
    case 'nodes':
      fleet.cluster.node = rest !== 'full';
      return;
    case 'places':
      fleet.cluster.places = Number(rest);
      return;
    case 'unavailable':
      fleet.workload = { ...fleet.workload, unavailable: Number(rest) };
      return;
    case 'quota':
      fleet.cluster.maxPods = Number(rest);
      return;
    case 'refuse':
      fleet.cluster.refused = WRITES.filter((write) => args.includes(write));
      return;
    case 'budget':
      fleet.cluster.minAvailable = Number(rest);
      return;
    case 'clocks':
      // `clocks -30`: the clocks of the nodes and of the API server are 30 s behind the operator's.
      fleet.cluster.nodesAheadMs = fleet.cluster.serverAheadMs = Number(rest) * 1000;
      return;
    case 'days':
      fleet.now += Number(rest) * 86_400_000;
      return;
    case 'crash':
      // Pods with that config begin to crash, as if its password had been revoked.
      fleet.app.fits = (text) => text !== rest;
      return;
    case 'crash-once': {
      // The oldest pod with that config exits, and is Ready again at once.
      const pod = fleet.serving.find((it) => fleet.textOf(it) === rest) ?? assert.fail('no pod');
      const starts = [pod.begunAt ?? 0, fleet.now];
      const container = { name: 'app', ready: true, id: pod.uid, starts, endedAt: null };
      fleet.change(pod.uid, { containers: [container], readySince: fleet.now });
      return;
    }
    case 'abort':
      fleet.say({ abort: { by: 'alice', reason: null } });
      return;
    case 'secret':
      // A machine renews the Secret. Pods that start with `rubbish` crash.
      fleet.secret = rest;
      fleet.app.fits = (_, secret) => secret !== 'rubbish';
      return;
    case 'dead':
      // The database no longer accepts that password, and pods that have it crash.
      fleet.app.fits = (_, secret) => secret !== rest;
      return;
    case 'password':
      fleet.secret = rest;
      return;
    case 'passwords': {
      const passwords = fleet.serving.map(({ uid }) => fleet.startedWith.get(uid) ?? '');
      return [`  the pods that serve have: ${passwords.toSorted().join(', ')}`];
    }
    case 'denials':
      return [`  the change of Secrets is: ${fleet.last?.measure?.secretChange ?? 'none'}`];
    case 'webhook':
      // The operator knows if the webhook is `down` or `blocked`. It has not noticed `away`.
      fleet.cluster.webhook = ['away', 'down', 'blocked'].includes(rest)
        ? 'unreachable'
        : 'answers';
      fleet.isWebhookAway = rest === 'down' || rest === 'blocked';
      fleet.blockedWebhookPort = rest === 'blocked' ? 9443 : undefined;
      return;
    case 'off':
      fleet.sourceBeforeOff = liveRevision(fleet.situation().source) ?? undefined;
      // A reconcile that cannot write changes nothing.
      Object.assign(fleet.cluster, { webhook: 'unreachable', refused: WRITES });
      fleet.templates = fleet.templates.map((it) => {
        const { bound: _, ...unbounded } = it;
        return unbounded;
      });
      return;
    case 'on':
      Object.assign(fleet.cluster, { webhook: 'answers', refused: [] });
      fleet.wasOff = true;
      // The operator records this plan, and does not act on it.
      fleet.reconcile(true);
      fleet.wasOff = false;
      return;
    case 'database':
      // Apps crash while it is away.
      Object.assign(fleet.app, { dependency: rest !== 'away', endsAlone: true });
      return;
    case 'exits':
      fleet.app.newPodsExit = rest === 'begin';
      return;
    case 'neighbour': {
      const { readySince: _, ...pod } = fleet.pods[0] ?? assert.fail('there is no pod');
      const readiness =
        rest === 'away'
          ? { unreadySince: fleet.now }
          : { unreadySince: null, readySince: fleet.now };
      fleet.listNeighbours = () => [{ ...pod, owner: null, ...readiness }];
      return;
    }
    case 'status-lost':
      fleet.bootable = fleet.progress?.stable ?? null;
      fleet.progress = null;
      return;
    case 'pin':
      fleet.isPinning = true;
      return;
    case 'cold-start':
      fleet.pods = [];
      return;
    case 'poison':
      fleet.app.poison = rest;
      return;
    case 'needs':
      // `needs web-1 2`: the pod is not Ready unless its config has a 2.
      fleet.app.needs.set(args[0] ?? '', args[1] ?? '');
      return;
    case 'drain':
      fleet.change(fleet.pods.find((pod) => fleet.textOf(pod) === rest)?.uid ?? '', {
        terminating: true,
      });
      return;
    case 'lose': {
      // `lose good 2`: the node of a pod with that config dies.
      const lost = fleet.pods.find((pod) => fleet.textOf(pod) === rest && !pod.lostAt);
      fleet.pods = fleet.pods.map((pod) =>
        pod === lost ? asLost({ ...pod, node: 'n2' }, fleet.now) : pod,
      );
      return;
    }
    case 'evict':
      fleet.change(fleet.pods.find((pod) => fleet.textOf(pod) === rest)?.uid ?? '', {
        terminating: true,
        phase: 'ended',
        isEvicted: true,
      });
      // Kubernetes keeps an evicted pod until its garbage collector runs.
      for (const { uid, isEvicted } of fleet.pods) if (isEvicted) fleet.cluster.lingering.add(uid);
      return;
    case 'freeze':
      fleet.freeze = rest || null;
      return;
    case 'approve':
      fleet.say({ approve: { by: 'alice', reason: null, wave: Number(rest) } });
      return;
    case 'promote':
      fleet.say({ promote: { by: 'alice', reason: null, wave: Number(rest) || null } });
      return;
    case 'reconcile':
      fleet.reconcile();
      return;
    case 'leader':
      fleet.takeOver();
      return;
    case 'undo': {
      // `undo good 1`: kubectl reload undo, to the revision with that config.
      const revision = [...fleet.contents.values()].find(({ text }) => text === rest)?.name ?? '';
      const requestFields = { by: 'alice', reason: 'it is wrong', reload: 'undo' };
      fleet.requests = [{ ...requestFields, kind: 'goTo', revision, rollout: null, missing: null }];
      return;
    }
    case 'request':
      fleet.requests = [requestOf(args)];
      return;
    default:
      throw new Error(`unknown line: ${action}`);
  }
}

/** Lets time pass, and returns a line for each second in which the state changed. */
async function run(fleet: Fleet, seconds: number, api?: Fleet): Promise<readonly string[]> {
  const lines: string[] = [];
  let last = '';
  const began = fleet.now;
  fleet.check = () => {
    const describeApi = api?.progress === fleet.progress ? describePods : describeState;
    const state = describeState(fleet) + (api ? ` | ${describeApi(api)}` : '');
    if (state !== last) lines.push(`  ${(fleet.now - began) / 1000}s ${state}`);
    last = state;
  };
  await fleet.runs(seconds);
  return lines;
}

function describeState(fleet: Fleet): string {
  const { progress } = fleet;
  const outcome =
    progress?.candidate === null && progress.outcome !== null ? `, ${progress.outcome}` : '';
  return `${progress?.phase} (${codeOf(progress?.reasons ?? [])}${outcome}): ${describePods(fleet)}`;
}

/** The status message, with each revision's name replaced by its config text. */
function describeMessage({ contents, message }: Fleet): string {
  return [...contents.values()].reduce(
    (result, { name, text }) => result.replaceAll(name, `"${text}"`),
    message,
  );
}

/** Such as `3 × v1 + good 1`: the count, template and config. Unready pods are in brackets. */
function describePods(fleet: Fleet): string {
  const names = fleet.pods.flatMap((pod) => {
    const name = `${pod.templateHash} + ${fleet.textOf(pod)}`;
    return pod.terminating ? [] : pod.readySince === undefined ? `[${name}]` : name;
  });
  const counted = [...Map.groupBy(names.toSorted(), (name) => name)].map(
    ([name, { length }]) => `${length} × ${name}`,
  );
  return counted.join(', ') || 'no pod';
}
