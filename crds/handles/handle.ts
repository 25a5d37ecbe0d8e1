// The schema of `spec.handle`: how the app in a pod gets new config. Either the pod is replaced
// (`restart`), or a sidecar reloads the app.

import { z } from 'zod';
import { keysOf, type MountedKey } from '../access.ts';
import { count, nonEmptyText, textField } from '../basic-fields.ts';
import { commandFields } from '../command.ts';
import { durationField, millis } from '../duration.ts';
import { access, caNeedsHttps, certificateNeedsHttps, httpPath, jsonPath, port } from '../http.ts';
import { dataKey, objectName } from '../names.ts';
import { expression } from '../re2.ts';
import { exactlyOneOf, fieldsOfKinds, matches, ruled, setOf } from '../rule.ts';
import { endsInSignal } from './ends-in-signal.ts';
import { exec } from './exec.ts';
import { type Command, type HandleKind, handleKind, type Target } from './handle-kind.ts';
import { http } from './http.ts';
import { model } from './model.ts';
import { signal } from './signal.ts';

/** A structural schema cannot say "an object or a word". So both forms are fields of one object. */
const Equals = ruled(
  z.object({
    source: objectName('source')
      .optional()
      .describe('The name of an entry in spec.sources. Requires key.'),
    key: dataKey('key')
      .optional()
      .describe(
        'The key whose value the response must equal, ignoring surrounding whitespace. Requires source.',
      ),
    revision: z
      .enum(['Name'])
      .optional()
      .describe(
        'Requires the response to equal the revision name, which the app can read from the ..revision file next to its config.',
      ),
  }),
  {
    cel: 'has(self.revision) ? !has(self.source) && !has(self.key) : has(self.source) && has(self.key)',
    message: 'equals must specify either source and key, or revision',
    holds: ({ source, key, revision }) =>
      revision === undefined
        ? source !== undefined && key !== undefined
        : source === undefined && key === undefined,
  },
);

const VerifyHttpFields = z.object({
  port: port(),
  path: httpPath('/version'),
  jsonPath: jsonPath
    .optional()
    .describe(
      'The path to the value in a JSON response, such as $.version. Defaults to the whole body, with surrounding whitespace removed.',
    ),
  equals: Equals.optional().describe(
    'The expected response: either the content of a file in the revision, or the revision name. A match proves that the app has read this one value. It confirms nothing if the edit has left that value as it was. Can only be omitted if you set expect and use handle.http with an endpoint that returns after the reload is complete.',
  ),
  ...access,
});

const VerifyHttp = ruled(VerifyHttpFields, caNeedsHttps, certificateNeedsHttps, {
  cel: 'has(self.equals) || has(self.expect)',
  message: 'verify.http must specify equals or expect',
  holds: ({ equals, expect }) => equals !== undefined || expect !== undefined,
});

/** `spec.handle.verify`: how we check that the app has really loaded the new config. */
const Verify = ruled(
  z.object({
    workers: z
      .enum(['Renewed'])
      .optional()
      .describe(
        'Checks that a master process, such as nginx or haproxy, starts new workers after the signal. This proves that the master reacted, but not that it read the files: some programs give new workers the old config. Requires handle.signal.',
      ),
    http: VerifyHttp.optional().describe(
      "Polls an HTTP endpoint that reports the app's current config, until the response matches or the timeout expires. The response must depend on the loaded config: a URL that passes for any config, such as a health check, proves nothing.",
    ),
    log: expression('log')
      .optional()
      .describe(
        'An RE2 pattern, such as settings reloaded. A pod confirms the reload if its app logs a matching line after the trigger: within the timeout, and with fileWatch within at least 70s. Choose a line that only a success prints. The operator searches the container that the handle names, or else those that mount the files. A missing line rolls nothing back: the pod is unknown, and kubectl reload wait exits with 3.',
      ),
  }),
  exactlyOneOf(
    ['workers', 'http', 'log'],
    'verify must specify exactly one of workers, http or log',
  ),
);

const fileWatch = handleKind({
  schema: z.object({}),
  describe:
    'For apps that watch their own files. No signal or request is sent. Use verify or check to confirm the reload.',
  docs: {
    when: 'the app watches its files by itself',
    needs: 'nothing. With `verify.http`, a file that the app refuses is replaced by the old one',
  },
  reloadsOnSwap: true,
  toWire: () => ({}),
});

/** The kinds of handles that reload an app. CONTRIBUTING.md shows how to add one. */
export const HANDLES = {
  signal,
  http,
  exec,
  fileWatch,
  model,
} as const;

export type HandleName = keyof typeof HANDLES;
type AnyKind = HandleKind<z.ZodType, object>;

