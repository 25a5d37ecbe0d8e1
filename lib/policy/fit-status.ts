/** Keeps the status of a ReloadPolicy below about 16 KiB, so that etcd and a list of a thousand policies stay small. */

import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { cut } from '../text/cut.ts';

/** The limit is a little below 16 KiB, because counters in the status can grow. */
const MAX_BYTES = 16_000;
/** `status.revisions` is never shortened. So each source in it beyond FEW_SOURCES raises the limit by SOURCE_BYTES. */
const FEW_SOURCES = 32;
const SOURCE_BYTES = 400;
/** Names in `observedSources` are cut to this size. They stay recognizable: they are in the order of `spec.sources`. */
const NAME_BYTES = 48;
/** Fields with these names hold free text, at any depth of the status. */
const TEXT_FIELDS = new Set(['message', 'failed', 'approvedBy', 'by', 'reason', 'refused', 'text']);
/**
 * Texts are cut to these sizes, one after another, until the status fits.
 * The smallest size still fits every reason code: a field named `reason` may hold a code, which must stay whole.
 */
const TEXT_BYTES = [1024, 768, 512, 384, 256, 192, 128, 96, 64, 48, 32];

/**
 * Shortens a status until it fits. The steps run in order, the least important data first, and stop as soon as the status fits.
 * No step removes the phase, conditions, revisions, waves or actions.
 */
export function fitStatus(status: ReloadPolicyStatus): ReloadPolicyStatus {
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
  ].reduce((current, shorten) => (isTooLarge(current) ? shorten(current) : current), status);
}

/** The size of a value as the API server writes it. Go's JSON escapes <, >, &, U+2028 and U+2029 to six bytes each. */
export function jsonBytes(value: unknown): number {
  return Buffer.byteLength(JSON.stringify(value).replaceAll(/[<>&\u2028\u2029]/g, '\\u0000'));
}

function isTooLarge(status: ReloadPolicyStatus): boolean {
  const sources = (status.revisions ?? []).reduce((sum, revision) => sum + revision.sources.length, 0);
  return jsonBytes(status) > MAX_BYTES + Math.max(0, sources - FEW_SOURCES) * SOURCE_BYTES;
}

/** Drops the last entry of `gates` or `offenders`, whichever is longer. `message` still names three of the pods that failed. */
function shortenLists(status: ReloadPolicyStatus): ReloadPolicyStatus {
  const { gates = [], offenders = [] } = status;
  if (gates.length + offenders.length === 0) return status;
  const shorter =
    gates.length > offenders.length ? { ...status, gates: gates.slice(0, -1) } : { ...status, offenders: offenders.slice(0, -1) };
  return isTooLarge(shorter) ? shortenLists(shorter) : shorter;
}

function shortenNames(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return { ...status, observedSources: (status.observedSources ?? []).map((it) => ({ ...it, name: cutToBytes(it.name, NAME_BYTES) })) };
}

function shortenTexts(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return TEXT_BYTES.reduce((current, bytes) => (isTooLarge(current) ? cutTexts(current, bytes) : current), status);
}

function cutTexts(status: ReloadPolicyStatus, bytes: number): ReloadPolicyStatus {
  const cutField = (key: string, value: unknown) => {
    if (key === 'names' && Array.isArray(value)) return value.map((name) => cutToBytes(String(name), bytes));
    return TEXT_FIELDS.has(key) && typeof value === 'string' ? cutToBytes(value, bytes) : value;
  };
  return JSON.parse(JSON.stringify(status), cutField) as ReloadPolicyStatus;
}

function forgetSources(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return { ...status, observedSources: [] };
}

function forgetUsers(status: ReloadPolicyStatus): ReloadPolicyStatus {
  return { ...status, users: [] };
}

/** Without this list, the webhook no longer pins new pods of these workloads. */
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

/** Pods of a dropped release no longer wait for its first pod. */
function forgetReleases(status: ReloadPolicyStatus): ReloadPolicyStatus {
  const { releases = [] } = status;
  const fewer = { ...status, releases: releases.slice(0, -1) };
  return releases.length > 0 && isTooLarge(fewer) ? forgetReleases(fewer) : fewer;
}

/** Cuts a text to the bytes that it may take in the status. */
function cutToBytes(text: string, maxBytes: number): string {
  return cut(text, maxBytes, (part) => jsonBytes(part) - QUOTE_BYTES);
}

/** JSON puts two quotes around a string. */
const QUOTE_BYTES = 2;
