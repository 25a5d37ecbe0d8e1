const MAX_NAMES = 3;

/**
 * Lists at most three names, as in `a, b, c and more`. It gives no count, because a count would
 * change a policy's status too often.
 */
export function sayNames(names: readonly string[], more = 'more'): string {
  return names.slice(0, MAX_NAMES).join(', ') + (names.length > MAX_NAMES ? ` and ${more}` : '');
}

/** Like {@link sayNames}, but with a count, as in `a, b, c and 2 more`. */
export function sayFirstNames(names: readonly string[]): string {
  return sayNames(names, `${names.length - MAX_NAMES} more`);
}
