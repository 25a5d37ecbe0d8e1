/** Counts the work of a function without a clock, so the result is the same on every machine. */

type Method = (this: unknown, ...args: unknown[]) => unknown;
type Sized = { readonly length: number };

const WITH_CALLBACK = 'map flatMap filter forEach reduce some every find findLast findIndex';
const WHOLE_LIST = 'includes indexOf join sort toSorted';

/**
 * One unit of work is an item that is read from a list of `input`, an item that a built-in function
 * visits in any list or object, or ten characters of JSON. A plain loop over a derived list is not
 * seen.
 */
export async function countWork(input: object, run: (input: never) => unknown): Promise<number> {
  let work = 0;
  const get = (list: object, key: PropertyKey): unknown => {
    work += 1;
    return Reflect.get(list, key);
  };
  const counted: unknown = JSON.parse(JSON.stringify(input), (_, value: unknown) =>
    Array.isArray(value) ? new Proxy(value, { get }) : value,
  );
  const countList = (list: Sized) => (work += list.length);
  const countResult = (_: Sized, result?: Sized) => (work += result?.length ?? 0);
  const restores = [
    spyOn(Array.prototype, `${WITH_CALLBACK} ${WHOLE_LIST}`, countList),
    spyOn(Array.prototype, 'concat slice', countResult),
    spyOn(Object, 'keys values entries', countResult),
    spyOn(JSON, 'stringify', (_, text) => (work += (text?.length ?? 0) / 10)),
  ];
  try {
    work = 0;
    await run(counted as never);
    return work;
  } finally {
    for (const restore of restores) restore();
  }
}

/** Returns a function that puts the original methods back. */
function spyOn(holder: object, names: string, onCall: (self: Sized, result?: Sized) => void) {
  const originals: Record<string, Method> = {};
  for (const name of names.split(' ')) {
    const original = Reflect.get(holder, name) as Method;
    originals[name] = original;
    Reflect.set(holder, name, function (this: Sized, ...args: unknown[]) {
      const result = original.apply(this, args);
      onCall(this, result as Sized | undefined);
      return result;
    });
  }
  return () => void Object.assign(holder, originals);
}
