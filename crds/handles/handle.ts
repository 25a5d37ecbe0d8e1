// The schema of `spec.handle`: how the app in a pod gets new config. Either the pod is replaced (`restart`), or a sidecar reloads the app.

import { z } from 'zod';
import { keysOf, type MountedKey } from '../access.ts';
import { durationField } from '../duration.ts';
import { exactlyOneOf, fieldsOfKinds, matches, ruled, setOf } from '../rule.ts';
import { type HandleKind, type Target, handleKind } from './handle-kind.ts';
import { http } from './http.ts';
import { model } from './model.ts';
import { signal } from './signal.ts';
import { access, caNeedsHttps, httpPath, jsonPath, port } from '../http.ts';
import { dataKey, objectName } from '../names.ts';

const Equals = ruled(
  z.object({
    source: objectName('source')
      .optional()
      .describe('The name of one of spec.sources. Together with key.'),
    key: dataKey('key')
      .optional()
      .describe(
        'A key of that source: the answer must equal the content of that file, both trimmed. Together with source.',
      ),
    revision: z
      .enum(['Name'])
      .optional()
      .describe(
        "The answer must equal the revision's name, as the app finds it in the file ..revision beside the data.",
      ),
  }),
  {
    cel: 'has(self.revision) ? !has(self.source) && !has(self.key) : has(self.source) && has(self.key)',
    message: 'equals must be either source with key, or revision',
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
      'Where in the JSON answer the value is, such as $.version. Without it the whole body is compared, trimmed.',
    ),
  equals: Equals.optional().describe(
    'What the answer must equal: the content of a file of the revision, or its name. Only with handle.http, whose call ends when the reload is done, expect alone is enough.',
  ),
  ...access,
});

const VerifyHttp = ruled(VerifyHttpFields, caNeedsHttps, {
  cel: 'has(self.equals) || has(self.expect)',
  message: 'verify.http needs equals or expect',
  holds: ({ equals, expect }) => equals !== undefined || expect !== undefined,
});

/** `spec.handle.verify`: how the sidecar checks that the app has really loaded the new config. */
export const Verify = ruled(
  z.object({
    workers: z
      .enum(['Renewed'])
      .optional()
      .describe(
        'A master with workers, such as nginx or haproxy, shows new workers after the signal. Only with handle.signal.',
      ),
    http: VerifyHttp.optional().describe(
      'The app says over HTTP what it runs. Asked until it is equal or the timeout is over.',
    ),
  }),
  exactlyOneOf(['workers', 'http'], 'verify must be exactly one of workers, http'),
);

