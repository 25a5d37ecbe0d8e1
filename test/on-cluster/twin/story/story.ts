/**
 * Parses and formats the test cases of `make suite NAME=twin`, which are called stories. An example
 * is `replicas=2 pdb=min1 : bad-edit 5 scale=0 rest revert`. The setup comes before the colon, and
 * the steps after it. ../README.md explains each word.
 */

import { findConflict, formatShape, parseSetting, type Shape, USUAL_SHAPE } from './shape.ts';

export type Story = { readonly shape: Shape; readonly steps: readonly Step[] };

export type Step = { readonly text: string } & (
  | { readonly kind: 'wait'; readonly seconds: number }
  | { readonly kind: (typeof PLAIN_STEPS)[number] }
  | { readonly kind: 'refusal'; readonly write: RefusedWrite | null }
  | { readonly kind: 'stall'; readonly request: StalledRequest }
  | { readonly kind: 'outage'; readonly verb: OutageVerb; readonly argument: string }
  | Action
);

const PLAIN_STEPS = ['rest', 'lease', 'write', 'migrate', 'rollout-status', 'reload-wait'] as const;

/** What a person does to both twins. `changes` are one commit, which `verb` then delivers. */
export type Action = {
  readonly kind: 'action';
  readonly changes: readonly Change[];
  readonly verb: ActionVerb;
  readonly argument: string;
};

export type Change =
  | { readonly kind: (typeof CHANGES)[number]; readonly isBad: boolean }
  | { readonly kind: 'revert' }
  | { readonly kind: 'again' }
  | { readonly kind: 'revoke' }
  | { readonly kind: 'revoke-all' }
  | { readonly kind: 'setting'; readonly setting: Partial<Shape> };

const CHANGES = ['edit', 'release', 'rename', 'image', 'picky-image'] as const;

/** The writes of Fleet Reload that `refuse=` can name. `allow` ends the refusal. */
export type RefusedWrite = (typeof WRITES)[number];
export const WRITES = [
  'status',
  'copies',
  'patches',
  'evictions',
  'deletes',
  'sets',
  'all',
] as const;

/** The requests of the operator that `stall=` can name. */
export type StalledRequest = (typeof STALLED_REQUESTS)[number];
const STALLED_REQUESTS = ['delete', 'eviction'] as const;

const NOTHING = /^$/;
const NUMBER = /^\d+$/;
const POD = /^(oldest|newest)$/;

/** Each verb, with what may follow its `=`. */
export type ActionVerb = keyof typeof ACTIONS;
const ACTIONS = {
  apply: NOTHING,
  replace: NOTHING,
  recreate: NOTHING,
  orphan: NOTHING,
  restart: NOTHING,
  undo: NOTHING,
  pause: NOTHING,
  resume: NOTHING,
  scale: NUMBER,
  delete: POD,
  evict: POD,
  crash: NOTHING,
  unlabel: NOTHING,
  label: NOTHING,
  'delete-old-sets': NOTHING,
};

export const RECREATING: readonly ActionVerb[] = ['replace', 'recreate'];
/** These verbs write Git's template to the cluster. */
export const DEPLOYING: readonly ActionVerb[] = [...RECREATING, 'orphan', 'apply'];

export type OutageVerb = keyof typeof OUTAGES;
const OUTAGES = {
  operator: NUMBER,
  webhook: NUMBER,
  upgrade: NOTHING,
  uninstall: NOTHING,
  meet: NOTHING,
};

/** Throws for a mistake, so that no cluster is needed to find it. */
export function parseStory(text: string): Story {
  const [settings, steps, more] = text.split(':').map((part) => part.match(/\S+/g) ?? []);
  if (!settings || !steps || more) throw new Error(`"${text}" is not "shape : steps"`);
  const shape: Shape = Object.assign({}, USUAL_SHAPE, ...settings.map(parseSetting));
  const conflict = findConflict(shape);
  if (conflict !== null) throw new Error(`"${text}" cannot be played: ${conflict}`);
  return { shape, steps: steps.map(parseStep) };
}

export function formatStory({ shape, steps }: Story): string {
  return [...formatShape(shape), ':', ...steps.map(({ text }) => text)].join(' ');
}

export function parseStep(text: string): Step {
  if (/^\d+(\.\d+)?$/.test(text)) return { text, kind: 'wait', seconds: Number(text) };
  const kind = PLAIN_STEPS.find((it) => text === it);
  if (kind) return { text, kind };
  const write = WRITES.find((it) => text === `refuse=${it}`) ?? null;
  if (write !== null || text === 'allow') return { text, kind: 'refusal', write };
  const request = STALLED_REQUESTS.find((it) => text === `stall=${it}`);
  if (request) return { text, kind: 'stall', request };
  const outage = parseVerb(OUTAGES, text);
  if (outage) return { text, kind: 'outage', ...outage };

  const words = text.split('+');
  const action = parseVerb(ACTIONS, words.at(-1) ?? '');
  const changes = (action ? words.slice(0, -1) : words).map(parseChange);
  return { text, kind: 'action', changes, verb: 'apply', argument: '', ...action };
}

function parseVerb<Verb extends string>(verbs: Record<Verb, RegExp>, word: string) {
  const [verb, argument = ''] = word.split('=') as [Verb, string?];
  const isKnown = Object.hasOwn(verbs, verb) && verbs[verb].test(argument);
  return isKnown ? { verb, argument } : null;
}

function parseChange(word: string): Change {
  if (word === 'revert' || word === 'again') return { kind: word };
  if (word === 'revoke' || word === 'revoke-all') return { kind: word };
  const kind = CHANGES.find((it) => word === it || word === `bad-${it}`);
  if (kind) return { kind, isBad: word !== kind };
  return { kind: 'setting', setting: parseSetting(word) };
}

export function hasChange({ changes }: Action, kind: Change['kind']): boolean {
  return changes.some((it) => it.kind === kind);
}

/** Whether the action may change the pod template. */
export function changesTemplate({ verb, changes }: Action): boolean {
  const isBare = ({ kind }: Change) => ['edit', 'revoke', 'revoke-all'].includes(kind);
  return verb === 'undo' || verb === 'restart' || !changes.every(isBare);
}

/** Whether the action itself removes or stops pods, or asks for more. */
export function takesPods({ verb }: Action): boolean {
  return [...RECREATING, 'scale', 'delete', 'evict', 'crash', 'delete-old-sets'].includes(verb);
}

/**
 * The steps that hit the whole cluster, such as `operator=0 operator=2`. Empty for most stories.
 */
export function formatOutages({ steps }: Story): string {
  return steps.flatMap(({ kind, text }) => (kind === 'outage' ? text : [])).join(' ');
}
