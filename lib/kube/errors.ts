/** The errors of requests to the API server, and the backoff after them. */

/**
 * Why a request failed. These are the API server's reasons that callers look at. There are others,
 * and codes of the network, such as ECONNREFUSED.
 */
export type ErrorReason =
  | 'NotFound'
  | 'AlreadyExists'
  | 'Conflict'
  | 'Invalid'
  | 'Forbidden'
  /**
   * The namespace is being deleted, so nothing can be created there. The API server says Forbidden,
   * with this as its cause.
   */
  | 'NamespaceTerminating'
  | 'Expired'
  | 'Gone'
  | 'TooManyRequests'
  | 'Timeout'
  /** Our own: the answer is over `maxSize`. */
  | 'AnswerTooLarge'
  /** Our own: a 404 for a kind or API version that the cluster does not serve. */
  | 'UnknownKind'
  | (string & {});

/** The API server's body of an error response, or of an ERROR line in a watch. */
export type ApiStatus = {
  readonly kind: 'Status';
  readonly code?: number;
  readonly reason?: string;
  readonly message?: string;
  readonly details?: {
    /** The object's name; absent where the server does not know the kind. */
    readonly name?: string;
    readonly retryAfterSeconds?: number;
    readonly causes?: readonly {
      readonly reason?: string;
      readonly field?: string;
      readonly message?: string;
    }[];
  };
};

/** These appear in `details.causes`. They are more specific than `reason`, so they replace it. */
const VERSION_TOO_LARGE = 'ResourceVersionTooLarge';
const NAMESPACE_TERMINATING = 'NamespaceTerminating';

type ErrorDetails = {
  /** Begins the message, such as `GET /api/v1/pods: 403 Forbidden`. Only logs need it. */
  readonly prefix?: string;
  readonly status: number | null;
  readonly reason: ErrorReason;
  readonly retryAfterMs?: number | null;
  readonly cause?: unknown;
};

/**
 * The error that all requests throw. Only an abort by the caller's own signal throws that signal's
 * reason.
 */
export class KubeError extends Error {
  override readonly name = 'KubeError';
  /**
   * `outage`: there was no answer, or the server cannot answer now (429, 5xx). `refusal`: the
   * server understood, and said no.
   */
  readonly kind: 'outage' | 'refusal';
  /** The HTTP status; null where no answer came. */
  readonly status: number | null;
  readonly reason: ErrorReason;
  /** The server's Retry-After, in ms. */
  readonly retryAfterMs: number | null;
  /** The message without its prefix, for users: `pods is forbidden`. */
  readonly summary: string;

  constructor(summary: string, details: ErrorDetails) {
    super(details.prefix ? `${details.prefix}: ${summary}` : summary, { cause: details.cause });
    this.summary = summary;
    this.kind =
      details.status === null || details.status === 429 || details.status >= 500
        ? 'outage'
        : 'refusal';
    this.status = details.status;
    this.reason = details.reason;
    this.retryAfterMs = details.retryAfterMs ?? null;
  }
}

/** Whether this is a KubeError with one of these reasons. */
export function isKube(error: unknown, ...reasons: readonly ErrorReason[]): error is KubeError {
  return error instanceof KubeError && reasons.includes(error.reason);
}

/**
 * For `.catch`: turns a KubeError with one of these reasons into null, and throws all other errors
 * again.
 */
export function nullIf(...reasons: readonly ErrorReason[]): (error: unknown) => null {
  return (error) => {
    if (isKube(error, ...reasons)) return null;
    throw error;
  };
}

/**
 * Whether the API server rejected the request for a reason that a person must fix. A conflict (409)
 * does not count, because a retry resolves it. Nor does a namespace that is being deleted.
 */
export function isRefused(error: unknown): error is KubeError {
  return (
    error instanceof KubeError &&
    error.kind === 'refusal' &&
    error.status !== 409 &&
    error.reason !== NAMESPACE_TERMINATING
  );
}

/**
 * The resourceVersion is too old (410), or too new (etcd was restored from a backup). The caller
 * must list again.
 */
export function isExpired(error: unknown): boolean {
  return error instanceof KubeError && (error.status === 410 || error.reason === VERSION_TOO_LARGE);
}

/**
 * Builds the error for an error response. `request` is such as `GET /api/v1/pods`. `retryAfter` is
 * the Retry-After header.
 */
