import { kubectl } from './kubectl.ts';
import { SYSTEM } from './operator.ts';
import type { TestApp } from './test-app.ts';

/**
 * A snapshot of write counters and resource versions. Two equal snapshots mean that nothing was
 * written in between.
 */
export type Writes = Readonly<Record<string, number | string>>;

/** Only users and the operator write these kinds, so we count all write requests, even no-ops. */
const COUNTED_KINDS = [
  'reloadpolicies',
  'reloads',
  'reloadrequests',
  'configmaps',
  'secrets',
  'tokenreviews',
];
/**
 * For these kinds we compare resource versions, in the test app's and the operator's namespace.
 * This also works for kinds that other controllers write.
 */
const VERSIONED_KINDS = [
  'events',
  'pods',
  'configmaps',
  'secrets',
  'reloadpolicies.fleetreload.dev',
  'reloads.fleetreload.dev',
];

export async function writesOf({ namespace }: TestApp): Promise<Writes> {
  const requests = Object.fromEntries(
    COUNTED_KINDS.map((resource) => [`requests to write ${resource}`, 0]),
  );
  for (const line of (await kubectl(['get', '--raw', '/metrics'])).split('\n')) {
    const { resource = '', verb = '' } =
      /^apiserver_request_total\{.*\bresource="(?<resource>\w+)".*\bverb="(?<verb>\w+)"/.exec(line)
        ?.groups ?? {};
    const key = `requests to write ${resource}`;
    if (key in requests && !['GET', 'LIST', 'WATCH'].includes(verb))
      requests[key] = (requests[key] ?? 0) + Number(line.split(' ').at(-1));
  }
  const versions = await Promise.all(
    [namespace, SYSTEM].flatMap((scope) =>
      VERSIONED_KINDS.map(
        async (kind) => [`${kind} in ${scope}`, await versionsOf(kind, scope)] as const,
      ),
    ),
  );
  return { ...requests, ...Object.fromEntries(versions) };
}

function versionsOf(kind: string, namespace: string): Promise<string> {
  const columns =
    'jsonpath={range .items[*]}{.metadata.name} {.metadata.resourceVersion}{"\\n"}{end}';
  return kubectl(['get', kind, '-n', namespace, '-o', columns]);
}
