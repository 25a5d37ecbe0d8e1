/**
 * `scheme`, `ca`, `auth` and `expect` say how a request reaches an app. `handle.http`,
 * `verify.http` and `gates.http` share them. The sidecar imports this file, so it must not import
 * zod. The schemas are in http.ts.
 */

/** `configmaps/NAME` or `secrets/NAME`. */
export type SourcePath = `configmaps/${string}` | `secrets/${string}`;

/** A key of a ConfigMap or Secret that is mounted only into the sidecar. */
export type MountedKey = { readonly source: SourcePath; readonly key: string };

/**
 * The scheme, CA and login of a request, and the expected response. `auth` has only the name of a
 * Secret, never a password.
 */
export type Access = {
  readonly scheme: 'HTTP' | 'HTTPS';
  readonly ca: MountedKey | null;
  readonly auth: Login | null;
  readonly expect: Expect;
};

/** A login whose Secret goes into a header as it is. */
export type FixedLogin = { readonly type: (typeof FIXED_LOGINS)[number]; readonly secret: string };

export type Login =
  | FixedLogin
  | { readonly type: 'Certificate'; readonly secret: string }
  | { readonly type: 'OAuth2'; readonly secret: string; readonly oauth2: OAuth2 };

export type OAuth2 = {
  readonly scopes: readonly string[];
  readonly endpointParams: Readonly<Record<string, string>>;
  readonly ca: MountedKey | null;
};

/**
 * `unavailable`: there was no login to send, as when the token server is down. `rejected`: the app
 * did not accept it.
 */
export const LOGIN_FAULTS = ['unavailable', 'rejected'] as const;
export type LoginFault = (typeof LOGIN_FAULTS)[number];

/**
 * Describes a good response. A null `status` accepts any 2xx. A null `jsonPath` selects the whole
 * body. A null `matches` accepts any value.
 */
export type Expect = {
  readonly status: readonly number[] | null;
  readonly jsonPath: string | null;
  /** A regular expression in RE2 syntax. */
  readonly matches: string | null;
};

export const SCHEMES = ['HTTP', 'HTTPS'] as const;
/** The keys that a Secret must have for each type of login. */
const LOGIN_KEYS = {
  Basic: ['username', 'password'],
  Bearer: ['token'],
  OAuth2: ['clientId', 'clientSecret', 'tokenUrl'],
  Certificate: ['tls.crt', 'tls.key'],
} as const;
export const FIXED_LOGINS = ['Basic', 'Bearer'] as const;
export const LOGINS = [...FIXED_LOGINS, 'OAuth2', 'Certificate'] as const;

type KeyRef = { readonly name: string; readonly key: string };
/** The same fields as users write them in a policy. */
export type AccessSpec = {
  readonly scheme: (typeof SCHEMES)[number];
  readonly ca?:
    | { readonly configMap?: KeyRef | undefined; readonly secret?: KeyRef | undefined }
    | undefined;
  readonly auth?: LoginSpec | undefined;
  readonly expect?: { readonly [Field in keyof Expect]?: Expect[Field] | undefined } | undefined;
};

type LoginSpec = {
  readonly type: (typeof LOGINS)[number];
  readonly secret: { readonly name: string };
  readonly oauth2?:
    | {
        readonly scopes?: OAuth2['scopes'] | undefined;
        readonly endpointParams?:
          | readonly { readonly name: string; readonly value: string }[]
          | undefined;
        readonly ca?: AccessSpec['ca'];
      }
    | undefined;
};

/**
 * Converts the policy's fields into the form that the operator sends to a sidecar. An absent field
 * becomes null.
 */
export function accessToWire({ scheme, ca, auth, expect }: AccessSpec): Access {
  return {
    scheme,
    ca: caOf(ca),
    auth: auth === undefined ? null : loginToWire(auth),
    expect: expectToWire(expect),
  };
}

export function loginToWire({ type, secret: { name: secret }, oauth2 = {} }: LoginSpec): Login {
  if (type !== 'OAuth2') return { type, secret };
  const { scopes = [], endpointParams: params = [], ca } = oauth2;
  const endpointParams = Object.fromEntries(params.map(({ name, value }) => [name, value]));
  return { type, secret, oauth2: { scopes, endpointParams, ca: caOf(ca) } };
}

export function expectToWire({
  status = null,
  jsonPath = null,
  matches = null,
}: AccessSpec['expect'] = {}): Expect {
  return { status, jsonPath, matches };
}

/** Returns the keys that must be mounted for this request: its CA and its login. */
export function keysOf(spec: AccessSpec): readonly MountedKey[] {
  return accessKeys(accessToWire(spec));
}

export function accessKeys({ ca, auth }: Access): readonly MountedKey[] {
  const cas = [ca, auth?.type === 'OAuth2' ? auth.oauth2.ca : null].filter((key) => key !== null);
  return [...cas, ...(auth === null ? [] : loginKeys(auth))];
}

export function loginKeys({ type, secret }: Login): readonly MountedKey[] {
  return LOGIN_KEYS[type].map((key) => ({ source: `secrets/${secret}`, key }));
}

function caOf(ca: AccessSpec['ca']): MountedKey | null {
  if (ca?.configMap !== undefined)
    return { source: `configmaps/${ca.configMap.name}`, key: ca.configMap.key };
  return ca?.secret === undefined
    ? null
    : { source: `secrets/${ca.secret.name}`, key: ca.secret.key };
}

/** The keys of a Secret that signs requests to a bucket. The sidecar reads them in this order. */
export const SIGNING_KEYS = ['accessKeyId', 'secretAccessKey'] as const;

export function signingKeys(secret: string): readonly MountedKey[] {
  return SIGNING_KEYS.map((key) => ({ source: `secrets/${secret}`, key }));
}

/** The values that fields of handles can have. The sidecar checks them too. */
export const SIGNALS = ['SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

export const METHODS = ['POST', 'PUT', 'GET'] as const;

/** The protocols of model servers. */
export const SERVER_NAMES = ['Triton', 'V2', 'vLLM', 'TensorFlow', 'RayServe', 'HTTP'] as const;
export type ServerName = (typeof SERVER_NAMES)[number];
