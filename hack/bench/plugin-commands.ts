/** The command lines that the benchmark `plugin` times. plugin-apps.ts describes their apps. */

/**
 * `exitCode` is the expected one, by default 0. In `args`, NAMESPACE stands for the namespace,
 * apps.yaml for the manifests of all its apps, and edit.yaml for an edit of the app `healthy`.
 */
export type TimedCommand = { readonly args: string; readonly exitCode?: number };

export const READING: readonly TimedCommand[] = [
  { args: 'get' },
  { args: 'get -A' },
  { args: 'get -o yaml' },
  { args: 'get failed' },
  { args: 'status' },
  { args: 'status -A' },
  { args: 'status -f apps.yaml' },
  { args: 'history failed' },
  { args: 'diff failed' },
  { args: 'diff rolling' },
  { args: 'dashboard -o json' },
  { args: 'dashboard -A -o json' },
  // The operator has no pods.
  { args: 'doctor', exitCode: 1 },
  // The policies have only the default gates.
  { args: 'lint -f apps.yaml', exitCode: 3 },
  { args: 'plan healthy --with edit.yaml' },
  { args: 'wait healthy' },
  { args: 'wait --release shop' },
  { args: 'init healthy' },
  // No other tool reloads these apps.
  { args: 'init --migrate', exitCode: 1 },
  { args: 'off NAMESPACE --dry-run' },
  { args: 'uninstall' },
  { args: 'install --dry-run' },
  { args: 'version' },
];

/** The benchmark answers them at once, in place of the operator. The statuses do not change. */
export const WRITING: readonly TimedCommand[] = [
  { args: 'approve rolling' },
  { args: 'pause rolling' },
  // The status has no pause.
  { args: 'resume rolling', exitCode: 1 },
  { args: 'promote rolling' },
  { args: 'abort rolling' },
  { args: 'retry failed --reason benchmark' },
  { args: 'undo healthy' },
  { args: 'freeze NAMESPACE' },
  { args: 'unfreeze NAMESPACE' },
  { args: 'pin healthy' },
  // A generated policy leaves only by an annotation, which the command names.
  { args: 'leave healthy', exitCode: 1 },
  // `on` comes first, because it would wait for a leader.
  { args: 'on NAMESPACE' },
  { args: 'off NAMESPACE' },
];
