/** Validators for the fields of a frame from the operator. Each one throws an error that names the invalid field, and never shows its value. */

import { isSourcePath } from '../files/key-rules.ts';
import type { SourcePath } from '../../lib/protocol/protocol.ts';

export type Fields = Readonly<Record<string, unknown>>;

export function object(value: unknown, name: string): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw new Error(`${name} is no object`);
  return { ...value };
}

export function list(value: unknown, name: string, max: number): readonly unknown[] {
  if (!Array.isArray(value) || value.length > max) throw new Error(`${name} is no list of at most ${max}`);
  return value;
}

export function string(value: unknown, name: string, max: number): string {
  if (typeof value !== 'string' || value.length > max) throw new Error(`${name} is no string of at most ${max} characters`);
  return value;
}

export function integer(value: unknown, name: string, min: number, max: number): number {
  if (typeof value !== 'number' || !Number.isInteger(value) || value < min || value > max)
    throw new Error(`${name} is no whole number from ${min} to ${max}`);
  return value;
}

export function boolean(value: unknown, name: string): boolean {
  if (typeof value !== 'boolean') throw new Error(`${name} is neither true nor false`);
  return value;
}

export function oneOf<T extends string>(value: unknown, name: string, allowed: readonly T[]): T {
  const found = allowed.find((each) => each === value);
  if (found === undefined) throw new Error(`${name} is none of ${allowed.join(', ')}`);
  return found;
}

export function path(value: unknown): string {
  const text = string(value, 'path', 2048);
  if (!text.startsWith('/')) throw new Error('path does not begin with /');
  return text;
}

export function sourcePath(value: unknown): SourcePath {
  const text = string(value, 'source', 300);
  if (!isSourcePath(text)) throw new Error('source is no configmaps/NAME or secrets/NAME');
  return text;
}
