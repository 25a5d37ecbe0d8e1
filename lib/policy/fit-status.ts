import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { cut } from '../text/cut.ts';

/** 16 KiB, with room for the numbers that grow. */
const MAX_BYTES = 16_000;
/** In the revisions. Each source more may take so much beyond these bytes. */
const FEW_SOURCES = 32;
const SOURCE_BYTES = 400;
/** Of a source's name in observedSources, where not all of it has room. */
const NAME_BYTES = 48;
/** Fields of status that hold words of people, apps and ours, wherever they stand. */
const TEXTS = new Set(['message', 'failed', 'message', 'approvedBy', 'by', 'reason', 'refused', 'text']);
/** Of every text, tried one after another. The shortest holds every code whole: some fields with texts have codes elsewhere. */
const TEXT_BYTES = [1024, 768, 512, 384, 256, 192, 128, 96, 64, 48, 32];

/**
 * A status that is not too large for etcd and for a list of a thousand policies, whatever fails and whatever is said. In this order, and only as far as
 * it has to be: `gates` and `offenders` lose their ends (`message` names three of who failed); names in `observedSources` theirs (they stand in the
 * order of spec.sources); the longest texts theirs, all to one length; then go `observedSources`, `users`, `otherWorkloads`, the oldest of `edits`, the oldest in quarantine, the oldest of `templates`, and the last of `releases`. All else
 * stays as it is: phase, conditions, revisions and what they are made of, waves and actions.
 */
export function fit(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return [
    shortenLists,
    shortenNames,
    shortenTexts,
    forgetSources,
    forgetUsers,
    forgetOtherWorkloads,
    forgetEdits,
    forgetQuarantined,
    forgetTemplates,
    forgetReleases,
  ].reduce((fitting, shorten) => (isTooLarge(fitting) ? shorten(fitting) : fitting), status);
}

/** As the API server writes it, which escapes what HTML could take for its own. */
export function bytesOf(value: unknown): number {
  return Buffer.byteLength(JSON.stringify(value).replaceAll(/[<>&\u2028\u2029]/g, '\\u0000'));
}

function isTooLarge(status: ReloadPolicyStatus): boolean {
  const sources = (status.revisions ?? []).reduce((sum, revision) => sum + revision.sources.length, 0);
  return bytesOf(status) > MAX_BYTES + Math.max(0, sources - FEW_SOURCES) * SOURCE_BYTES;
}

/** The longer one loses its last. */
function shortenLists(status: ReloadPolicyStatus): ReloadPolicyStatus {
  const { gates = [], offenders = [] } = status;
  if (gates.length + offenders.length === 0) return status;
  const shorter =
    gates.length > offenders.length ? { ...status, gates: gates.slice(0, -1) } : { ...status, offenders: offenders.slice(0, -1) };
  return isTooLarge(shorter) ? shortenLists(shorter) : shorter;
}

function shortenNames(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return { ...status, observedSources: (status.observedSources ?? []).map((it) => ({ ...it, name: beginning(it.name, NAME_BYTES) })) };
}

function shortenTexts(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return TEXT_BYTES.reduce((fitting, bytes) => (isTooLarge(fitting) ? withTexts(fitting, bytes) : fitting), status);
}

function withTexts(status: ReloadPolicyStatus, bytes: number): ReloadPolicyStatus {
  const short = (key: string, value: unknown) => {
    if (key === 'names' && Array.isArray(value)) return value.map((name) => beginning(String(name), bytes));
    return TEXTS.has(key) && typeof value === 'string' ? beginning(value, bytes) : value;
  };
  return JSON.parse(JSON.stringify(status), short) as ReloadPolicyStatus;
}

function forgetSources(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return { ...status, observedSources: [] };
}

function forgetUsers(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return { ...status, users: [] };
}

/** New pods of these workloads take no part then. */
function forgetOtherWorkloads(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return { ...status, otherWorkloads: [] };
}

function forgetEdits(status: ReloadPolicyStatus): ReloadPolicyStatus {
  const { edits = [] } = status;
  if (edits.length === 0) return status;
  const fewer = { ...status, edits: edits.slice(1) };
  return isTooLarge(fewer) ? forgetEdits(fewer) : fewer;
}

function forgetQuarantined(status: ReloadPolicyStatus): ReloadPolicyStatus {
  const { quarantined = [] } = status;
  const fewer = { ...status, quarantined: quarantined.slice(1) };
  return quarantined.length > 0 && isTooLarge(fewer) ? forgetQuarantined(fewer) : fewer;
}

function forgetTemplates(status: ReloadPolicyStatus): ReloadPolicyStatus {
  const { templates = [] } = status;
  const fewer = { ...status, templates: templates.slice(0, -1) };
  return templates.length > 0 && isTooLarge(fewer) ? forgetTemplates(fewer) : fewer;
}

/** Their pods do not wait any more. */
function forgetReleases(status: ReloadPolicyStatus): ReloadPolicyStatus {
  const { releases = [] } = status;
  const fewer = { ...status, releases: releases.slice(0, -1) };
  return releases.length > 0 && isTooLarge(fewer) ? forgetReleases(fewer) : fewer;
}

/** Cuts a text to the bytes that it may take in the status. */
function beginning(text: string, maxBytes: number): string {
  return cut(text, maxBytes, (part) => bytesOf(part) - QUOTES);
}

/** Of JSON, around a text. */
const QUOTES = 2;
