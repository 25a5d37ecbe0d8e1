/** Validates the ReloadClasses and ReloadRequests in files. */

import type { z } from 'zod';
import { API_VERSION } from '../../crds/kind.ts';
import { checkExpressions } from '../../crds/re2.ts';
import { reloadClassKind } from '../../crds/reload-policy.ts';
import { reloadRequestKind } from '../../crds/reload-request.ts';
import { describeIssue, type LocatedObject, type Manifest, unknownFields } from './files.ts';

const OTHER_KINDS = [reloadClassKind, reloadRequestKind];

export type OtherObject = {
  readonly kind: string;
  readonly location: string;
  /** Such as `all.yaml, document 2: ReloadClass careful`. */
  readonly label: string;
  /** Undefined if the schema rejects the spec. */
  readonly spec: unknown;
  readonly problems: readonly string[];
};

/** Returns an empty list for any other kind. */
export function parseOtherKind({ location, value }: LocatedObject): readonly OtherObject[] {
  const { apiVersion, kind, metadata, spec: written } = value as Manifest;
  const schema = OTHER_KINDS.find((it) => it.kind === kind)?.spec;
  if (schema === undefined || (apiVersion ?? API_VERSION) !== API_VERSION) return [];
  const { data: spec, error } = schema.superRefine(checkExpressions).safeParse(written);
  const describe = (issue: z.core.$ZodIssue) =>
    describeIssue({ ...issue, path: ['spec', ...issue.path] }, value);
  const problems = [
    ...(apiVersion === undefined ? [`apiVersion is missing: write ${API_VERSION}`] : []),
    ...(error?.issues.map(describe) ??
      unknownFields(written, spec, 'spec').map((field) => `${field} is not a field of this kind`)),
  ];
  const label = `${location}: ${kind} ${metadata?.name ?? 'without a name'}`;
  return [{ kind, location, label, spec, problems }];
}
