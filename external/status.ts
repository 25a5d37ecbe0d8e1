import { isDeepStrictEqual } from 'node:util';
import { MESSAGE_MAX } from '../crds/message.ts';
import { cut } from '../lib/text/cut.ts';
import type { ExternalConfig } from '../crds/external-config.ts';
import { timeOf } from '../crds/time.ts';
import type { Copied } from './poll.ts';
import type { Refused } from './presets/preset.ts';
import { targetOf } from './target.ts';

/** What has to change in the status after a look, as a merge patch; null where nothing has. */
export function statusAfter(config: ExternalConfig, result: Copied | Refused, now: number): object | null {
  const before: Readonly<Record<string, unknown>> = config.status ?? {};
  const last = config.status?.conditions?.find(({ type }) => type === 'Ready');
  const status = result.kind === 'copied' ? 'True' : 'False';
  const ready = {
    type: 'Ready',
    status,
    observedGeneration: config.metadata.generation,
    lastTransitionTime: last?.status === status ? last.lastTransitionTime : timeOf(now),
    reason: result.kind === 'copied' ? 'Copied' : result.reason,
    message: cut(result.kind === 'copied' ? `${targetOf(config).what} has what the server has` : result.message, MESSAGE_MAX),
  };
  const patch = { conditions: [ready], ...(result.kind === 'copied' && contentOf(result, now)) };
  const isNews = Object.entries(patch).some(([field, value]) => !isDeepStrictEqual(value, before[field] ?? null));
  return isNews ? patch : null;
}

function contentOf({ content, isWritten }: Copied, now: number) {
  if (content === null) return {};
  return { version: content.version, changedBy: content.changedBy, ...(isWritten && { changedAt: timeOf(now) }) };
}
