/** Runs a .txt scenario against the planner. README.md explains the verbs and the output. */

import { sayReasons } from '../../../lib/model/reasons.ts';
import type { Plan, RevisionDigests, Situation, TargetPod } from '../../../lib/model/situation.ts';
import type { Obstacle } from '../../../lib/protocol/protocol.ts';
import {
  aCluster,
  apply,
  askedPods,
  change,
  join,
  recordMeasurement,
  refuse,
  reportServing,
  setReadinessProbes,
} from '../fake-cluster/index.ts';
import { anOwner } from '../fake-cluster/scripted-pods.ts';
import { createBlast } from './blast.ts';
import { gateOf, measurementOf, policyOf, requestOf } from './settings.ts';
import { gateLines, measureLine, quarantineLines, waveLines } from './shown.ts';

/** Plays the lines that start with '> ' and puts the planner's answers, indented, after each. */
export function retell(script: string): string {
  let fake = aCluster(0);
  let podsBeforeTakeover = new Map<string, TargetPod>();
  const blast = createBlast();
  const digests = new Map<string, RevisionDigests>();
  let lastPlan: Pick<Plan, 'measure' | 'gates'> = { measure: null, gates: [] };
  const lines = script.split('\n').filter((line) => !line.startsWith('  '));
  return lines
    .flatMap((line) => [line, ...(line.startsWith('> ') ? perform(line.slice(2)) : [])])
    .join('\n');

  function perform(line: string): string[] {
    const answers = performOne(line);
    blast.note(fake);
    return answers;
  }

  function performOne(line: string): string[] {
    const [action = '', ...args] = line.split(' ');
    const name = args[0] ?? '';
    const rest = args.slice(1).join(' ');
    switch (action) {
      case 'pods':
        fake = aCluster(Number(name), fake.policy);
        return [];
      case 'label':
        fake.isGenerated = true;
        return [];
      case 'policy':
        fake.policy = policyOf(args, fake.policy);
        return [];
      case 'config':
        fake.source = { kind: 'present', revision: name };
        fake.noteEdit();
        return [];
      case 'urgent':
        fake.source = { kind: 'present', revision: name, urgentMarks: [name] };
        fake.noteEdit();
        return [];
      case 'renewal':
        fake.source = { kind: 'present', revision: name, isRenewal: true };
        fake.noteEdit();
        return [];
      case 'gate':
        fake.policy = { ...fake.policy, gates: [...fake.policy.gates, gateOf(args)] };
        return [];
      case 'starts':
        fake.hasRestartOn = true;
        fake.starts.set(name, rest);
        return [];
      case 'source':
        fake.source =
          name === 'unknown'
            ? { kind: name, message: rest }
            : {
                kind: 'blocked',
                reason: name === 'preflight' ? 'PreflightFailed' : 'SourceMissing',
                message: rest,
              };
        return [];
      case 'tick':
        fake.now += Number(name) * 1000;
        return [];
      case 'join':
        join(fake, name);
        return [];
      case 'boot':
        join(fake, name, {
          phase: 'booting',
          ready: false,
          unreadySince: fake.now,
          startedAt: [],
          running: { revision: null, at: fake.now, proof: 'Booted' },
        });
        return [];
      case 'started':
        change(fake, name, { phase: 'running', startedAt: [fake.now] });
        return [];
      case 'adopted': {
        // The state after `kubectl reload on`, if a pod has read this revision directly.
        const reasons = [{ reason: 'AdoptedRelease', revision: name }] as const;
        fake.source = { kind: 'present', revision: name };
        fake.progress = fake.progress && { ...fake.progress, stable: name, reasons };
        return [];
      }
      case 'unmanaged':
        join(fake, name, { managed: false });
        return [];
      case 'leave':
        fake.scriptedPods.delete(name);
        return [];
      case 'files':
        change(fake, name, { running: { revision: rest, at: fake.now, proof: 'Booted' } });
        return [];
      case 'ack':
        for (const pod of askedPodsNamed(args)) apply(fake, pod);
        return [];
      case 'deliver':
        for (const pod of askedPodsNamed(args)) apply(fake, pod, 'Delivered');
        return [];
      case 'serving':
        for (const it of args) reportServing(fake, it);
        return [];
      case 'refuse':
      case 'misfire':
        for (const pod of askedPods(fake))
          refuse(fake, pod, args.join(' '), action === 'misfire' ? { isUnfired: true } : {});
        return [];
      case 'killed':
        for (const pod of askedPods(fake)) refuse(fake, pod, args.join(' '), { isAppDown: true });
        return [];
      case 'nologin':
        for (const pod of askedPods(fake))
          refuse(fake, pod, args.join(' '), { isLoginFailure: true });
        return [];
      case 'obstacle':
        for (const pod of askedPods(fake))
          refuse(fake, pod, rest, { isUnfired: true, obstacle: name as Obstacle });
        return [];
      case 'unprobed':
        change(fake, name, { isUnprobed: true });
        return [];
      case 'startup':
        change(fake, name, { startupMs: 1000 * Number(rest) });
        return [];
      case 'unready':
        for (const it of args)
          change(fake, it, { ready: false, unreadySince: fake.now, readySince: undefined });
        return [];
      case 'ready':
        for (const it of args) becomeReady(it);
        return [];
      case 'gated':
        for (const it of fake.scriptedPods.keys()) change(fake, it, { hasReadinessGate: true });
        return [];
      case 'part':
        change(fake, name, {
          ready: false,
          unreadySince: fake.now,
          readySince: undefined,
          unreadyPart: rest,
        });
        return [];
      case 'exit':
        change(fake, name, {
          ready: false,
          unreadySince: fake.scriptedPods.get(name)?.unreadySince ?? fake.now,
          endedAt: [fake.now],
        });
        return [];
      case 'restart':
        restartApp(name);
        return [];
      case 'crash':
        for (let i = 0; i < Number(rest || 1); i++) crashAtStart(name);
        return [];
      case 'unread':
        for (const it of args) markUnread(it);
        return [];
      case 'stateless':
        change(fake, name, { isReplaceable: true });
        return [];
      case 'kept':
        for (const [revision = '', secrets = ''] of args.map((it) => it.split('=')))
          digests.set(revision, { configMaps: revision, secrets, mountedSecrets: '' });
        alsoObserve({ digests });
        return [];
      case 'spec': {
        const templates = [{ name: `web-${name}`, spec: name, since: 0, hasPods: true }];
        alsoObserve({ workloads: [{ ...anOwner(fake.scriptedPods.size), templates }] });
        return [];
      }
      case 'away':
        change(fake, name, { link: { kind: 'away', since: fake.now } });
        return [];
      case 'back':
        change(fake, name, { link: { kind: 'connected' } });
        return [];
      case 'leader':
        podsBeforeTakeover = new Map(fake.scriptedPods);
        fake.takeOver();
        return [];
      case 'report':
        for (const it of name ? args : [...podsBeforeTakeover.keys()]) report(it);
        return [];
      case 'settle':
        settle();
        return [];
      case 'say':
        say(name, args.slice(1));
        return [];
      case 'unsay':
        fake.say({ [name]: null });
        return [];
      case 'request':
        fake.requests = [...fake.requests, requestOf(args)];
        return [];
      case 'freeze':
        fake.freeze = args.length === 0 ? null : `the namespace shop is frozen: ${args.join(' ')}`;
        return [];
      case 'webhook':
        fake.isWebhookAway = name === 'away';
        return [];
      case 'window':
        if (name === 'mistake') fake.window = { open: false, changesAt: null, mistake: rest };
        else if (name === 'open')
          fake.window = { open: true, changesAt: rest ? fake.now + Number(rest) * 1000 : null };
        else fake.window = { open: false, changesAt: fake.now + Number(rest) * 1000 };
        return [];
      case 'probes':
        for (const it of fake.scriptedPods.keys())
          change(fake, it, { probes: { delayMs: 0, failureMs: 1000 * Number(name) } });
        return [];
      case 'readiness':
        setReadinessProbes(fake, Number(name));
        return [];
      case 'zone':
        for (const it of args.slice(1)) change(fake, it, { topology: { zone: name } });
        return [];
      case 'bootable':
        fake.bootable = name;
        return [];
      case 'long-ago':
        // The earlier revisions were stable too long ago for a quick way back.
        fake.progress = fake.progress && { ...fake.progress, earlier: [] };
        return [];
      case 'forget':
        fake.progress = null;
        return [];
      case 'measure':
        // Such as `measure errors values 0.1 0.2`, `measure health answers pod-1 pod-2=500`,
        // `measure job failed no such host`.
        recordMeasurement(fake, name, measurementOf(args[1] ?? '', args.slice(2), fake.now));
        return [];
      case 'measuring':
        return [measureLine(lastPlan)];
      case 'gates':
        return [...gateLines(lastPlan)];
      case 'waves':
        return fake.progress === null ? [] : [...waveLines(fake.progress)];
      case 'quarantine':
        return fake.progress === null ? [] : [...quarantineLines(fake.progress)];
      case 'blast':
        return [blast.tell(name)];
      case 'reconcile':
        return reconcile();
      default:
        throw new Error(`unknown line: ${line}`);
    }
  }

  function becomeReady(name: string): void {
    change(fake, name, { ready: true, unreadySince: null, readySince: fake.now });
    const { unreadyPart: _, ...pod } = fake.scriptedPods.get(name) as TargetPod;
    fake.scriptedPods.set(name, pod);
  }

  function restartApp(name: string): void {
    const { crash: _, ...pod } = fake.scriptedPods.get(name) as TargetPod;
    fake.scriptedPods.set(name, { ...pod, startedAt: [...pod.startedAt, fake.now], endedAt: [] });
  }

  /** After a back-off of 10 s, the app starts and exits. */
  function crashAtStart(name: string): void {
    fake.now += 10_000;
    const { startedAt, unreadySince } = fake.scriptedPods.get(name) as TargetPod;
    const starts = [...startedAt, fake.now];
    change(fake, name, {
      phase: 'running',
      ready: false,
      unreadySince: unreadySince ?? fake.now,
      startedAt: starts,
      endedAt: [fake.now],
      crash: { starts, message: 'container app ended with exit code 1' },
    });
  }

  function markUnread(name: string): void {
    const running = fake.scriptedPods.get(name)?.running;
    const files = [{ file: 'configmaps/web/app.conf', state: 'Unread' }] as const;
    if (running) change(fake, name, { running: { ...running, reads: { files, startOnly: [] } } });
  }

  function alsoObserve(facts: Partial<Situation>): void {
    const { observe } = fake.driver;
    fake.driver = { ...fake.driver, observe: (it) => ({ ...observe(it), ...facts }) };
  }

  /** Such as `say approve wave=2 by=alice too late at night`. */
  function say(action: string, words: string[]): void {
    const wave = words.find((word) => word.startsWith('wave='))?.slice(5);
    const by = words.find((word) => word.startsWith('by='))?.slice(3) ?? 'alice';
    const reason = words.filter((word) => !/^(wave|by)=/.test(word)).join(' ') || null;
    const request = {
      by,
      reason,
      ...(action === 'approve' || action === 'promote'
        ? { wave: wave === undefined ? null : Number(wave) }
        : {}),
    };
    fake.say({ [action]: request });
  }

  function askedPodsNamed(names: string[]): TargetPod[] {
    return askedPods(fake).filter((pod) => names.length === 0 || names.includes(pod.name));
  }

  /** The sidecar says hello to the new leader; an assignment under way is not part of it. */
  function report(name: string): void {
    const known = podsBeforeTakeover.get(name);
    if (known)
      change(fake, name, {
        link: { kind: 'connected' },
        running: known.running,
        refused: known.refused,
      });
  }

  /** Plays 25 minutes in which every pod applies what it is asked for. */
  function settle(): void {
    for (let i = 0; i < 50; i++) {
      fake.reconcile();
      for (const pod of askedPods(fake)) apply(fake, pod);
      fake.now += 30_000;
    }
  }

  function reconcile(): string[] {
    const before = fake.progress;
    const { progress, news, wakeAt, answer, measure, gates, restarts } = fake.reconcile();
    lastPlan = { measure, gates };
    const acknowledged = progress.actions.filter((it) => !before?.actions.includes(it));
    const { candidate, stable, wave, phase, reasons, outcome } = progress;
    const what =
      candidate === null
        ? `stable ${stable ?? 'none'}${outcome ? ` (${outcome})` : ''}`
        : `${candidate} in wave ${wave + 1}`;
    return [
      ...(answer === null
        ? []
        : [
            `  ${answer.reload}: ${answer.refused === null ? 'taken up' : `refused: ${answer.refused}`}`,
          ]),
      ...acknowledged.map(
        ({ verb, refused }) =>
          `  ${verb}: ${refused === null ? 'taken up' : `refused: ${refused}`}`,
      ),
      `  ${phase}, ${what}: ${sayReasons(reasons)}`,
      ...news.map(({ pod, revision, attempt }) => `  ${pod} <- ${revision} (${attempt})`),
      ...(restarts?.replace ?? []).map(({ pod }) => `  ${pod} is replaced`),
      wakeAt === null
        ? '  look again when something changes'
        : `  look again in ${(wakeAt - fake.now) / 1000}s`,
    ];
  }
}
