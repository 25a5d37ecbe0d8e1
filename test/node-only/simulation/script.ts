/**
 * A script supplies the settings and the events of one story. It draws them from a seed, or reads
 * them from a stored story. A stored story never calls `draw`, so no generator can change it.
 */

import assert from 'node:assert/strict';

type Values = Record<string, unknown>;
type Clock = { readonly now: number };

export type StoredStory = { readonly settings: Values; readonly events: Values[] };

export class Script {
  /** Use the seed only for what `draw` returns. A stored story has 0. */
  readonly seed: number;
  /** The stored story, or all that has been drawn so far. */
  readonly story: StoredStory;
  readonly #isStored: boolean;
  readonly #knownNames = new Set<string>();
  #event: { readonly values: Values; readonly seconds: () => number } | null = null;

  constructor(source: number | StoredStory) {
    const isSeed = typeof source === 'number';
    this.seed = isSeed ? source : 0;
    this.story = isSeed ? { settings: {}, events: [] } : source;
    this.#isStored = !isSeed;
  }

  /** Yields the name of each event. `count` is the number of events that a seed gets. */
  *events<T extends string>(clock: Clock, count: number, draw: () => T): Generator<T> {
    const { events } = this.story;
    if (!this.#isStored) events.push(...Array.from({ length: count }, () => ({})));
    for (const values of events) {
      const startedAt = clock.now;
      this.#event = { values, seconds: () => (clock.now - startedAt) / 1_000 };
      yield this.value('do', draw);
    }
    this.#event = null;
  }

  /** A value of the current event. Before and after the events, it is a setting. */
  value<T>(name: string, draw: () => T): T {
    const value = this.optional(name, draw);
    assert.ok(value !== null, `The stored story lacks "${name}". Add it, or make it optional.`);
    return value;
  }

  /** A value that may be absent, which is null. */
  optional<T>(name: string, draw: () => T | null): T | null {
    this.#knownNames.add(withoutTime(name));
    const values = this.#event?.values ?? this.story.settings;
    if (this.#isStored) return (values[name] ?? null) as T | null;
    assert.ok(!(name in values), `"${name}" is drawn twice. Give each value its own name.`);
    const value = draw();
    if (value !== null) values[name] = value;
    return value;
  }

  /** An optional value for this second of the current event, such as `action at 3s`. */
  thisSecond<T>(name: string, draw: () => T | null): T | null {
    assert.ok(this.#event !== null, `"${name}" is drawn outside of an event.`);
    return this.optional(`${name} at ${this.#event.seconds()}s`, draw);
  }

  /** Stores the item's position. After a change of the planner, the list may be shorter. */
  pick<T>(name: string, items: readonly T[], below: (n: number) => number): T | undefined {
    return items[this.value(name, () => below(items.length)) % items.length];
  }

  /** Call this after the story. A value that was renamed must not get lost silently. */
  assertNamesAreKnown(): void {
    const { settings, events } = this.story;
    const names = [settings, ...events].flatMap((values) => Object.keys(values));
    const unknown = names.filter((name) => !this.#knownNames.has(withoutTime(name)));
    assert.deepEqual(unknown, [], 'The simulation does not read these values of the stored story.');
  }
}

function withoutTime(name: string): string {
  return name.replace(/ at \d+s$/, '');
}
