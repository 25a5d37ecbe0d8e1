import { hash } from 'node:crypto';
import type { Millis } from '../../plan/situation.ts';

/** A piece of a rollout's trace, whole as it is made: nothing is kept open between two reconciles. */
export type Span = {
  readonly traceId: string;
  readonly spanId: string;
  /** Null: the rollout itself. */
  readonly parentId: string | null;
  readonly name: string;
  readonly start: Millis;
  readonly end: Millis;
  readonly fields: Readonly<Record<string, string | number | undefined>>;
  /** Why it went wrong; null where it did not. */
  readonly error: string | null;
};

/** OpenTelemetry's own name. */
export const NAMESPACE = 'k8s.namespace.name';

/** A policy, or a pod. */
export type Named = { readonly uid: string; readonly namespace: string; readonly name: string };

/** Of a policy, by its uid, and the number of its rollout. */
export type Rollout = { readonly uid: string; readonly rollout: number };

/** Parts of a rollout that have spans below them. */
export type Part = 'rollout' | 'way back' | `wave ${number}`;

/** Ids are made of what the span is about: another leader goes on with the same trace. */
export function idsOf({ uid, rollout }: Rollout, part: string, above: Part | null): Pick<Span, 'traceId' | 'spanId' | 'parentId'> {
  const idOf = (what: string) => hash('sha256', `${uid}/${rollout}/${what}`, 'hex');
  return { traceId: idOf('trace').slice(0, 32), spanId: idOf(part).slice(0, 16), parentId: above && idOf(above).slice(0, 16) };
}
