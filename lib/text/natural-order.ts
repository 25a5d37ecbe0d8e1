// The first collator of a process loads its tables, which takes 15 ms. Most commands need none.
let collator: Intl.Collator | undefined;

/** Compares names by the numbers in them, so that `web-9` comes before `web-10`. */
export function compareNaturally(a: string, b: string): number {
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(a, b);
}
