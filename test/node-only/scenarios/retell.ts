/** Runs a .txt scenario against the planner. README.md explains the verbs and the output. */

import { sayReasons } from '../../../lib/model/reasons.ts';
import type { Plan, TargetPod } from '../../../lib/model/situation.ts';
import type { Obstacle } from '../../../lib/protocol/protocol.ts';
import {
  aFleet,
  apply,
  askedPods,
  change,
  join,
  recordMeasurement,
  refuse,
  reportServing,
  setReadinessProbes,
} from '../fleet/index.ts';
import { createBlast } from './blast.ts';
import { gateOf, measurementOf, policyOf, requestOf } from './settings.ts';
import { gateLines, measureLine, quarantineLines, waveLines } from './shown.ts';

/** Plays the lines that start with '> ' and puts the planner's answers, indented, after each. */
export function retell(script: string): string {
  let fleet = aFleet(0);
  let podsBeforeTakeover = new Map<string, TargetPod>();
  const blast = createBlast();
  let lastPlan: Pick<Plan, 'measure' | 'gates'> = { measure: null, gates: [] };
  const lines = script.split('\n').filter((line) => !line.startsWith('  '));
  return lines
    .flatMap((line) => [line, ...(line.startsWith('> ') ? perform(line.slice(2)) : [])])
    .join('\n');

  function perform(line: string): string[] {
    const answers = performOne(line);
    blast.note(fleet);
    return answers;
  }

  function performOne(line: string): string[] {
    const [action = '', ...args] = line.split(' ');
    const name = args[0] ?? '';
    const rest = args.slice(1).join(' ');
    switch (action) {
      case 'fleet':
        fleet = aFleet(Number(name), fleet.policy);
        return [];
      case 'label':
        fleet.isGenerated = true;
        return [];
      case 'policy':
        fleet.policy = policyOf(args, fleet.policy);
        return [];
      case 'config':
        fleet.source = { kind: 'present', revision: name };
        fleet.noteEdit();
        return [];
      case 'urgent':
        fleet.source = { kind: 'present', revision: name, urgentMarks: [name] };
        fleet.noteEdit();
        return [];
      case 'renewal':
        fleet.source = { kind: 'present', revision: name, isRenewal: true };
        fleet.noteEdit();
        return [];
      case 'gate':
        fleet.policy = { ...fleet.policy, gates: [...fleet.policy.gates, gateOf(args)] };
        return [];
      case 'starts':
        fleet.hasRestartOn = true;
        fleet.starts.set(name, rest);
        return [];
      case 'source':
        fleet.source =
          name === 'unknown'
            ? { kind: name, message: rest }
            : {
                kind: 'held',
                reason: name === 'preflight' ? 'PreflightFailed' : 'SourceMissing',
                message: rest,
              };
        return [];
      case 'tick':
        fleet.now += Number(name) * 1000;
        return [];
      case 'join':
        join(fleet, name);
        return [];
      case 'boot':
        join(fleet, name, {
          phase: 'booting',
          ready: false,
          unreadySince: fleet.now,
          startedAt: [],
          running: { revision: null, at: fleet.now, proof: 'Booted' },
        });
        return [];
      case 'started':
        change(fleet, name, { phase: 'running', startedAt: [fleet.now] });
        return [];
      case 'adopted': {
        // The state after `kubectl reload on`, if a pod has read this revision directly.
        const reasons = [{ reason: 'AdoptedRelease', revision: name }] as const;
        fleet.source = { kind: 'present', revision: name };
        fleet.progress = fleet.progress && { ...fleet.progress, stable: name, reasons };
        return [];
      }
      case 'unmanaged':
        join(fleet, name, { managed: false });
        return [];
      case 'leave':
        fleet.scriptedPods.delete(name);
        return [];
      case 'files':
        change(fleet, name, { running: { revision: rest, at: fleet.now, proof: 'Booted' } });
        return [];
      case 'ack':
        for (const pod of askedPodsNamed(args)) apply(fleet, pod);
        return [];
      case 'deliver':
        for (const pod of askedPodsNamed(args)) apply(fleet, pod, 'Delivered');
        return [];
      case 'serving':
        for (const it of args) reportServing(fleet, it);
        return [];
      case 'refuse':
      case 'misfire':
        for (const pod of askedPods(fleet))
          refuse(fleet, pod, args.join(' '), action === 'misfire' ? { isUnfired: true } : {});
        return [];
      case 'killed':
        for (const pod of askedPods(fleet)) refuse(fleet, pod, args.join(' '), { isAppDown: true });
        return [];
      case 'nologin':
        for (const pod of askedPods(fleet))
          refuse(fleet, pod, args.join(' '), { isLoginFailure: true });
        return [];
      case 'obstacle':
        for (const pod of askedPods(fleet))
          refuse(fleet, pod, rest, { isUnfired: true, obstacle: name as Obstacle });
        return [];
      case 'unprobed':
        change(fleet, name, { isUnprobed: true });
        return [];
      case 'startup':
        change(fleet, name, { startupMs: 1000 * Number(rest) });
        return [];
      case 'unready':
        for (const it of args)
          change(fleet, it, { ready: false, unreadySince: fleet.now, readySince: undefined });
        return [];
      case 'ready':
        for (const it of args) becomeReady(it);
        return [];
      case 'gated':
        for (const it of fleet.scriptedPods.keys()) change(fleet, it, { hasReadinessGate: true });
        return [];
      case 'part':
        change(fleet, name, {
          ready: false,
          unreadySince: fleet.now,
          readySince: undefined,
          unreadyPart: rest,
        });
        return [];
      case 'exit':
        change(fleet, name, {
          ready: false,
          unreadySince: fleet.scriptedPods.get(name)?.unreadySince ?? fleet.now,
          endedAt: [fleet.now],
        });
        return [];
      case 'restart':
        restartApp(name);
        return [];
      case 'away':
        change(fleet, name, { link: { kind: 'away', since: fleet.now } });
        return [];
      case 'back':
        change(fleet, name, { link: { kind: 'connected' } });
        return [];
      case 'leader':
        podsBeforeTakeover = new Map(fleet.scriptedPods);
        fleet.takeOver();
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
        fleet.say({ [name]: null });
        return [];
      case 'request':
        fleet.requests = [...fleet.requests, requestOf(args)];
        return [];
      case 'freeze':
        fleet.freeze = args.length === 0 ? null : `the namespace shop is frozen: ${args.join(' ')}`;
        return [];
      case 'webhook':
        fleet.isWebhookAway = name === 'away';
        return [];
      case 'window':
        if (name === 'mistake') fleet.window = { open: false, changesAt: null, mistake: rest };
        else if (name === 'open')
          fleet.window = { open: true, changesAt: rest ? fleet.now + Number(rest) * 1000 : null };
        else fleet.window = { open: false, changesAt: fleet.now + Number(rest) * 1000 };
        return [];
      case 'probes':
        for (const it of fleet.scriptedPods.keys())
          change(fleet, it, { probes: { delayMs: 0, failureMs: 1000 * Number(name) } });
        return [];
      case 'readiness':
        setReadinessProbes(fleet, Number(name));
        return [];
      case 'zone':
        for (const it of args.slice(1)) change(fleet, it, { topology: { zone: name } });
        return [];
      case 'bootable':
        fleet.bootable = name;
        return [];
      case 'long-ago':
        // The earlier revisions were stable too long ago for a quick way back.
        fleet.progress = fleet.progress && { ...fleet.progress, earlier: [] };
        return [];
      case 'forget':
        fleet.progress = null;
        return [];
      case 'measure':
        // Such as `measure errors values 0.1 0.2`, `measure health answers pod-1 pod-2=500`,
        // `measure job failed no such host`.
        recordMeasurement(fleet, name, measurementOf(args[1] ?? '', args.slice(2), fleet.now));
        return [];
      case 'measuring':
        return [measureLine(lastPlan)];
      case 'gates':
        return [...gateLines(lastPlan)];
      case 'waves':
        return fleet.progress === null ? [] : [...waveLines(fleet.progress)];
      case 'quarantine':
        return fleet.progress === null ? [] : [...quarantineLines(fleet.progress)];
      case 'blast':
        return [blast.tell(name)];
      case 'reconcile':
        return reconcile();
      default:
        throw new Error(`unknown line: ${line}`);
    }
  }

  function becomeReady(name: string): void {
    change(fleet, name, { ready: true, unreadySince: null, readySince: fleet.now });
    const { unreadyPart: _, ...pod } = fleet.scriptedPods.get(name) as TargetPod;
    fleet.scriptedPods.set(name, pod);
  }

  function restartApp(name: string): void {
    const { startedAt = [] } = fleet.scriptedPods.get(name) ?? {};
    change(fleet, name, { startedAt: [...startedAt, fleet.now], endedAt: [] });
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
    fleet.say({ [action]: request });
  }

  function askedPodsNamed(names: string[]): TargetPod[] {
    return askedPods(fleet).filter((pod) => names.length === 0 || names.includes(pod.name));
  }

  /** The sidecar says hello to the new leader; an assignment under way is not part of it. */
  function report(name: string): void {
    const known = podsBeforeTakeover.get(name);
    if (known)
      change(fleet, name, {
        link: { kind: 'connected' },
        running: known.running,
        refused: known.refused,
      });
  }

  /** Plays 25 minutes in which every pod applies what it is asked for. */
  function settle(): void {
    for (let i = 0; i < 50; i++) {
      fleet.reconcile();
      for (const pod of askedPods(fleet)) apply(fleet, pod);
      fleet.now += 30_000;
    }
  }

  function reconcile(): string[] {
    const before = fleet.progress;
    const { progress, news, wakeAt, answer, measure, gates, restarts } = fleet.reconcile();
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
        : `  look again in ${(wakeAt - fleet.now) / 1000}s`,
    ];
  }
}
