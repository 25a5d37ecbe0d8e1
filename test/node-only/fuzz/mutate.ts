import fc from 'fast-check';

/**
 * Generates almost valid protocol frames for the fuzz tests. It takes a valid frame, mutates a few
 * JSON fields, and then corrupts a few of the serialized bytes.
 */

/** Unusual values to put in a field. */
const unusualValue = fc.constantFrom<unknown>(
  null,
  true,
  -1,
  0.5,
  1e308,
  Number.MAX_SAFE_INTEGER,
  '',
  ' ',
  '../../etc/passwd',
  '/',
  '\u0000',
  'a\nb\u001b[31m\u202e',
  '\ud800',
  '__proto__',
  'x'.repeat(5_000),
  [],
  {},
  [[[[[[]]]]]],
  Array.from({ length: 500 }, (_, i) => i),
  { toString: 1, constructor: null },
);

type FieldMutation =
  | { readonly do: 'set'; readonly at: number; readonly to: unknown }
  | { readonly do: 'remove' | 'double'; readonly at: number }
  | { readonly do: 'add'; readonly at: number; readonly key: string; readonly to: unknown };

const at = fc.nat(1_000);
const aFieldMutation: fc.Arbitrary<FieldMutation> = fc.oneof(
  { weight: 4, arbitrary: fc.record({ do: fc.constant('set' as const), at, to: unusualValue }) },
  {
    weight: 2,
    arbitrary: fc.record({ do: fc.constantFrom('remove' as const, 'double' as const), at }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      do: fc.constant('add' as const),
      at,
      key: fc.constantFrom('__proto__', 'constructor', 'type', 'x'),
      to: unusualValue,
    }),
  },
);

type ByteMutation = {
  readonly how: 'flip' | 'insert' | 'remove' | 'cut' | 'repeat';
  readonly at: number;
  readonly byte: number;
};
const aByteMutation: fc.Arbitrary<ByteMutation> = fc.record({
  how: fc.constantFrom('flip', 'insert', 'remove', 'cut', 'repeat'),
  at: fc.nat(100_000),
  byte: fc.nat(255),
});

/** Serializes a frame, sometimes with a few mutated fields or bytes. */
export function nearly(frame: fc.Arbitrary<object>): fc.Arbitrary<Buffer> {
  const few = <T>(arbitrary: fc.Arbitrary<T>) =>
    fc.oneof(
      { weight: 3, arbitrary: fc.constant<T[]>([]) },
      { weight: 2, arbitrary: fc.array(arbitrary, { minLength: 1, maxLength: 3 }) },
    );
  return fc
    .tuple(frame, few(aFieldMutation), few(aByteMutation))
    .map(([good, changes, byteMutations]) => {
      const json = JSON.stringify(changes.reduce(mutateField, structuredClone(good)));
      return byteMutations.reduce(corrupt, Buffer.from(json));
    });
}

function corrupt(bytes: Buffer, { how, at: place, byte }: ByteMutation): Buffer {
  const i = bytes.length === 0 ? 0 : place % bytes.length;
  const [head, tail] = [bytes.subarray(0, i), bytes.subarray(i)];
  switch (how) {
    case 'flip':
      return Buffer.concat([head, Buffer.from([(tail[0] ?? 0) ^ (byte || 1)]), tail.subarray(1)]);
    case 'insert':
      return Buffer.concat([head, Buffer.from([byte]), tail]);
    case 'remove':
      return Buffer.concat([head, tail.subarray(1)]);
    case 'cut':
      return head;
    case 'repeat':
      return Buffer.concat([bytes, ...Array.from({ length: byte % 8 }, () => tail)]);
  }
}

export const aCorruption: fc.Arbitrary<(bytes: Buffer) => Buffer> = fc
  .array(aByteMutation, { minLength: 1, maxLength: 4 })
  .map((byteMutations) => (bytes: Buffer) => byteMutations.reduce(corrupt, bytes));

/** Applies one mutation. `change.at` is an index into all fields of the frame, at any depth. */
function mutateField(frame: object, change: FieldMutation): object {
  const places: [holder: Record<string, unknown>, key: string][] = [];
  const visit = (holder: object) => {
    for (const key of Object.keys(holder)) {
      const fields = holder as Record<string, unknown>;
      places.push([fields, key]);
      const value = fields[key];
      if (typeof value === 'object' && value !== null) visit(value);
    }
  };
  visit(frame);
  const [holder, key] = places[change.at % Math.max(1, places.length)] ?? [{}, ''];
  switch (change.do) {
    case 'set':
      holder[key] = structuredClone(change.to);
      break;
    case 'remove':
      if (Array.isArray(holder)) holder.splice(Number(key), 1);
      else delete holder[key];
      break;
    case 'double':
      if (Array.isArray(holder)) holder.push(structuredClone(holder[Number(key)]));
      else holder[`${key}2`] = structuredClone(holder[key]);
      break;
    case 'add':
      if (!Array.isArray(holder))
        Object.defineProperty(holder, change.key, {
          value: structuredClone(change.to),
          enumerable: true,
          writable: true,
          configurable: true,
        });
      break;
  }
  return frame;
}
