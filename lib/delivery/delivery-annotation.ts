/**
 * Parses the annotation `fleetreload.dev/delivery`, such as `Restart, flags=Watch, secret/db=Live`.
 */

import { withoutHash } from '../../crds/source.ts';
import { DELIVERIES } from '../model/delivery.ts';
import { cut } from '../text/cut.ts';
import { Problem } from '../text/problem.ts';
import { DELIVERY_ANNOTATION } from '../workloads/pod-marks.ts';
import type { ConfigShape } from './config-shape.ts';

/** `Auto` is no delivery: it asks for a reload where the default would be `Restart`. */
const CHOICES = ['Auto', ...DELIVERIES] as const;
export type AskedDelivery = (typeof CHOICES)[number];

/** `bySource` has keys such as `ConfigMap/flags`. */
export type AskedDeliveries = {
  readonly forAll: AskedDelivery | null;
  readonly bySource: ReadonlyMap<string, AskedDelivery>;
};

export const NOTHING_ASKED: AskedDeliveries = { forAll: null, bySource: new Map() };

export function parseDeliveryAnnotation({
  deliveryAnnotation,
  uses,
}: ConfigShape): AskedDeliveries | Problem {
  let forAll: AskedDelivery | null = null;
  const bySource = new Map<string, AskedDelivery>();

  for (const entry of deliveryAnnotation.split(',').filter((it) => it.trim() !== '')) {
    const at = entry.indexOf('=');
    const value = entry.slice(at + 1).trim();
    const delivery = CHOICES.find((it) => it === value);
    if (delivery === undefined) return annotationProblem(`has the unknown value ${quote(value)}`);
    if (at === -1) {
      forAll = delivery;
      continue;
    }

    const name = entry.slice(0, at).trim();
    const named = uses.filter(({ source }) => isNameOf(source, name));
    if (named.length === 0)
      return annotationProblem(`names ${quote(name)}, which the pods do not read`);
    for (const { source } of named) bySource.set(source, delivery);
  }
  return { forAll, bySource };
}

/** The name may have its kind before it, and need not have kustomize's hash. */
function isNameOf(source: string, name: string): boolean {
  return `/${withoutHash(source)}`.toLowerCase().endsWith(`/${withoutHash(name).toLowerCase()}`);
}

function quote(text: string): string {
  return JSON.stringify(cut(text, 64));
}

export function annotationProblem(what: string): Problem {
  return new Problem(
    `the annotation ${DELIVERY_ANNOTATION} ${what}. Write one of ${CHOICES.join(', ')}, or a list such as "Restart, flags=Watch"`,
  );
}
