/** Validates the JSON frames that sidecars send. lib/protocol/protocol.ts explains each field. */

import { z } from 'zod';
import { LOGIN_FAULTS } from '../../crds/access.ts';
import {
  type Epoch,
  type FromSidecar,
  MAX_REVISION_FILES,
  OBSTACLES,
  PROOFS,
  PROTOCOL_VERSION,
  type SourcePath,
} from '../../lib/protocol/protocol.ts';
import { MAX_REPORTED_FILES, MAX_SAME_PERIODS, READ_STATES } from '../../lib/protocol/reads.ts';
import { isObject, parseJson } from '../../lib/text/json.ts';
import { escaped, escapedStart } from '../../lib/text/one-line.ts';
import { MAX_NAMED } from './send-files.ts';

/**
 * A text frame from a sidecar. Sidecars are not trusted, so every field is checked, and texts are
 * cut and escaped.
 */
type ParsedFrame =
  | { readonly kind: 'frame'; readonly frame: FromSidecar }
  | { readonly kind: 'other version'; readonly theirs: number }
  /** `message` names the field, and never quotes the frame. */
  | { readonly kind: 'unreadable'; readonly message: string };

/**
 * A longer frame ends the stream. The longest valid frame is a `want`, in which a sidecar requests
 * files.
 */
export const MAX_FRAME_BYTES = 64 * 1024;

export function parseFrame(bytes: Buffer): ParsedFrame {
  const json = parseJson(bytes.toString('utf8'));
  const greeting =
    isObject(json) && json.type === 'hello' ? helloOfAnyVersionSchema.safeParse(json) : null;
  // The hello of another version may look different, so its version is read first.
  if (greeting?.success && greeting.data.protocol !== PROTOCOL_VERSION)
    return { kind: 'other version', theirs: greeting.data.protocol };

  const parsed = frameSchema.safeParse(json);
  if (parsed.success) return { kind: 'frame', frame: parsed.data };
  const path = parsed.error.issues[0]?.path.join('.');
  return { kind: 'unreadable', message: path ? `unreadable frame: ${path}` : 'unreadable frame' };
}

const MAX_MESSAGE_LENGTH = 1024;

const nonNegativeInt = z.int().min(0);
const safeText = z.string().transform((text) => escapedStart(text, MAX_MESSAGE_LENGTH));
const agoMs = z.number().min(0);
const mark = z.literal(true).optional();
const refusalMarks = {
  isLoginFailure: mark,
  isAppDown: mark,
  obstacle: z.enum(OBSTACLES).optional(),
  // Clauses only shape an explanation, so those of a newer sidecar must not end the stream.
  clauses: z
    .array(z.object({ kind: z.enum(['Plain', 'Back']), semicolons: z.int().min(1).optional() }))
    .min(1)
    .max(4)
    .optional()
    .catch(undefined),
};
const sha256 = z.string().regex(/^[0-9a-f]{64}$/);
const revision = z.string().regex(/^[-.a-z0-9]{1,253}$/);
const attempt = z.string().regex(/^[-.a-zA-Z0-9]{1,63}$/);
const tryFields = { content: sha256, revision, attempt };
/** How the sidecar knows that the app has the revision. */
const proof = z.enum(PROOFS);
const epoch: z.ZodType<Epoch> = z.tuple([nonNegativeInt, nonNegativeInt]).readonly();
const source = z
  .string()
  .regex(/^(configmaps|secrets)\/[-.a-z0-9]{1,253}$/)
  .transform((path) => path as SourcePath);

const fileName = z
  .string()
  .regex(/^(configmaps|secrets)\/[-.a-z0-9]{1,253}\/[-._a-zA-Z0-9]{1,253}$/);
const readsFields = {
  content: sha256,
  files: z
    .array(
      z.object({
        file: fileName,
        state: z.enum(READ_STATES),
        agoMs,
        firstAgoMs: agoMs,
        sameAgoMs: z
          .array(z.object({ from: agoMs, to: agoMs }))
          .max(MAX_SAME_PERIODS)
          .optional(),
        isEarlier: mark,
      }),
    )
    .max(MAX_REPORTED_FILES),
  readAgoMs: agoMs.optional(),
  startOnly: z.array(fileName).max(MAX_REPORTED_FILES),
  isSame: mark,
  isBlind: mark,
};

const helloOfAnyVersionSchema = z.object({ type: z.literal('hello'), protocol: z.number() });

const helloSchema = z.object({
  type: z.literal('hello'),
  protocol: z.literal(PROTOCOL_VERSION),
  sidecar: z.string().max(64).transform(escaped),
  epoch: epoch.nullable(),
  running: z.object({ content: sha256, revision: revision.nullable(), proof, agoMs }).nullable(),
  refused: z.object({ ...tryFields, message: safeText, agoMs, ...refusalMarks }).nullable(),
  trying: z.object(tryFields).nullable(),
  booted: z.boolean(),
  trusts: sha256.nullable(),
  reads: z.object(readsFields).optional(),
});

const wantSchema = z.object({
  type: z.literal('want'),
  epoch,
  files: z.union([
    z.array(z.object({ source, key: z.string().regex(/^[-._a-zA-Z0-9]{1,253}$/) })).max(MAX_NAMED),
    z.array(nonNegativeInt).max(MAX_REVISION_FILES),
    z.literal('list'),
  ]),
});

const ackSchema = z.object({
  type: z.literal('ack'),
  epoch,
  revision,
  content: sha256,
  attempt,
  outcome: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('applied'), proof, agoMs }),
    z.object({
      kind: z.literal('refused'),
      message: safeText,
      agoMs,
      seen: epoch.optional(),
      ...refusalMarks,
    }),
  ]),
  running: sha256.nullable(),
  firedAt: z.number().nullable(),
  tookMs: z.number().min(0).nullable(),
});

const reloadingSchema = z.object({ type: z.literal('reloading'), ...tryFields });

const servingSchema = z.object({ type: z.literal('serving'), content: sha256 });

const readsSchema = z.object({ type: z.literal('reads'), ...readsFields });

const gateAnswerSchema = z.object({
  type: z.literal('answer'),
  id: nonNegativeInt,
  wrong: safeText.nullable(),
  login: z.enum(LOGIN_FAULTS).optional(),
  isUnrun: mark,
});

const checkedSchema = z.object({
  type: z.literal('checked'),
  digest: z.string().regex(/^[0-9a-f]{16}$/),
  fault: safeText.nullable(),
});

/** The compiler checks here that each schema matches the type of its frame. */
const frameSchema: z.ZodType<FromSidecar> = z.compile(
  z.discriminatedUnion('type', [
    helloSchema,
    wantSchema,
    ackSchema,
    reloadingSchema,
    servingSchema,
    readsSchema,
    gateAnswerSchema,
    checkedSchema,
  ]),
  { strict: true },
);
