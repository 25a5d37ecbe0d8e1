import { z } from 'zod';
import type { SERVERS } from '../../crds/external/servers.ts';
import { authHeaders, authKeys } from './http.ts';
import { preset, refused } from './preset.ts';
import { parseJson } from './parse-answer.ts';

const Answer = z.object({
  model_version: z.object({ name: z.string(), version: z.string(), source: z.string().optional(), user_id: z.string().optional() }),
});

/** Asks MLflow's model registry which version an alias points at. The result is the file that `handle.model` of a ReloadPolicy reads. */
export const mlflow = preset<typeof SERVERS.mlflow.schema>({
  open: (spec) => ({
    address: spec.address,
    ca: spec.ca,
    login: authKeys(spec.auth),
    request: (_since, login) => ({
      path: `/api/2.0/mlflow/registered-models/alias?${new URLSearchParams({ name: spec.model, alias: spec.alias }).toString()}`,
      headers: authHeaders(spec.auth, login),
    }),
    read: ({ body }) => {
      const answer = parseJson(Answer, body);
      if (answer === null) return refused('Unreadable', 'the answer has no model_version: is this MLflow?');
      const { name: model, version, source, user_id: changedBy } = answer.model_version;
      const file = `${JSON.stringify({ name: model, version, ...(source !== undefined && { uri: source }) })}\n`;
      return { kind: 'content', content: { data: { [spec.file]: file }, version, changedBy: changedBy || null }, since: null };
    },
  }),
});
