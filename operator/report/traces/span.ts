import type { Millis } from '../../plan/situation.ts';
import { hash } from 'node:crypto';

/** A finished span of a rollout's trace. No span stays open between two reconciles. */
export type Span = {
  readonly traceId: string;
  readonly spanId: string;
  /** Null for the rollout's own span. */
  readonly parentId: string | null;
  readonly name: string;
  readonly start: Millis;
  readonly end: Millis;
  readonly fields: Readonly<Record<string, string | number | undefined>>;
  /** The error message, or null on success. */
  readonly error: string | null;
};

/** OpenTelemetry's standard attribute. */
export const NAMESPACE = 'k8s.namespace.name';

/** A policy, or a pod. */
export type Named = { readonly uid: string; readonly namespace: string; readonly name: string };

/** A rollout, by the policy's uid and the rollout's number. */
export type Rollout = { readonly uid: string; readonly rollout: number };

/** Parts of a rollout that have spans below them. `way back` is the rollback. */
export type Part = 'rollout' | 'way back' | `wave ${number}`;

/**
 * The ids of a span. `part` names the span within its rollout, and `parent` names its parent.
 * The ids are hashes of these names, so that the next leader continues the same trace.
 */
export function idsOf({ uid, rollout }: Rollout, part: string, parent: Part | null): Pick<Span, 'traceId' | 'spanId' | 'parentId'> {
  const idOf = (what: string) => hash('sha256', `${uid}/${rollout}/${what}`, 'hex');
  return { traceId: idOf('trace').slice(0, 32), spanId: idOf(part).slice(0, 16), parentId: parent && idOf(parent).slice(0, 16) };
}
