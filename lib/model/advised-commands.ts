/** The commands that a status can advise. The rows of reasons.ts choose them by name. */

/** The names that a command may need. */
type CommandArguments = {
  readonly policy: string;
  readonly namespace: string;
  /** The operator's namespace, if the whole cluster is frozen. */
  readonly frozenNamespace?: string | undefined;
  /** The sources still have a revision that was refused. */
  readonly isRefused?: boolean;
};

/**
 * `name` is the first of the reason's `names`, and `text` is its text. Null: the reason's own
 * message has the command.
 */
type Say = (
  given: CommandArguments & {
    readonly name: string;
    readonly text?: string;
  },
) => string | null;

export const COMMANDS = {
  inMessage: () => null,
  doctor: sayReload('to check the policy', 'doctor'),
  plan: sayReload('to check the edit', 'plan'),
  approve: sayReload('to continue', 'approve'),
  resume: sayReload('to continue', 'resume'),
  abort: sayReload('to roll back', 'abort'),
  promote: sayReload('to skip the gates of this wave', 'promote'),
  fix: sayFix,
  editPolicy: ({ policy, namespace }) =>
    `to change the policy, run kubectl edit rp ${policy} -n ${namespace}`,
  undoRelease: ({ name, namespace }) =>
    `to go back, run helm rollback, or kubectl rollout undo ${name.toLowerCase()} -n ${namespace}`,
  restartOnStable: ({ name, text: template, namespace }) =>
    `to restart the pods on the last good config, run kubectl annotate ${name.toLowerCase()} -n ${namespace} --overwrite fleetreload.dev/restart-on-stable=${template}`,
  resumeWorkload: ({ name, namespace }) =>
    name.startsWith('Rollout ')
      ? `to continue, run kubectl patch ${name.toLowerCase()} -n ${namespace} --type=merge -p '{"spec":{"paused":false}}'`
      : `to continue, run kubectl rollout resume ${name.toLowerCase()} -n ${namespace}`,
  switchOn: ({ namespace }) => `to continue, run kubectl reload on ${namespace}`,
  unfreeze: ({ namespace, frozenNamespace = namespace }) =>
    `to continue, run kubectl reload unfreeze ${frozenNamespace}`,
  seeOtherPolicy: ({ name, namespace }) =>
    `for details, run kubectl reload get ${name} -n ${namespace}`,
  seeFleet: () => 'to see the fleet, run kubectl reload get -A',
  seeBudget: ({ name, namespace }) =>
    `for details, run kubectl describe pdb ${name} -n ${namespace}`,
  listEvents: sayList('events'),
  listSources: sayList('configmaps,secrets'),
  listSecrets: sayList('secrets'),
  listPolicies: sayList('rp'),
} satisfies Record<string, Say>;

export type CommandName = keyof typeof COMMANDS;

/** This is no `retry`, which would give pods a change that has failed, or bypass a stop. */
function sayFix(given: Parameters<Say>[0]): string | null {
  if (!given.isRefused) return sayReload('to check the policy', 'doctor')(given);
  return sayReload('fix or revert the change: to see it', 'diff')(given);
}

function sayReload(purpose: string, verb: string): Say {
  return ({ policy, namespace }) =>
    `${purpose}, run kubectl reload ${verb} ${policy} -n ${namespace}`;
}

function sayList(resources: string): Say {
  return ({ namespace }) => `for details, run kubectl get ${resources} -n ${namespace}`;
}
