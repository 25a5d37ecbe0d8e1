import type { z } from 'zod';
import type { BROKERS } from '../../crds/external/brokers.ts';
import type { EventKind } from './event.ts';
import { kafka } from './kafka.ts';
import { rabbitmq } from './rabbitmq.ts';
import { sqs } from './sqs.ts';

/** The kinds of brokers. A new one needs a file in this folder, an entry here, and its fields in crds/external/brokers.ts. */
export const EVENTS = { kafka, rabbitmq, sqs } as const satisfies Record<keyof typeof BROKERS, unknown>;

type Entry = { readonly [Name in keyof typeof EVENTS]?: z.output<(typeof BROKERS)[Name]['schema']> | undefined };

/** Returns null for a webhook, which needs no listener. */
export function findBroker(entry: Entry): { readonly kind: EventKind; readonly spec: { readonly contains?: string | undefined } } | null {
  for (const [name, kind] of Object.entries(EVENTS)) {
    const spec = entry[name as keyof Entry];
    if (spec !== undefined) return { kind: kind as unknown as EventKind, spec };
  }
  return null;
}
