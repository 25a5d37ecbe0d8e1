/** The groups of test files, in the order of `make test-all`. `make test` runs those up to `promises`. */

export type Group = {
  readonly files: readonly string[];
  readonly but?: readonly string[];
  /** The time limit of each test. Its process is ended after 1.5 times that. */
  readonly minutes: number;
  /**
   * `processors`: side by side here, each file in its own process. `shared processes`: many files in each.
   * `clusters`: one after another on each cluster, since some kill parts of it. `each cluster`: all of them on every one.
   */
  readonly on: 'processors' | 'shared processes' | 'clusters' | 'each cluster';
};

/** They need no cluster, but 10 s or more each. */
const SLOW: readonly string[] = [
  'sidecar/hostile.test.ts',
  'sidecar/kills.test.ts',
  'test/contributing.test.ts',
  'test/oldest-kubernetes.test.ts',
];

/** What we ask of the API server, and what it refuses. `make compat` tries them on other versions, too. */
const API: readonly string[] = [
  'test/integration/{api,reload-api,inject,ca-bundle,client,reflector,lease,watches,collect,rights,two-releases}.test.ts',
];

/** A story for each promise of docs/promises.md, on a real cluster, and the smallest policy of README.md. */
const PROMISES: readonly string[] = [
  'test/e2e/{waves,faults-operator,member-kills,secret,restart-smallest}.test.ts',
  'test/integration/late-words.test.ts',
];

export const GROUPS: Readonly<Record<string, Group>> = {
  unit: {
    files: [
      '{crds,operator,sidecar,external,cli,demo,images,release,bench}/**/*.test.ts',
      'test/*.test.ts',
      'test/{mutants,old-sidecars,outages,support}/**/*.test.ts',
    ],
    but: SLOW,
    minutes: 10,
    on: 'shared processes',
  },
  scenarios: { files: ['test/scenarios/**/*.test.ts'], minutes: 2, on: 'processors' },
  simulation: { files: ['test/simulation/**/*.test.ts'], minutes: 10, on: 'processors' },
  fuzz: { files: ['test/fuzz/**/*.test.ts'], minutes: 30, on: 'processors' },
  api: { files: API, minutes: 5, on: 'clusters' },
  promises: { files: PROMISES, minutes: 10, on: 'clusters' },

  slow: { files: SLOW, minutes: 10, on: 'processors' },
  integration: { files: ['test/integration/*.test.ts'], but: [...API, ...PROMISES], minutes: 5, on: 'clusters' },
  e2e: { files: ['test/e2e/!(hygiene|untouched).test.ts'], but: PROMISES, minutes: 10, on: 'clusters' },
  // Last: it looks through all that the others have left on that cluster.
  hygiene: { files: ['test/e2e/{hygiene,untouched}.test.ts'], minutes: 10, on: 'each cluster' },
};