const kinds = Object.entries(HANDLES) as unknown as readonly (readonly [
  name: HandleName,
  kind: AnyKind,
])[];
const choices = ['restart' as const, ...kinds.map(([name]) => name)];
const kindsWithWorkers = kindsWith('hasWorkers');
const kindsThatAnswerAfterReload = kindsWith('respondsAfterReload');

const restartTimeout = () =>
  durationField('timeout', { from: '1s', upTo: '1h' })
    .default('5m')
    .describe(
      'How long a new pod has to become Ready after its first container starts. A duration from 1s to 1h.',
    );

const Restart = z.object({ timeout: restartTimeout() });

const keyPattern = ruled(
  nonEmptyText(253),
  matches(
    /^[-._a-zA-Z0-9]*[*]?[-._a-zA-Z0-9]*$/,
    'each restartOn key must be a source key with at most one wildcard, such as listen.conf or listen.*',
  ),
);

const RestartOn = ruled(
  z.object({
    auto: z
      .boolean()
      .optional()
      .describe(
        'Whether pods are also replaced if a reload is not enough. If the canary does not read an edit, all pods are replaced. If it reads files that nothing has checked, it alone is replaced. This also replaces pods that hold state. It cannot see that an app applies only a part of a file.',
      ),
    keys: setOf(z.array(keyPattern).min(1).max(64))
      .optional()
      .describe(
        'Source keys that require a restart, such as listen.conf. Use * as a wildcard, as in listen.*.',
      ),
    sources: setOf(z.array(textField(263)).min(1).max(64))
      .optional()
      .describe(
        'Entire sources that require a restart, such as ConfigMap/web. The sidecar does not manage their volumes. Requires variables: true.',
      ),
    variables: z
      .boolean()
      .default(false)
      .describe(
        'Whether keys that are used as environment variables also require a restart. Unless this is true, pods that use such keys do not get the sidecar.',
      ),
    timeout: restartTimeout(),
  }),
  {
    cel: 'has(self.keys) || self.variables || (has(self.auto) && self.auto)',
    message: 'restartOn must specify keys, or set auto or variables to true',
    holds: ({ auto = false, keys, variables }) => keys !== undefined || variables || auto,
  },
  {
    cel: '!has(self.sources) || self.variables',
    message: 'restartOn.sources can only be set when variables is true',
    holds: ({ sources, variables }) => sources === undefined || variables,
  },
);
export type RestartOn = z.output<typeof RestartOn>;

export const Handle = ruled(
  z.object({
    restart: Restart.optional().describe(
      'Replaces pods in waves, for apps that only read their files or environment variables at startup. Also replaces pods that hold state. Does not require the sidecar.',
    ),
    ...fieldsOfKinds(HANDLES),
    check: z
      .object(commandFields('[httpd, -t]'))
      .optional()
      .describe(
        "A command that checks the new files before the app is told to reload. Any exit code but 0 refuses the edit: the old files come back, and the app is not told. With fileWatch, the app may have read the files by then. Pods that start on the edit, as in a release, run it as a gate. A rollback is not checked. The container's image needs sh.",
      ),
    verify: Verify.optional().describe(
      'How to confirm that the app is running the revision. Without it, a reloaded pod counts as running the edit if the app has read each changed file, and check, preflight.command or a new pod has shown that the files are valid. Otherwise kubectl reload wait exits with 3. A gate does not confirm a reload, because an app can pass it on its old config. The model and restart handles need no verify, nor does exec, unless its command ends in a signal.',
    ),
    timeout: durationField('timeout', { from: '1s', upTo: '10m' })
      .default('20s')
      .describe(
        'The time limit for each attempt on a pod, including the check, the reload and verification. The app may be unready for this long. A Ready pod gets at least 5m to answer the request of the handle http. Without verify, the first wave also waits this long for the app to load its files, unless the sidecar has seen the app read them. A duration from 1s to 10m.',
      ),
    retries: count()
      .max(10)
      .default(1)
      .describe('The number of times that a pod retries after a failed attempt.'),
    restartOn: RestartOn.optional().describe(
      'Config that the app only reads at startup. Editing it replaces the pods, while any other edit reloads them.',
    ),
  }),
  exactlyOneOf(choices, `handle must specify exactly one of ${choices.join(', ')}`),
  {
    cel: `!has(self.verify) || !has(self.verify.workers) || ${kindsWithWorkers.map((name) => `has(self.${name})`).join(' || ')}`,
    message: `handle.verify.workers requires ${kindsWithWorkers.map((name) => `handle.${name}`).join(' or ')}; use verify.http with other handles`,
    holds: (handle) =>
      handle.verify?.workers === undefined ||
      kindsWithWorkers.some((name) => handle[name] !== undefined),
  },
  {
    // After a signal or a swap, the app may still respond from its old config for some time.
    cel: `!has(self.verify) || !has(self.verify.http) || has(self.verify.http.equals) || ${kindsThatAnswerAfterReload.map((name) => `has(self.${name})`).join(' || ')}`,
    message: `handle.verify.http requires equals unless ${kindsThatAnswerAfterReload.map((name) => `handle.${name}`).join(' or ')} is set, because a stale response could be mistaken for a successful reload`,
    holds: (handle) =>
      handle.verify?.http === undefined ||
      handle.verify.http.equals !== undefined ||
      kindsThatAnswerAfterReload.some((name) => handle[name] !== undefined),
  },
  {
    cel: '!has(self.restartOn) || !has(self.restart)',
    message:
      'handle.restartOn cannot be combined with handle.restart, which already replaces pods for every edit',
    holds: ({ restartOn, restart }) => restartOn === undefined || restart === undefined,
  },
  {
    cel: '!has(self.check) || !has(self.restart)',
    message:
      'handle.check cannot be combined with handle.restart, which reloads no app; use preflight.command',
    holds: ({ check, restart }) => check === undefined || restart === undefined,
  },
);

