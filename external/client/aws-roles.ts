/**
 * Gets the credentials of an AWS role for a ServiceAccount of the ExternalConfig's namespace: a
 * TokenRequest, and then AssumeRoleWithWebIdentity at AWS STS. The SDK's default providers are
 * never used: they would find the identity of our own pod or node.
 */

import type { V1ObjectMeta, V1TokenRequestStatus } from '@kubernetes/client-node';
import { z } from 'zod';
import { SEND_TO } from '../../lib/access/secret-keys.ts';
import type { Locate } from '../../lib/http/egress.ts';
import type { HttpClient } from '../../lib/http/http-client.ts';
import type { ApiFields, ApiJson } from '../../lib/kube/api-types.ts';
import { type Kube, pathOf } from '../../lib/kube/client.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { Problem } from '../../lib/text/problem.ts';
import { type Refused, RefusedError, type Role, refused } from '../presets/preset.ts';

/**
 * Returns the access key's id, its secret, and the session token. `origin` is the server that they
 * are for. Throws if the API server fails.
 */
export type AssumeRole = (
  role: Role,
  origin: string,
  namespace: string,
) => Promise<readonly string[] | Refused>;

type Options = {
  readonly kube: Pick<Kube, 'get' | 'create'>;
  readonly ask: HttpClient;
  readonly locate: Locate;
  readonly now?: () => number;
};

const SERVICE_ACCOUNTS = { apiVersion: 'v1', plural: 'serviceaccounts' };
/** The annotation that EKS and External Secrets read. */
const ROLE_ARN = 'eks.amazonaws.com/role-arn';
const ROLE_ARN_FORMAT = /^arn:[-a-z]+:iam::[0-9]{12}:role\/[!-~]{1,600}$/;
/**
 * The audience is fixed, so the token that we send to AWS cannot be used to call the Kubernetes
 * API.
 */
const AUDIENCE = 'sts.amazonaws.com';
/** Kubernetes allows no shorter lifetime. */
const TOKEN_LIFETIME_S = 600;
/**
 * The region becomes part of the STS hostname, so it must be validated. The region `s3` would send
 * the token to an S3 bucket named `sts`, which anybody could own.
 */
const AWS_REGION = /^[a-z]{2,4}(-[a-z]+)+-[0-9]{1,2}$/;
/**
 * Credentials are valid for an hour. They are renewed long before, so that a clock that is off does
 * no harm.
 */
const CREDENTIALS_CACHE_MS = 30 * 60_000;
const STS_TIMEOUT_MS = 10_000;
const MAX_ANSWER_BYTES = 64 * 1024;

type ServiceAccount = { readonly metadata: ApiFields<V1ObjectMeta, 'annotations', 'uid'> };
type Session = { readonly until: number; readonly login: Promise<readonly string[] | Refused> };

/**
 * Keeps credentials for CREDENTIALS_CACHE_MS.
 * The ServiceAccount is read for each request, so removing an annotation or a permission takes
 * effect immediately.
 */
