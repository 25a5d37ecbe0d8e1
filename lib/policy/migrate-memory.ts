/**
 * Reads a stored `status.memory`. 0.1 and 0.2 kept several lists in place of the table of sources.
 * They also stored texts without their clauses. No other file reads those fields, or those words.
 */

import { z } from 'zod';
import { type CheckedMemory, checkFields, readMemory } from '../../crds/memory.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type ReloadPolicyStatus, stableIn } from '../../crds/reload-policy-status.ts';
import {
  type Clause,
  type ClauseText,
  type Message,
  splitClauses,
  writeClauses,
} from '../model/clauses.ts';
import { judgeLive } from '../model/live-verdict.ts';
import { isByPerson, traitsOf } from '../model/reasons.ts';
import { joinRecords, type PartialRecord, type SourceRecord } from '../model/source-table.ts';
import { findSource } from '../sources/content.ts';
import { isMap } from '../text/json.ts';

const texts = z.array(z.string());
const ofSources = z.array(z.looseObject({ source: z.string() }));

/** The lists that became the table. `readMemory` checks their entries there. */
const OldLists = z.object({
  names: z.record(z.string(), texts).default({}),
  renewed: texts.default([]),
  restless: texts.default([]),
  stableKeys: texts.default([]),
  uneditedSecrets: texts.default([]),
  revoked: z.array(z.looseObject({ name: z.string() })).default([]),
  refusedConfigMaps: ofSources.default([]),
  startupSources: ofSources.default([]),
});

/** `stateFault` says why the memory cannot be read. The policy then has only its valid fields. */
export function withCurrentMemory(policy: ReloadPolicy): {
  policy: ReloadPolicy;
  stateFault?: string;
} {
  const { status } = policy;
  if (status?.memory === undefined) return { policy };
  const { memory, fault } = isOld(status) ? migrate(status) : readMemory(status.memory);
  const checked = isOld(status) ? withClauses({ ...status, memory }) : { ...status, memory };
  const current = memory === status.memory ? policy : { ...policy, status: checked };
  return { policy: current, ...(fault !== null && { stateFault: fault }) };
}

/** For the plugin, which shows even an invalid memory as it is. */
export function migrateIfOld(policy: ReloadPolicy): ReloadPolicy {
  return isOld(policy.status) ? withCurrentMemory(policy).policy : policy;
}

function isOld(status: ReloadPolicyStatus | undefined): boolean {
  return status?.memory?.sources === undefined;
}

function migrate(status: ReloadPolicyStatus): CheckedMemory {
  const { valid, fault } = checkFields(OldLists.shape, status.memory ?? {}, []);
  const isKept = ([name]: [string, unknown]) =>
    !(name in OldLists.shape) && name !== 'lacksStartupEdit';
  const { progress = {} } = valid;
  const migrated = readMemory({
    sources: buildTable(OldLists.parse(valid), status),
    ...Object.fromEntries(Object.entries(valid).filter(isKept)),
    progress: isMap(progress) ? migrateProgress(progress, status) : progress,
  });
  return { memory: migrated.memory, fault: fault ?? migrated.fault };
}

function buildTable(
  old: z.output<typeof OldLists>,
  status: ReloadPolicyStatus,
): readonly SourceRecord[] {
  const stable = stableIn(status)?.sources;
  const versions = [
    ...old.revoked.map((it) => ({ ...it, verdict: 'revoked' })),
    ...old.uneditedSecrets.map((name) => ({
      name,
      digest: findSource(stable, { kind: 'Secret', name })?.digest ?? null,
      verdict: 'stable',
    })),
  ];
  const keysBySource = Map.groupBy(old.stableKeys, (it) => it.split('/', 2).join('/'));
  return joinRecords([
    ...Object.entries(old.names).map(([source, objects]) => [source, { objects }]),
    ...old.renewed.map((source) => [source, { isRenewed: true }]),
    ...old.restless.map((source) => [source.replace(' ', '/'), { isRestless: true }]),
    ...[...keysBySource].map(([source, keys]) => [
      source,
      { stableKeys: keys.map((it) => it.slice(source.length + 1)) },
    ]),
    ...[...Map.groupBy(versions, ({ name }) => name)].map(([name, own]) => [
      `Secret/${name}`,
      { versions: own.map(toVersion) },
    ]),
    ...old.refusedConfigMaps.map(({ source, ...refused }) => [`ConfigMap/${source}`, { refused }]),
    ...old.startupSources.map(({ source, ...live }) => [source, { live }]),
  ] as unknown as PartialRecord[]);
}

