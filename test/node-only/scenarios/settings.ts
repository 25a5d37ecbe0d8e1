/** Parses the arguments of scenario lines into the planner's types. */

import type {
  Gate,
  Measurement,
  Policy,
  RevisionRequest,
  Share,
} from '../../../lib/model/situation.ts';

/** Such as `waves=1,50%,100% bake=30s retries=1 maxUnavailable=2 paused=true`. */
export function policyOf(settings: readonly string[], before: Policy): Policy {
  return settings.reduce((policy, setting) => {
    const [key = '', value = ''] = setting.split('=');
    return { ...policy, ...parseSetting(policy, key, value) };
  }, before);
}

function parseSetting(policy: Policy, key: string, value: string): Partial<Policy> {
  const { waves, trigger } = policy;
  const ms = Number.parseFloat(value) * 1000;
  switch (key) {
    case 'waves':
      return {
        waves: value.split(',').map((upTo) => ({
          upTo: shareOf(upTo),
          bakeMs: waves[0]?.bakeMs ?? 0,
          approval: false,
          spread: null,
        })),
      };
    case 'bake':
      return { waves: waves.map((wave) => ({ ...wave, bakeMs: ms })) };
    case 'bakes':
      return {
        waves: waves.map((wave, i) => ({
          ...wave,
          bakeMs: Number.parseFloat(value.split(',')[i] ?? '') * 1000,
        })),
      };
    case 'minBake':
      return { waves: waves.map((wave, i) => (i === 0 ? { ...wave, minBakeMs: ms } : wave)) };
    case 'approval':
      return {
        waves: waves.map((wave, i) => ({
          ...wave,
          approval: value.split(',').includes(String(i + 1)),
        })),
      };
    case 'renewalApproval':
      return { renewalsSkipApproval: value === 'Skip' };
    case 'spread':
      return { waves: waves.map((wave) => ({ ...wave, spread: value })) };
    case 'timeout':
      return { timeoutMs: ms };
    case 'deadline':
      return { deadlineMs: ms };
    case 'quiet':
      return { trigger: { ...trigger, quietMs: ms } };
    case 'maxWait':
      return { trigger: { ...trigger, maxWaitMs: ms } };
    case 'minInterval':
      return { trigger: { ...trigger, minIntervalMs: ms } };
    case 'handle':
      return { handleDigest: value };
    case 'command':
      return { isBlindToStart: true };
    case 'retries':
      return { retries: Number(value) };
    case 'restarts':
      return { restarts: Number(value) };
    case 'maxUnavailable':
      return { maxUnavailable: shareOf(value) };
    case 'maxFailures':
      return { maxFailures: shareOf(value) };
    case 'onFailure':
      return { onFailure: value as Policy['onFailure'] };
    case 'onNewRevision':
      return { onNewRevision: value as Policy['onNewRevision'] };
    case 'releases':
      return { releases: value as Policy['releases'] };
    case 'sources':
      return { hasSources: value !== 'none' };
    case 'paused':
      return { paused: value === 'true' };
    default:
      throw new Error(`unknown setting: ${key}`);
  }
}

/**
 * Such as `metrics errors max=0.01 failures=2 noData=Fail dryRun control`, `http health
 * failures=2`, or `job`.
 */
export function gateOf([kind = '', name = 'job', ...settings]: readonly string[]): Gate {
  const given = new Map(settings.map((it) => [it.split('=')[0] ?? '', it.split('=')[1]] as const));
  const number = (key: string) => (given.has(key) ? Number(given.get(key)) : null);
  const failures = number('failures') ?? 1;
  switch (kind) {
    case 'metrics':
      return {
        kind: 'values',
        name,
        failures,
        min: number('min'),
        max: number('max'),
        noData: (given.get('noData') ?? 'Pause') as 'Pause' | 'Fail' | 'Pass',
        dryRun: given.has('dryRun'),
        comparesControl: given.has('control'),
      };
    case 'errors':
      return { kind, name, dryRun: given.has('dryRun') };
    case 'http':
      return { kind: 'answers', name, failures };
    case 'job':
      return { kind, name };
    default:
      throw new Error(`unknown gate: ${kind}`);
  }
}

/**
 * Such as `values 0.1 0.2`, `answers pod-1 pod-2=500`, `job failed no such host`,
 * `unknown no answer`, `mistake no such Secret`.
 */
export function measurementOf(kind: string, words: readonly string[], at: number): Measurement {
  const split = words.indexOf('stable:');
  if (split >= 0) {
    const [stableKind = '', ...stableWords] = words.slice(split + 1);
    const onStable = measurementOf(stableKind, stableWords, at);
    return { ...measurementOf(kind, words.slice(0, split), at), onStable };
  }
  switch (kind) {
    case 'values':
      return { kind, at, values: words.map(Number) };
    case 'answers': {
      const answers = words.map((word) => word.split('='));
      const wrong = answers.flatMap(([pod = '', status]) =>
        status === undefined ? [] : [{ pod, message: `${pod} answered ${status}` }],
      );
      return { kind, at, asked: answers.map(([pod = '']) => pod), wrong };
    }
    case 'job':
      return {
        kind,
        at,
        state: words[0] as 'running' | 'succeeded' | 'failed',
        words: words.slice(1).join(' '),
      };
    case 'certain':
    case 'suspect':
    case 'rising':
    case 'alike':
      return {
        kind: 'compared',
        at,
        state: kind,
        signals: ['AccessLog'],
        message: words.join(' '),
      };
    case 'enough':
      return {
        kind: 'compared',
        at,
        state: 'alike',
        signals: ['AccessLog'],
        hasSeenEnough: true,
        message: 'like stable',
      };
    case 'unreachable':
      return {
        kind: 'compared',
        at,
        state: 'alike',
        hasSeenEnough: true,
        hasUnreachableCanary: true,
        message: 'like stable',
      };
    case 'cure':
      return { kind: 'compared', at, state: 'alike', failsOnlyOnStable: true, message: 'cured' };
    case 'worse':
      return {
        kind: 'compared',
        at,
        state: 'certain',
        isAgainstBefore: true,
        message: words.join(' '),
      };
    case 'unjudged':
      return { kind: 'compared', at, state: 'not judged', message: 'not judged' };
    case 'unknown':
    case 'mistake':
      return { kind: 'unknown', at, message: words.join(' '), mistake: kind === 'mistake' };
    default:
      throw new Error(`unknown measurement: ${kind}`);
  }
}

/**
 * Such as `retry web-1 rollout=1 by=alice the upstream is back`, or `goTo web-undo-x r1 by=bob r2
 * is slow`. The word `missing` means that the revision is no longer stored.
 */
export function requestOf([
  kind = '',
  reload = '',
  what = '',
  ...words
]: readonly string[]): RevisionRequest {
  const by = words.find((word) => word.startsWith('by='))?.slice(3) ?? 'alice';
  const reason = words.filter((word) => !word.startsWith('by=') && word !== 'missing').join(' ');
  const missing = words.includes('missing') ? `${what} is not kept` : null;
  if (kind === 'retry')
    return {
      reload,
      kind,
      revision: '',
      rollout: Number(what.slice('rollout='.length)),
      by,
      reason,
      missing,
    };
  if (kind === 'goTo') return { reload, kind, revision: what, rollout: null, by, reason, missing };
  throw new Error(`unknown request: ${kind}`);
}

function shareOf(text: string): Share {
  return text.endsWith('%') ? (text as Share) : Number(text);
}