export function createAssumeRole({ kube, ask, locate, now = Date.now }: Options): AssumeRole {
  const sessions = new Map<string, Session>();
  const noLogin = (message: string) => refused('LoginMissing', message);
  return async ({ serviceAccount: name, region }, origin, namespace) => {
    if (!AWS_REGION.test(region))
      return noLogin(`${region} is not an AWS region, so it has no roles`);
    try {
      const account = await kube.get<ServiceAccount>(pathOf(SERVICE_ACCOUNTS, { namespace, name }));
      if (account === null) return noLogin(`ServiceAccount ${name} does not exist: create it`);
      const { uid, annotations: { [SEND_TO]: origins = '', [ROLE_ARN]: roleArn = '' } = {} } =
        account.metadata;
      // The ServiceAccount must list the server that gets its credentials.
      const isAllowed = origins
        .split(',')
        .some((allowed) => allowed.trim().replace(/\/$/, '') === origin);
      if (!isAllowed)
        return noLogin(
          `ServiceAccount ${name} does not let its role be used at ${origin}: annotate it with ${SEND_TO}=${origin}`,
        );
      if (!ROLE_ARN_FORMAT.test(roleArn))
        return noLogin(`ServiceAccount ${name} names no role: annotate it with ${ROLE_ARN}`);

      const id = JSON.stringify([namespace, name, uid, roleArn, region]);
      return await cachedLogin(id, () => startSession(namespace, name, roleArn, region));
    } catch (error) {
      if (!isKube(error, 'Forbidden')) throw error;
      return noLogin(
        `permission is missing for ServiceAccount ${name}: list it in the chart's value externalConfig.awsServiceAccounts`,
      );
    }
  };

  /** Concurrent requests share one login. A failed login is removed from the cache. */
  function cachedLogin(id: string, logIn: () => Session['login']): Session['login'] {
    for (const [cachedId, { until }] of sessions) if (until <= now()) sessions.delete(cachedId);
    const session = sessions.get(id) ?? { until: now() + CREDENTIALS_CACHE_MS, login: logIn() };
    sessions.set(id, session);
    const forget = () => sessions.get(id) === session && sessions.delete(id);
    session.login.then((login) => 'reason' in login && forget(), forget);
    return session.login;
  }

  async function startSession(
    namespace: string,
    name: string,
    roleArn: string,
    region: string,
  ): Session['login'] {
    const { fromWebToken } = await import('@aws-sdk/credential-provider-web-identity');
    const spec = { audiences: [AUDIENCE], expirationSeconds: TOKEN_LIFETIME_S };
    const { status } = await kube.create<{
      readonly status: ApiJson<Required<V1TokenRequestStatus>>;
    }>(pathOf(SERVICE_ACCOUNTS, { namespace, name, subresource: 'token' }), {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec,
    });
    const requestHandler = { handle: (request: StsRequest) => askSts(request, namespace) };
    const provider = fromWebToken({
      roleArn,
      roleSessionName: `fleet-reload-${namespace}`.slice(0, 64),
      webIdentityToken: status.token,
      clientConfig: { region, requestHandler, maxAttempts: 1 },
    });
    try {
      const { accessKeyId, secretAccessKey, sessionToken = '' } = await provider();
      return [accessKeyId, secretAccessKey, sessionToken];
    } catch (error) {
      return error instanceof RefusedError ? error.refusal : explain(error, name);
    }
  }

  /**
   * Replaces the SDK's HTTP client, so that the address of STS is checked like any other (see
   * lib/http/egress.ts). The ExternalConfig's `ca` is not trusted here.
   */
  async function askSts({ hostname, path, headers, body }: StsRequest, namespace: string) {
    const located = await locate(new URL(`https://${hostname}`), namespace);
    if (located instanceof Problem) throw new RefusedError('AddressRefused', located.message);
    const { servername, ...destination } = located;
    const request = {
      method: 'POST',
      path,
      headers: { ...headers, ...destination.headers },
      body: Buffer.from(body).toString(),
    } as const;
    const limits = { timeoutMs: STS_TIMEOUT_MS, maxBytes: MAX_ANSWER_BYTES };
    // Other ExternalConfigs may wait for the same answer, so no caller can abort it.
    const answer = await ask(
      { ...destination, ...request, ...limits, tls: { servername } },
      new AbortController().signal,
    );
    if (answer.kind === 'never asked')
      throw new RefusedError('AddressRefused', `${hostname} ${answer.message}`);
    if (answer.kind !== 'answer')
      throw new RefusedError('Unreachable', `${hostname} ${answer.message}`);
    return { response: { statusCode: answer.status, headers: {}, body: Buffer.from(answer.body) } };
  }
}

type StsRequest = {
  readonly hostname: string;
  readonly path: string;
  readonly headers: Record<string, string>;
  readonly body: string;
};

const StsError = z.object({
  name: z.string().regex(/^\w{1,64}$/),
  $metadata: z.object({ httpStatusCode: z.number() }),
});

/** Only the name of the error is shown: its message may repeat the token. */
function explain(error: unknown, account: string): Refused {
  const { name, $metadata } = StsError.safeParse(error).data ?? {
    name: 'no credentials',
    $metadata: { httpStatusCode: 200 },
  };
  const summary = `STS answered ${$metadata.httpStatusCode} (${name})`;
  if ($metadata.httpStatusCode >= 500 || name.startsWith('Throttling'))
    return refused('Unreachable', summary);
  return refused(
    'LoginRefused',
    `${summary}: check that the role's trust policy names ServiceAccount ${account}`,
  );
}