function toVersion(named: { readonly name: string }): object {
  const { name: _, ...version } = named;
  return { ...version, since: 0 };
}

/** 0.1 stored no verdict on the sources, so it follows from the reasons and the quarantine. */
function migrateProgress(stored: Record<string, unknown>, status: ReloadPolicyStatus): object {
  const { live, isBypassFree = false, seenEdit, ...progress } = stored;
  const verdict = live ?? judgeLive(status);
  const hasEdit = verdict !== 'free' || seenEdit != null;
  return hasEdit
    ? { edit: { verdict, isBypassFree, seen: seenEdit ?? null }, ...progress }
    : progress;
}

function withClauses(status: ReloadPolicyStatus): ReloadPolicyStatus {
  const add = <It extends object>(it: It, code: string, text: unknown): It => {
    const isFailure = traitsOf({ reason: code })?.kind === 'failure' && !isByPerson(code);
    const needsClauses =
      isFailure || [...OLD_QUOTES_APP, 'Succeeded', 'GateUnknown'].includes(code);
    const { clauses } = readOldMessage(code, needsClauses && typeof text === 'string' ? text : '');
    return clauses ? { clauses, ...it } : it;
  };
  const addToReason = <It extends { reason: string; text?: unknown }>(it: It) =>
    add(it, it.reason, it.text);
  const { reasons, quarantined, waves, memory } = status;
  const { failed, reasons: own } = memory?.progress ?? {};
  const progress = {
    ...memory?.progress,
    ...(failed && { failed: add(failed, failed.reason, failed.message) }),
    ...(own && { reasons: own.map(addToReason) }),
  };
  return {
    ...status,
    ...(reasons && { reasons: reasons.map(addToReason) }),
    ...(quarantined && { quarantined: quarantined.map((it) => add(it, it.reason, it.message)) }),
    ...(waves && { waves: waves.map((it) => add(it, 'Succeeded', it.gates)) }),
    memory: { ...memory, progress },
  };
}

/** The words of 0.1 and 0.2, which never change. The first pattern that matches decides. */
const OLD_KINDS: readonly (readonly [Clause['kind'], RegExp])[] = [
  ['Unjudged', /^(in wave \d+, )?gate \S+: not judged/],
  ['Rejection', /^gate \S+: .*See kubectl logs/],
  ['Gate', /^(in wave \d+, )?gate \S+: /],
  ['Back', /^(back on \w+|the files are those of \w+ again)$/],
  ['Log', /^kubectl logs .* may say why$/],
  ['Exit', /exit code \d|exited with code \d/],
  ['Person', /^\S+ skipped /],
];
const OLD_QUOTES_APP = ['PodRefused', 'PodsNotBack', 'PreflightFailed'];
const OLD_CLAUSE_AFTER_QUOTE =
  /; (?=back on |the files are those |going back to |told the app |then the app |container \S+ exited |kubectl |and \d+ more$|\S+ (?:refused \w+:|still serves|did not answer|keeps the) |its output is not|(?:ConfigMap|Secret) \S+[,: ])/;

/** Also for a sidecar of those versions, and for a Reload that has no explanation. */
export function readOldMessage(code: string, message: string): Message {
  const quotesApp = OLD_QUOTES_APP.includes(code);
  const all: ClauseText[] = [];
  for (const text of quotesApp ? message.split(OLD_CLAUSE_AFTER_QUOTE) : splitClauses(message)) {
    const kind = OLD_KINDS.find(([, pattern]) => pattern.test(text))?.[0] ?? 'Plain';
    const gate = /^(?:in wave \d+, )?gate (\S{1,63}): /.exec(text)?.[1];
    const last = all.at(-1);
    // A gate's figures have semicolons.
    const continues = kind === 'Plain' && last !== undefined && !quotesApp;
    if (continues) all[all.length - 1] = { ...last, text: `${last.text}; ${text}` };
    else all.push({ kind, gate, text });
  }
  return writeClauses(all);
}
