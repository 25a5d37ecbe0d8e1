/** Tells the planner whether new pods pass through our webhook. */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Situation } from '../../../lib/model/situation.ts';

/**
 * - `down`: no pod of the webhook is Ready.
 * - `blocked`: a pod is Ready, but the API server's calls do not arrive.
 * - `unknown`: the probe is rejected, for example by somebody's admission policy.
 */
export type WebhookState = 'reached' | 'down' | 'blocked' | 'unknown';

export type WebhookHealth = {
  readonly port: number;
  /** Null until this leader has found out. */
  readonly state: () => WebhookState | null;
  /** Asks now, because `state` lags by up to a minute. True if the probe is rejected. */
  readonly isAnswering: () => Promise<boolean>;
};

export function isWebhookAway(state: WebhookState | null): boolean {
  return state === 'down' || state === 'blocked';
}

/**
 * A new leader believes the status until it has its own result, so a restart turns no policy green.
 */
export function observeWebhook(
  { status }: Pick<ReloadPolicy, 'status'>,
  webhook: WebhookHealth,
): Pick<Situation, 'isWebhookAway' | 'blockedWebhookPort'> {
  const wasBlocked = status?.memory?.isWebhookBlocked;
  const state = webhook.state() ?? (wasBlocked ? 'blocked' : null);
  return {
    ...(isWebhookAway(state) && { isWebhookAway: true }),
    ...(state === 'blocked' && { blockedWebhookPort: webhook.port }),
  };
}
