/** Schemas for names that Kubernetes restricts: objects, containers, data keys and labels. */

import { z } from 'zod';
import { matches, ruled } from './rule.ts';

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
export const DNS_LABEL = new RegExp(`^${LABEL}$`);
const DNS_NAME = new RegExp(`^${LABEL}(\\.${LABEL})*$`);
/** A key of a ConfigMap or Secret must not be `.`, and must not begin with `..`. */
const DATA_KEY = /^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$/;

/** The name of an object in the API, such as a ConfigMap's. */
export function objectName(field: string) {
  return ruled(z.string().min(1).max(253), matches(DNS_NAME, `${field} must be an object's name: lower case letters, digits, - and .`));
}

export function containerName(field: string) {
  return ruled(z.string().min(1).max(63), matches(DNS_LABEL, `${field} must be a container's name: lower case letters, digits and -`));
}

/** A key of a ConfigMap or Secret, which is a file's name. */
export function dataKey(field: string) {
  return ruled(
    z.string().min(1).max(253),
    matches(DATA_KEY, `${field} must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front`),
  );
}

/** The annotation of a source that repeats its policy's `spec.change`. */
export const CHANGE = 'fleetreload.dev/change';
export const CHANGE_MAX = 128;

export function changeName() {
  return z.string().min(1).max(CHANGE_MAX);
}

export const LABEL_KEY = /^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/;
export const LABEL_KEY_MAX = 317;
const LABEL_VALUE = /^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$/;

export function labelKey(field: string, example: string) {
  return ruled(z.string().max(LABEL_KEY_MAX), matches(LABEL_KEY, `${field} must be a label's key such as ${example}`));
}

export function labelValue(field: string) {
  return ruled(z.string().max(63), matches(LABEL_VALUE, `${field}: a label's value has letters, digits, -, _ and . only`));
}
