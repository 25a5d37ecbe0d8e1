/** The basic fields that all kinds use. Each call returns a new schema. */

import { z } from 'zod';

/** A string needs a maximum length, because the API server estimates the cost of rules from it. */
export const textField = (maxLength: number) => z.string().max(maxLength);

export const nonEmptyText = (maxLength: number) => z.string().min(1).max(maxLength);

export const count = () => z.int().min(0);

export const positiveInt = () => z.int().min(1);

/** Keeps an object as the user wrote it. The API server prunes none of its fields. */
export const unvalidatedObject = () =>
  z.looseObject({}).meta({ 'x-kubernetes-preserve-unknown-fields': true });
