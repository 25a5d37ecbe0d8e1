import type { z } from 'zod';
import { checkExpressions } from '../../crds/re2.ts';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { tooLarge } from '../../lib/policy/read-policy.ts';

/** `policy` is null if the schema rejects the object. `problems` has one sentence for each error. */
type ParsedPolicy = { readonly policy: ReloadPolicy | null; readonly problems: readonly string[] };

/** Parses and validates a policy from a file. Returns null for any other kind. */
export function parsePolicy(object: unknown): ParsedPolicy | null {
  const { kind, metadata, spec } = (object ?? {}) as { kind?: unknown; metadata?: { name?: string }; spec?: unknown };
  if (kind !== 'ReloadPolicy') return null;
  const name = metadata?.name ?? '';
  // The schema requires metadata that only the API server sets, so placeholders stand in for it.
  const asAdmitted = { namespace: '', uid: name, resourceVersion: '0', ...metadata };
  const { data = null, error } = ReloadPolicy.superRefine(checkExpressions).safeParse({ ...(object as object), metadata: asAdmitted });
  const problems = error
    ? error.issues.map((issue) => describeIssue(issue, object))
    : [
        ...unknownFields(spec, data?.spec, 'spec').map((field) => `${field} is no field of a ReloadPolicy`),
        ...[tooLarge(spec) ?? []].flat(),
      ];
  return { policy: data, problems: problems.map((it) => `ReloadPolicy ${name || 'without a name'}: ${it}`) };
}

/** A missing field is usually a typo, so the message lists the fields that exist. */
function describeIssue({ path, message }: z.core.$ZodIssue, object: unknown): string {
  const parent = valueAt(object, path.slice(0, -1));
  const key = path.at(-1);
  if (typeof parent !== 'object' || parent === null || typeof key !== 'string' || key in parent) return `${formatPath(path)}: ${message}`;
  return `${formatPath(path.slice(0, -1))} has no ${key}: it has ${Object.keys(parent).join(', ') || 'nothing'}`;
}

function valueAt(object: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>((value, key) => (value as Readonly<Record<PropertyKey, unknown>> | null | undefined)?.[key], object);
}

/** Formats a path as `spec.waves[0].upTo`. */
function formatPath(path: readonly PropertyKey[]): string {
  return path.map((key, i) => (typeof key === 'number' ? `[${key}]` : `${i === 0 ? '' : '.'}${String(key)}`)).join('');
}

/** The paths of fields that parsing dropped, such as `spec.wavs`. The API server may drop them silently. */
export function unknownFields(written: unknown, parsed: unknown, path = ''): readonly string[] {
  if (Array.isArray(written)) return written.flatMap((it, i) => unknownFields(it, (parsed as readonly unknown[])[i], `${path}[${i}]`));
  if (typeof written !== 'object' || written === null) return [];
  return Object.entries(written).flatMap(([key, value]) => {
    const at = path === '' ? key : `${path}.${key}`;
    const known = (parsed ?? {}) as Readonly<Record<string, unknown>>;
    return key in known ? unknownFields(value, known[key], at) : [at];
  });
}