type HandleSpec = z.output<typeof Handle>;

/**
 * Returns the handle as the operator sends it to a sidecar, without `verify`. Throws for `restart`.
 */
export function handleToWire(handle: HandleSpec): { readonly kind: HandleName } {
  const chosen = handleKindIn(handle);
  if (chosen === null) throw new Error('the handle restart is never sent to a sidecar');
  return { ...chosen.kind.toWire(chosen.spec, millis(handle.timeout)), kind: chosen.name };
}

/**
 * Returns the keys of the logins and CAs that the sidecar needs to reload the app and to verify the
 * reload.
 */
export function handleKeys(handle: HandleSpec): readonly MountedKey[] {
  const chosen = handleKindIn(handle);
  if (chosen === null) return [];
  const request = handle.verify?.http;
  return [...(chosen.kind.mounts?.(chosen.spec) ?? []), ...(request ? keysOf(request) : [])];
}

/**
 * Whether we learn that the app has loaded an edit. A replaced pod starts with the edit. Gates do
 * not count: an app that ignores a reload passes them on its old config.
 */
export function confirmsEdits(handle: HandleSpec): boolean {
  const chosen = handleKindIn(handle);
  if (chosen === null || handle.verify !== undefined) return true;
  return chosen.kind.confirmsReload === true && !endsInSignal(commandOf(handle)?.command ?? []);
}

/** Returns the name of an additional volume that the sidecar writes to, or null. */
export function writtenVolume(handle: HandleSpec): string | null {
  const chosen = handleKindIn(handle);
  return chosen?.kind.writes?.(chosen.spec) ?? null;
}

/**
 * Returns the process that the sidecar signals, with the name of the handle. Null if the handle
 * sends no signal.
 */
export function signalTarget(
  handle: HandleSpec,
): (Target & { readonly handle: HandleName }) | null {
  const chosen = handleKindIn(handle);
  return chosen?.kind.target ? { ...chosen.kind.target(chosen.spec), handle: chosen.name } : null;
}

/** Returns the command that reloads the app. Null if the handle runs none. */
export function commandOf(handle: HandleSpec): Command | null {
  const chosen = handleKindIn(handle);
  return chosen?.kind.command?.(chosen.spec) ?? null;
}

/** Returns the command that checks the new files, or null. */
export function checkOf({ check }: HandleSpec): Command | null {
  return check === undefined ? null : { ...check, field: 'handle.check' };
}

/** The name of the container that gets the signal or runs the command, if the handle names one. */
export function targetContainer(handle: HandleSpec): string | undefined {
  return (commandOf(handle) ?? signalTarget(handle))?.container;
}

/**
 * Returns the kind of the handle, its name in `spec.handle`, and its fields. Null for `restart`,
 * which needs no sidecar.
 */
export function handleKindIn(handle: HandleSpec) {
  if (handle.restart !== undefined) return null;
  for (const [name, kind] of kinds)
    if (handle[name] !== undefined) return { name, kind, spec: handle[name] };
  throw new Error('a handle is exactly one of its kinds: the API server lets no other in');
}

function kindsWith(property: 'hasWorkers' | 'respondsAfterReload'): readonly HandleName[] {
  return kinds.flatMap(([name, kind]) => (kind[property] ? [name] : []));
}
