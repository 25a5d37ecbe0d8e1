/** What several have alike, made once: for as long as one of them has it, and while it is being made. */
export type Shared<T extends object> = (key: string, make: () => Promise<T | string>) => Promise<T | string>;

/** A sentence in place of the thing is not kept: the next one asks anew. */
export function createShared<T extends object>(): Shared<T> {
  const known = new Map<string, WeakRef<T>>();
  const making = new Map<string, Promise<T | string>>();
  const gone = new FinalizationRegistry<string>((key) => {
    if (known.get(key)?.deref() === undefined) known.delete(key);
  });

  return async (key, make) => {
    const there = known.get(key)?.deref();
    if (there !== undefined) return there;
    const begun = making.get(key) ?? make().finally(() => making.delete(key));
    making.set(key, begun);
    const made = await begun;
    if (typeof made === 'string' || known.get(key)?.deref() === made) return made;
    known.set(key, new WeakRef(made));
    gone.register(made, key);
    return made;
  };
}