export function refusalOf(
  request: string,
  httpStatus: number,
  status: ApiStatus | null,
  retryAfter?: string | null,
): KubeError {
  const code = status?.code ?? httpStatus;
  const reason = reasonOf(code, status);
  const seconds = status?.details?.retryAfterSeconds ?? Number(retryAfter || Number.NaN);
  const message = safeMessage(request, code, status);
  return new KubeError(message || `${code} ${reason}`, {
    prefix: message ? `${request}: ${code} ${reason}` : request,
    // An ERROR line without a code of 400 or more says nothing, so it counts as an outage.
    status: code >= 400 ? code : null,
    reason,
    retryAfterMs: Number.isFinite(seconds) ? seconds * 1000 : null,
  });
}

function reasonOf(code: number, status: ApiStatus | null): ErrorReason {
  const cause = [VERSION_TOO_LARGE, NAMESPACE_TERMINATING].find((known) =>
    status?.details?.causes?.some(({ reason }) => reason === known),
  );
  if (cause !== undefined) return cause;
  if (code === 404 && !status?.details?.name) return 'UnknownKind';
  // A `test` of a JSON patch failed. A schema violation is a 422 too, but it names the object.
  if (code === 422 && !status?.details?.name && !status?.details?.causes) return 'Conflict';
  return status?.reason || `HTTP${code}`;
}

/** The error for a request that got no usable answer. `request` is such as `GET /api/v1/pods`. */
export function unanswered(request: string, reason: ErrorReason, summary: string): KubeError {
  return new KubeError(summary, { prefix: request, status: null, reason });
}

/** The network failed: refused, reset, timed out, or a wrong certificate. */
export function outageOf(request: string, error: unknown): KubeError {
  const reason = (error as { code?: string }).code ?? 'NoAnswer';
  const details = { prefix: request, status: null, reason, cause: error };
  return new KubeError(`no answer: ${sayNetworkError(error)}`, details);
}

/** The words for the `cause` of an outage, such as `connect ECONNREFUSED 127.0.0.1:1`. */
export function sayNetworkError(error: unknown): string {
  const { code, message } = error as { code?: string; message?: string };
  // Node's advice does not help, because the credentials name the CA.
  return message?.replace(/; if the root CA is installed locally.*/, '') || code || String(error);
}

/**
 * The `cause` of an outage that may not be the API server's fault: the credentials cannot be read,
 * or a request through a proxy has failed. It keeps the `code` of the original error.
 */
export class AccessError extends Error {
  readonly part: 'credentials' | 'proxy';
  readonly code: string | undefined;

  constructor(part: AccessError['part'], message: string, cause: unknown) {
    super(message, { cause });
    this.part = part;
    this.code = (cause as { code?: string }).code;
  }
}

/** The part of a denial that names the webhook or policy. The rest may quote the object. */
const DENIAL =
  /admission webhook "[^"]*" denied the request|ValidatingAdmissionPolicy '[^']*' with binding '[^']*' denied request/;

/**
 * Returns the server's message. A message about a Secret may quote it, so only the invalid fields
 * or the denying webhook are named.
 */
function safeMessage(request: string, code: number, status: ApiStatus | null): string {
  const message = status?.message ?? '';
  const isAboutSecret = /\/secrets(\/|\?|$)/.test(request);
  if (!isAboutSecret) return message;
  const denial = DENIAL.exec(message);
  if (denial) return denial[0];
  const isValidationError = code === 400 || code === 422;
  if (!isValidationError)
    return message.replace(/(denied (?:the )?request|failed calling webhook).*$/s, '$1');
  const fields = (status?.details?.causes ?? []).flatMap((cause) => cause.field ?? []);
  return fields.join(', ');
}

/**
 * Exponential backoff from `baseMs` to `maxMs`. Jitter takes off up to half of the wait, so that
 * clients do not all retry at once.
 */
export function backoffMs(failures: number, { baseMs, maxMs, random }: Backoff): number {
  const full = Math.min(maxMs, baseMs * 2 ** Math.max(0, Math.min(failures - 1, 30)));
  return Math.round(full * (0.5 + random() / 2));
}

export type Backoff = {
  readonly baseMs: number;
  readonly maxMs: number;
  /** 0 to 1, such as Math.random. */
  readonly random: () => number;
};