const fileWatch = handleKind({
  schema: z.object({}),
  describe:
    'The app watches its files itself, so it gets no signal or request. verify.http checks whether it runs them. Without verify.http, readiness and the gates decide.',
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
      "From the start of a new pod's first container until it must be Ready. A duration from 1s to 1h.",
    );

const Restart = z.object({ timeout: restartTimeout() });

const keyPattern = ruled(
  z.string().min(1).max(253),
  matches(
    /^[-._a-zA-Z0-9]*[*]?[-._a-zA-Z0-9]*$/,
    'an entry of restartOn.keys must be a key of a source, such as listen.conf, with one * at most, such as listen.*',
  ),
);

const RestartOn = ruled(
  z.object({
    keys: setOf(z.array(keyPattern).min(1).max(64))
      .optional()
      .describe(
        'Keys of the sources, such as listen.conf. A * stands for any characters, such as in listen.*.',
      ),
    sources: setOf(z.array(z.string().max(263)).min(1).max(64))
      .optional()
      .describe(
        'Whole sources, such as ConfigMap/web. The sidecar leaves their volumes alone. Needs variables: true.',
      ),
    variables: z
      .boolean()
      .default(false)
      .describe(
        'The keys from which the pods take variables, too. Without it, pods that do so get no sidecar.',
      ),
    timeout: restartTimeout(),
  }),
  {
    cel: 'has(self.keys) || self.variables',
    message: 'restartOn must have keys, or variables: true',
    holds: ({ keys, variables }) => keys !== undefined || variables,
  },
  {
    cel: '!has(self.sources) || self.variables',
    message: 'restartOn.sources needs variables: true',
    holds: ({ sources, variables }) => sources === undefined || variables,
  },
);
export type RestartOn = z.output<typeof RestartOn>;

export const Handle = ruled(
  z.object({
    restart: Restart.optional().describe(
      'The app reads its config only as it starts, from files or variables: pods are replaced in waves. Needs no sidecar.',
    ),
    ...fieldsOfKinds(HANDLES),
    verify: Verify.optional().describe(
      'How the app proves that it runs the revision. Without it an ack says Delivered, never Confirmed.',
    ),
    timeout: durationField('timeout', { from: '1s', upTo: '10m' })
      .default('20s')
      .describe(
        'How long one try in one pod may take, with the reload and verify. A duration from 1s to 10m.',
      ),
    retries: z
      .int()
      .min(0)
      .max(10)
      .default(1)
      .describe('How often a pod tries again after a failed try.'),
    restartOn: RestartOn.optional().describe(
      'What the app reads only when it starts. An edit of these parts replaces pods. Any other edit reloads them.',
    ),
  }),
  exactlyOneOf(choices, `handle must be exactly one of ${choices.join(', ')}`),
  {
    cel: `!has(self.verify) || !has(self.verify.workers) || ${kindsWithWorkers.map((name) => `has(self.${name})`).join(' || ')}`,
    message: `handle.verify.workers goes with ${kindsWithWorkers.map((name) => `handle.${name}`).join(' or ')} only; with another handle use verify.http`,
    holds: (handle) =>
      handle.verify?.workers === undefined ||
      kindsWithWorkers.some((name) => handle[name] !== undefined),
  },
  {
    // After a signal or a swap, the app may still respond from its old config for some time.
    cel: `!has(self.verify) || !has(self.verify.http) || has(self.verify.http.equals) || ${kindsThatAnswerAfterReload.map((name) => `has(self.${name})`).join(' || ')}`,
    message: `handle.verify.http without equals goes with ${kindsThatAnswerAfterReload.map((name) => `handle.${name}`).join(' or ')} only: after a signal, an old answer would be taken for a new one`,
    holds: (handle) =>
      handle.verify?.http === undefined ||
      handle.verify.http.equals !== undefined ||
      kindsThatAnswerAfterReload.some((name) => handle[name] !== undefined),
  },
  {
    cel: '!has(self.restartOn) || !has(self.restart)',
    message:
      'handle.restartOn goes beside a handle that reloads: with handle.restart every edit replaces pods',
    holds: ({ restartOn, restart }) => restartOn === undefined || restart === undefined,
  },
);

type HandleSpec = z.output<typeof Handle>;

/** Returns the handle as the operator sends it to a sidecar, without `verify`. Throws for `restart`. */
export function handleToWire(handle: HandleSpec): { readonly kind: HandleName } {
  const { name, kind, spec } = findChosenKind(handle);
  return { ...kind.toWire(spec), kind: name };
}

/** Returns the keys of the logins and CAs that the sidecar needs to reload the app and to verify the reload. */
export function handleKeys(handle: HandleSpec): readonly MountedKey[] {
  if (handle.restart !== undefined) return [];
  const { kind, spec } = findChosenKind(handle);
  const request = handle.verify?.http;
  return [...(kind.mounts?.(spec) ?? []), ...(request === undefined ? [] : keysOf(request))];
}

/** Returns the name of an additional volume that the sidecar writes to, or null. */
export function writtenVolume(handle: HandleSpec): string | null {
  if (handle.restart !== undefined) return null;
  const { kind, spec } = findChosenKind(handle);
  return kind.writes?.(spec) ?? null;
}

/** Returns the process that the sidecar signals, with the name of the handle. Null if the handle sends no signal. */
export function signalTarget(
  handle: HandleSpec,
): (Target & { readonly handle: HandleName }) | null {
  if (handle.restart !== undefined) return null;
  const { name, kind, spec } = findChosenKind(handle);
  return kind.target === undefined ? null : { ...kind.target(spec), handle: name };
}

/** Returns the kind of the handle, and its name in `spec.handle`. Null for `restart`, which needs no sidecar. */
export function handleKindIn(
  handle: HandleSpec,
): { readonly name: HandleName; readonly kind: AnyKind } | null {
  return handle.restart === undefined ? findChosenKind(handle) : null;
}

function findChosenKind(handle: HandleSpec) {
  const [name, kind] = kinds.find(([each]) => handle[each] !== undefined) ?? [];
  if (name === undefined || kind === undefined)
    throw new Error('a handle is exactly one of its kinds: the API server lets no other in');
  return { name, kind, spec: handle[name] };
}

function kindsWith(property: 'hasWorkers' | 'respondsAfterReload'): readonly HandleName[] {
  return kinds.flatMap(([name, kind]) => (kind[property] ? [name] : []));
}
