/**
 * An expected failure, such as a missing key or a malformed request. A function returns it in place
 * of its result, as `T | Problem`. It is never thrown: only an outage is an error.
 */
export class Problem {
  /**
   * Without this, the compiler would accept any object with a message, and `instanceof` would not.
   */
  declare private readonly brand: never;
  /** What is wrong, in words for the user. */
  readonly message: string;

  constructor(message: string) {
    this.message = message;
  }
}
