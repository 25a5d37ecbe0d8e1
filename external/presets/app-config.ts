import { z } from 'zod';
import type { SERVERS } from '../../crds/external/servers.ts';
import { awsLogin, sign } from './aws.ts';
import { preset, refused } from './preset.ts';
import { parseJson } from './parse-answer.ts';

const Session = z.object({ InitialConfigurationToken: z.string().min(1) });
/** The shortest poll interval that AWS allows. Each answer has the actual interval. */
const MIN_POLL_INTERVAL_S = 15;

/** A token is valid for 24 hours, and for one request. */
const MAX_TOKEN_AGE_MS = 23 * 60 * 60 * 1000;

/** Reads from AWS AppConfig. A session begins with a token, and each answer has the token for the next request. */
export const appConfig = preset<typeof SERVERS.appConfig.schema>({
  open: (spec) => ({
    address: spec.address,
    ca: spec.ca,
    ...awsLogin(spec),
    request: async (since, login) => {
      const body = JSON.stringify({
        ApplicationIdentifier: spec.application,
        EnvironmentIdentifier: spec.environment,
        ConfigurationProfileIdentifier: spec.profile,
        RequiredMinimumPollIntervalInSeconds: MIN_POLL_INTERVAL_S,
      });
      const signing = { service: 'appconfig', region: spec.region, login } as const;
      const url = (path: string) => new URL(`${spec.address.replace(/\/+$/, '')}${path}`);
      const token = tokenIn(since);
      if (token === null) {
        const path = '/configurationsessions';
        const headers = { 'content-type': 'application/json' };
        return { path, headers: await sign(url(path), { ...signing, method: 'POST', headers, body }), body };
      }
      const path = `/configuration?configuration_token=${encodeURIComponent(token)}`;
      return { path, headers: await sign(url(path), { ...signing, method: 'GET' }) };
    },
    read: ({ headers, body }) => {
      const token = headers['next-poll-configuration-token'];
      if (typeof token !== 'string') {
        const session = parseJson(Session, body);
        return session === null
          ? refused('Unreadable', 'the answer has no token for the next request: is this the data API of AWS AppConfig?')
          : { kind: 'news', since: `${Date.now()} ${session.InitialConfigurationToken}` };
      }
      const next = `${Date.now()} ${token}`;
      const restMs = (Number(headers['next-poll-interval-in-seconds']) || MIN_POLL_INTERVAL_S) * 1000;
      if (body === '') return { kind: 'same', since: next, restMs };
      const version = headers['version-label'];
      const content = { data: { [spec.file]: body }, version: typeof version === 'string' ? version : null, changedBy: null };
      return { kind: 'content', content, since: next, restMs };
    },
  }),
});

/** Returns null if a new session is needed. `since` has the time when the token arrived, and the token. */
function tokenIn(since: string | null): string | null {
  const [, receivedAt = '0', token = ''] = /^(\d+) (.+)$/.exec(since ?? '') ?? [];
  return Date.now() - Number(receivedAt) < MAX_TOKEN_AGE_MS ? token : null;
}
