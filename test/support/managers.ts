/** Collects the field managers of a test's objects, to check which fields the operator wrote. */

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { kubectl } from './kubectl.ts';

/** An object with its managedFields, which record the writer of each field. */
export type Managed = {
  readonly kind: string;
  readonly metadata: {
    readonly namespace?: string;
    readonly name: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly Manager[];
  };
};
export type Manager = {
  readonly manager: string;
  readonly subresource?: string;
  readonly fieldsV1?: object;
};

const folder = () => join(dirname(process.env.KUBECONFIG ?? ''), 'managers');

/** Saves the objects' field managers to disk. Call it before the namespace is deleted. */
export function keepManagers(namespace: string, objects: readonly Managed[]): void {
  mkdirSync(folder(), { recursive: true });
  writeFileSync(
    join(folder(), `${namespace}-${Date.now()}.json`),
    JSON.stringify(objects.map(managersOf)),
  );
}

/** Everything that `keepManagers` has saved in this run. */
export function managedBefore(): readonly Managed[] {
  if (!existsSync(folder())) return [];
  return readdirSync(folder()).flatMap(
    (file) => JSON.parse(readFileSync(join(folder(), file), 'utf8')) as readonly Managed[],
  );
}

/** The field managers of the Namespace and of every object in it. */
export async function managedIn(namespace: string): Promise<readonly Managed[]> {
  return (await objectsIn(namespace)).map(managersOf);
}

/** The Namespace, and all that is in it. */
export async function objectsIn(namespace: string): Promise<readonly Managed[]> {
  const kinds = (
    await kubectl(['api-resources', '--verbs=list', '--namespaced=true', '-o', 'name'])
  )
    .trim()
    .split('\n');
  const commands = [
    ['get', kinds.join(), '-n', namespace],
    ['get', 'namespaces', `--field-selector=metadata.name=${namespace}`],
  ];
  const found = await Promise.all(
    commands.map((args) => kubectl([...args, '--show-managed-fields', '-o', 'json'])),
  );
  return found.flatMap(
    (text) => (JSON.parse(text) as { readonly items: readonly Managed[] }).items,
  );
}

function managersOf({
  kind,
  metadata: { name, namespace, labels, managedFields },
}: Managed): Managed {
  return {
    kind,
    metadata: {
      name,
      ...(namespace && { namespace }),
      ...(labels && { labels }),
      ...(managedFields && { managedFields }),
    },
  };
}
