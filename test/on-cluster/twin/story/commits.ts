/** The Git history that a story's steps make. Both twins are deployed from it. */

import { hash } from 'node:crypto';
import type { Shape } from './shape.ts';
import type { Change, Step, Story } from './story.ts';

/** The third commit names its config `v3` or `bad3`, and its image `v3`, `bad3` or `picky-v3`. */
export type Content = { readonly value: string; readonly image: string };
export type Commit = Shape & Content & { readonly configName: string; readonly checksum: string };

/** The newest commit comes first. */
export type History = readonly [Commit, ...Commit[]];

export const CONFIG_NAME = 'web-config';

export function isBad(version: string): boolean {
  return version.startsWith('bad');
}

/** A picky image crashes on the first config, as if it needed a new key. */
export function isMismatch({ image, value }: Content): boolean {
  return image.startsWith('picky') && value === 'v0';
}

export function isGood(content: Content): boolean {
  return !isBad(content.value) && !isBad(content.image) && !isMismatch(content);
}

export function beginHistory({ shape, steps }: Story): History {
  const usesKustomize = steps.some(({ text }) => text.includes('rename'));
  const configName = usesKustomize ? hashedName('v0') : CONFIG_NAME;
  return [
    { ...shape, value: shape.first, image: 'v0', configName, checksum: hash('sha256', 'v0') },
  ];
}

export function commitStep(history: History, step: Step): History {
  if (step.kind !== 'action') return history;
  const [head, ...older] = history;
  if (step.verb === 'scale') return [{ ...head, replicas: Number(step.argument) }, ...older];
  if (step.changes.length === 0) return history;
  const fields = step.changes.map((change) => changedFields(history, change));
  return [Object.assign({}, head, ...fields), ...history];
}

/** The head of the history at the start, and after each step. */
export function listHeads(story: Story): readonly Commit[] {
  let history = beginHistory(story);
  const heads = [history[0]];
  for (const step of story.steps) {
    history = commitStep(history, step);
    heads.push(history[0]);
  }
  return heads;
}

function changedFields(history: History, change: Change): Partial<Commit> {
  const [head, ...older] = history;
  if (change.kind === 'revert') return { ...older.find(isGood), replicas: head.replicas };
  if (change.kind === 'setting') return change.setting;
  const version = `${change.isBad ? 'bad' : 'v'}${history.length}`;
  switch (change.kind) {
    case 'edit':
      return { value: version };
    case 'release':
      return { value: version, checksum: hash('sha256', version) };
    case 'rename':
      return { value: version, configName: hashedName(version) };
    case 'image':
      return { image: version };
    case 'picky-image':
      return { image: `picky-${version}` };
  }
}

/** A name whose suffix has the length and the letters of kustomize's hash. */
function hashedName(value: string): string {
  const digits = hash('sha256', value).slice(0, 10);
  const suffix = digits.replaceAll(/./g, (digit) => 'gh2k456789mbcdtf'.charAt(parseInt(digit, 16)));
  return `${CONFIG_NAME}-${suffix}`;
}

/** Whether a step `begin`, such as `pause`, still waits for its `end`. */
export function isOpen(steps: readonly Step[], begin: string, ...ends: readonly string[]): boolean {
  const verbs = steps.flatMap((step): string[] => (step.kind === 'action' ? [step.verb] : []));
  return verbs.findLast((verb) => verb === begin || ends.includes(verb)) === begin;
}

/** The end of a story can be judged only if the person leaves good objects behind, as in Git. */
export function endsWell(story: Story): boolean {
  const { steps } = story;
  if (isOpen(steps, 'pause', 'resume')) return false;
  if (isOpen(steps, 'unlabel', 'label')) return false;
  if (isOpen(steps, 'undo', 'apply', 'replace', 'recreate', 'orphan')) return false;
  return isGood(steps.reduce(commitStep, beginHistory(story))[0]);
}
