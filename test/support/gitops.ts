/**
 * Runs our Lua health checks and actions for Argo CD, and the kstatus library, on one object. No
 * GitOps controller is needed.
 */

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { ARGO_CD_FILE } from '../../hack/generate/charts.ts';

/**
 * An object's health according to the GitOps tools. test/cluster/go/gitops computes it with their
 * own libraries.
 */
export type Seen = { readonly argoCd: string; readonly kstatus: string; readonly message: string };

type Resource = { readonly kind: string };
type Question = {
  readonly object: Resource;
  readonly script?: string;
  readonly parameters?: Parameters;
  readonly isAction?: boolean;
};
type Answer = { readonly value?: unknown; readonly patch?: object; readonly error?: string };
export type Parameters = Readonly<Record<string, string>>;

export async function seen(object: Resource): Promise<Seen> {
  const [health, kstatus] = await evaluate(
    { object, script: readCustomization('health', object) },
    { object },
  );
  if (health?.value === undefined || kstatus?.value === undefined)
    throw new Error(health?.error ?? kstatus?.error);
  const { status, message } = health.value as { readonly status: string; readonly message: string };
  return {
    argoCd: status,
    message,
    kstatus: (kstatus.value as { readonly Status: string }).Status,
  };
}

/** The sorted names of the actions that Argo CD enables for the object. */
export async function enabled(object: Resource): Promise<readonly string[]> {
  const [answer] = await evaluate({ object, script: actionsOf(object)['discovery.lua'] });
  if (answer?.value === undefined) throw new Error(answer?.error);
  return Object.entries(answer.value as Readonly<Record<string, { readonly disabled: boolean }>>)
    .flatMap(([name, { disabled }]) => (disabled ? [] : [name]))
    .toSorted();
}

/** The merge patch that Argo CD sends for this action. Throws if the action's script fails. */
export async function action(
  name: string,
  object: Resource,
  parameters: Parameters = {},
): Promise<object> {
  const script = scriptOf(name, object);
  const [answer] = await evaluate({ object, script, parameters, isAction: true });
  if (answer?.patch === undefined) throw new Error(answer?.error);
  return answer.patch;
}

/** The object that Argo CD creates for this action. Throws if the action's script fails. */
export async function createdBy(
  name: string,
  object: Resource,
  parameters: Parameters = {},
): Promise<object> {
  const [answer] = await evaluate({ object, script: scriptOf(name, object), parameters });
  const [change] = (answer?.value ?? []) as readonly { operation: string; resource: object }[];
  if (change?.operation !== 'create') throw new Error(answer?.error);
  return change.resource;
}

function scriptOf(name: string, object: Resource): string {
  const script = actionsOf(object).definitions.find((it) => it.name === name)?.['action.lua'];
  if (script === undefined) throw new Error(`there is no action ${name}`);
  return script;
}

type Actions = {
  readonly 'discovery.lua': string;
  readonly definitions: readonly { readonly name: string; readonly 'action.lua': string }[];
};

function actionsOf(object: Resource): Actions {
  return parse(readCustomization('actions', object)) as Actions;
}

/** Reads the customization for this kind from Argo CD's ConfigMap. */
function readCustomization(what: 'health' | 'actions', { kind }: Resource): string {
  const { data } = parse(readFileSync(ARGO_CD_FILE, 'utf8')) as {
    readonly data: Readonly<Record<string, string>>;
  };
  return data[`resource.customizations.${what}.fleetreload.dev_${kind}`] ?? '';
}

async function evaluate(...questions: readonly Question[]): Promise<readonly Answer[]> {
  const program = `${import.meta.dirname}/../cluster/go-tool.sh`;
  const answers = await new Promise<string>((resolve, reject) => {
    const child = execFile(program, ['gitops'], (error, stdout, stderr) =>
      error === null
        ? resolve(stdout)
        : reject(new Error(stderr || error.message, { cause: error })),
    );
    child.stdin?.end(JSON.stringify(questions));
  });
  return JSON.parse(answers) as readonly Answer[];
}
