/** A policy inherits from its ReloadClass. All code after this file sees the effective spec, and knows nothing of classes. */

import { Gates } from '../../crds/gates/gates.ts';
import { MERGED_FIELDS, ReloadClassSpec, type ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { CLASSES, pathIn } from '../kube/paths.ts';
import type { KubeObject } from '../kube/watch-events.ts';

/** The spec of a class, or the reason why this version cannot read it. */
export type ClassEntry = ReloadClassSpec | string;
export type ClassLookup = (name: string) => ClassEntry | undefined;

/** The options for a watch of all classes. */
export const CLASS_WATCH = { name: CLASSES.plural, in: [null], at: () => ({ path: pathIn(CLASSES, null) }), strip: readClass };

export function readClass(raw: KubeObject): ClassEntry {
  const { data, error } = ReloadClassSpec.safeParse((raw as { readonly spec?: unknown }).spec);
  return data ?? error.issues.map(({ path, message }) => `spec.${path.join('.')}: ${message}`).join('; ');
}

type Fields = Readonly<Record<string, unknown>>;

/** A policy's spec before it inherits. `spec` has all defaults. `overrides` has only the fields of a class that the policy's author wrote. */
export type OwnSpec = { readonly spec: ReloadPolicySpec; readonly overrides: Fields };

/** `written` is the spec as it is stored, or as it is in a file. */
export function splitOwnSpec(spec: ReloadPolicySpec, written: unknown): OwnSpec {
  const pickWritten = (parsed: Fields, raw: unknown) => Object.entries(parsed).filter(([field]) => field in ((raw ?? {}) as Fields));
  const overrides = Object.fromEntries(pickWritten(spec, written).filter(([field]) => field in ReloadClassSpec.shape));
  for (const field of MERGED_FIELDS) overrides[field] = Object.fromEntries(pickWritten(spec[field], (written as Fields)[field]));
  return { spec, overrides };
}

/** `classFault` tells the user why the class cannot be used. `spec` is then the policy's own, and no rollout may go forward on it. */
export type Inherited = { readonly spec: ReloadPolicySpec; readonly classFault: string | undefined };

export function inherit({ spec, overrides }: OwnSpec, classOf: ClassLookup): Inherited {
  const { className } = spec;
  if (className === undefined) return { spec, classFault: undefined };
  const found = classOf(className);
  if (found === undefined) return { spec, classFault: `there is no ReloadClass ${className}: create it, or name another class` };
  if (typeof found === 'string') return { spec, classFault: `ReloadClass ${className} is not valid: ${found}` };
  const effective = overlay({ ...spec, ...found } as ReloadPolicySpec, overrides);
  // Each object is valid alone. Only the names of gates can clash between them.
  const clash = Object.keys(overrides['gates'] ?? {}).length > 0 ? Gates.safeParse(effective.gates).error?.issues[0] : undefined;
  if (clash === undefined) return { spec: effective, classFault: undefined };
  return { spec, classFault: `the gates of this policy and of ReloadClass ${className} do not fit together: ${clash.message}` };
}

/** Lays `fields` over a complete spec. */
export function overlay(spec: ReloadPolicySpec, fields: Fields): ReloadPolicySpec {
  const merged = MERGED_FIELDS.map((field) => [field, { ...spec[field], ...(fields[field] as Fields | undefined) }]);
  return { ...spec, ...fields, ...Object.fromEntries(merged) } as ReloadPolicySpec;
}
