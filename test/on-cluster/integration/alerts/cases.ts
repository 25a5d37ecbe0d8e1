/** Input series for each of the chart's alerts. ../alerts.test.ts runs them with promtool. */

/**
 * One sample a minute in promtool's notation: `1x60` is 1 for an hour, and `0+5x60` rises by 5 each
 * minute. Time starts at 0.
 */
type Series = Readonly<Record<string, string>>;

export type Case = {
  readonly alert: string;
  /** Completes the test's title. */
  readonly when: string;
  readonly series: Series;
  /** The time at which the alert is evaluated. */
  readonly at: string;
  /** The expected labels and summary (`says`), or null if the alert must not fire. */
  readonly fires: {
    readonly labels: Readonly<Record<string, string>>;
    readonly says: string;
  } | null;
};

const WEB = { namespace: 'shop', policy: 'web' };
const web = (labels: string) =>
  `{job="fleet-reload-metrics",namespace="shop",policy="web"${labels && `,${labels}`}}`;
const phase = (phase: string, outcome = '') =>
  `fleetreload_policy_phase${web(`phase="${phase}",outcome="${outcome}"`)}`;
const skew = `fleetreload_config_skew_seconds${web('')}`;
const step = `fleetreload_rollout_step_timestamp_seconds${web('')}`;
const pods = (state: string) => `fleetreload_fleet_pods${web(`state="${state}"`)}`;
const metric = (name: string, labels: string) => `${name}{job="fleet-reload-metrics",${labels}}`;
const METRICS_MISSING =
  'Prometheus does not get the metrics of all pods of Fleet Reload: check that it sends their token';
const serving = 'certificate="serving",pod="operator-0"';

const reason = (code: string) => `fleetreload_policy_reason${web(`reason="${code}"`)}`;

/** The policy's reason, its failing, Ready and total pods, and whether the alert fires. */
const FAILING_PODS = [
  ['PodsFailing', 1, 2, 3, true, 'a pod fails after a success'],
  ['Inconclusive', 3, 3, 4, true, 'crashing pods are being rolled back'],
  ['RolloutFailed', 2, 1, 3, true, 'pods keep failing after a refusal'],
  ['Baking', 1, 0, 1, true, 'the only pod fails in a rollout'],
  ['RolloutFailed', 0, 3, 3, false, 'a typo was refused'],
  ['Baking', 1, 3, 4, false, 'only the canary fails'],
  ['UpToDate', 2, 98, 100, false, 'a node of a large workload is broken'],
  ['UpToDate', 0, 0, 0, false, 'there are no replicas'],
  ['Left', 3, 0, 3, false, 'the policy has left its pods'],
] as const;

const FINDINGS = [
  ['MoreErrors', '2m', true, 'a wave has passed with more errors'],
  ['HigherLatency', '2m', true, 'a wave has passed with higher latency'],
  ['NewLogLine', '2m', false, 'the app only logs a new line'],
  ['MoreErrors', '61m', false, 'the finding is an hour old'],
] as const;

export const CASES: readonly Case[] = [
  ...FINDINGS.map(([finding, at, fires, when]) => ({
    alert: 'FleetReloadWorseAfterReload',
    when,
    series: { [`fleetreload_finding_timestamp_seconds${web(`finding="${finding}"`)}`]: '0x70' },
    at,
    fires: fires
      ? {
          labels: { ...WEB, finding },
          says: `a change of web in shop has passed its gates, but with ${finding}`,
        }
      : null,
  })),
  ...FAILING_PODS.map(([code, failing, ready, total, fires, when]) => ({
    alert: 'FleetReloadPodsFailing',
    when,
    series: {
      [reason(code)]: '1x5',
      [pods('failing')]: `${failing}x5`,
      [pods('ready')]: `${ready}x5`,
      [pods('total')]: `${total}x5`,
    },
    at: '2m',
    fires: fires ? { labels: WEB, says: 'pods of web in shop are failing' } : null,
  })),
  {
    alert: 'FleetReloadInconclusive',
    when: 'an edit is waiting for its second try',
    series: { [reason('Inconclusive')]: '1x5' },
    at: '2m',
    fires: {
      labels: WEB,
      says: 'pods of web in shop failed on an edit, which will be tried again',
    },
  },
  {
    alert: 'FleetReloadInconclusive',
    when: 'a wave is baking',
    series: { [reason('Baking')]: '1x5' },
    at: '2m',
    fires: null,
  },
  {
    alert: 'FleetReloadStuck',
    when: 'nothing has moved for 40 minutes',
    series: { [step]: '0x60', [phase('Progressing')]: '1x60' },
    at: '40m',
    fires: { labels: WEB, says: 'web in shop has a rollout that has not moved for 40m 0s' },
  },
  {
    alert: 'FleetReloadStuck',
    when: 'a wave bakes for two hours',
    series: { [step]: '7200x60', [phase('Progressing')]: '1x60' },
    at: '60m',
    fires: null,
  },
  {
    alert: 'FleetReloadStuck',
    when: 'the last rollout ended long ago',
    series: { [step]: '0x60', [phase('Healthy', 'Succeeded')]: '1x60' },
    at: '60m',
    fires: null,
  },
  {
    alert: 'FleetReloadPaused',
    when: 'a rollout has waited for a person for more than a day',
    series: { [phase('Paused')]: '1x1500' },
    at: '25h',
    fires: { labels: WEB, says: 'web in shop has been Paused for a day' },
  },
  {
    alert: 'FleetReloadPaused',
    when: 'an edit waits for the night',
    series: { [phase('Paused')]: '1x600' },
    at: '10h',
    fires: null,
  },
  {
    alert: 'FleetReloadRenewalUnapproved',
    when: 'nobody approves a renewal',
    series: { [`fleetreload_policy_reason${web('reason="RenewalUnapproved"')}`]: '1x10' },
    at: '8m',
    fires: {
      labels: WEB,
      says: 'a renewed Secret of web in shop is waiting for approval, and its old value may expire',
    },
  },
  {
    alert: 'FleetReloadRenewalUnapproved',
    when: 'an edit is waiting for approval',
    series: { [`fleetreload_policy_reason${web('reason="AwaitingApproval"')}`]: '1x10' },
    at: '8m',
    fires: null,
  },
  {
    alert: 'FleetReloadDegraded',
    when: 'a bad edit was rolled back',
    series: { [phase('Degraded', 'RolledBack')]: '1x10' },
    at: '5m',
    fires: {
      labels: WEB,
      says: 'web in shop is Degraded: an edit failed, pods fail, or the policy has a mistake',
    },
  },
  {
    alert: 'FleetReloadDegraded',
    when: 'its windows cannot be understood, and an edit waits for that',
    series: { [phase('Degraded', 'Succeeded')]: '1x10' },
    at: '5m',
    fires: {
      labels: WEB,
      says: 'web in shop is Degraded: an edit failed, pods fail, or the policy has a mistake',
    },
  },
  {
    alert: 'FleetReloadDegraded',
    when: 'pods fail long after an abort',
    series: {
      [phase('Degraded', 'Aborted')]: '1x10',
      [`fleetreload_policy_reason${web('reason="PodsFailing"')}`]: '1x10',
    },
    at: '5m',
    fires: {
      labels: WEB,
      says: 'web in shop is Degraded: an edit failed, pods fail, or the policy has a mistake',
    },
  },
  {
    alert: 'FleetReloadDegraded',
    when: 'a person aborted it',
    series: { [phase('Degraded', 'Aborted')]: '1x10' },
    at: '5m',
    fires: null,
  },
  {
    alert: 'FleetReloadRollbackFailed',
    when: 'pods refused stable, too',
    series: { [phase('Degraded', 'RollbackFailed')]: '1x10' },
    at: '5m',
    fires: {
      labels: WEB,
      says: 'web in shop: after a failed edit, some pods did not go back to the last good config',
    },
  },
  {
    alert: 'FleetReloadRollbackFailed',
    when: 'a fix is under way',
    series: {
      [phase('Degraded', 'RollbackFailed')]: '1x3 _x20',
      [phase('Progressing')]: '_x4 1x20',
    },
    at: '12m',
    fires: null,
  },
  {
    alert: 'FleetReloadSkew',
    when: 'a pod has been left behind for more than an hour, and no rollout is under way',
    series: { [skew]: '0+60x100', [phase('Healthy', 'Succeeded')]: '1x100' },
    at: '70m',
    fires: { labels: WEB, says: 'pods of web in shop have run different revisions for 1h 10m 0s' },
  },
  {
    alert: 'FleetReloadSkew',
    when: 'a rollout takes more than a day',
    series: { [skew]: '80000+60x200', [phase('Paused')]: '1x200' },
    at: '2h',
    fires: {
      labels: WEB,
      says: 'pods of web in shop have run different revisions for 1d 0h 13m 20s',
    },
  },
  {
    alert: 'FleetReloadSkew',
    when: 'a rollout takes two hours',
    series: { [skew]: '0+60x120', [phase('Progressing')]: '1x120' },
    at: '2h',
    fires: null,
  },
  {
    alert: 'FleetReloadWebhookUnreachable',
    when: 'a firewall drops the calls',
    series: { [metric('fleetreload_webhook_state', 'state="blocked",port="9443"')]: '1x10' },
    at: '6m',
    fires: {
      labels: { port: '9443' },
      says: 'the API server cannot reach the webhook on TCP port 9443, so new pods are not protected',
    },
  },
  {
    alert: 'FleetReloadWebhookUnreachable',
    when: 'an install takes three minutes',
    series: { [metric('fleetreload_webhook_state', 'state="down",port="9443"')]: '1x10' },
    at: '3m',
    fires: null,
  },
  {
    alert: 'FleetReloadWebhookUnreachable',
    when: 'the dry run is rejected',
    series: { [metric('fleetreload_webhook_state', 'state="unknown",port="9443"')]: '1x10' },
    at: '6m',
    fires: null,
  },
  {
    alert: 'FleetReloadRefusedEditLive',
    when: 'the webhook is away for five minutes, and a bad edit is still in the ConfigMap',
    series: { [`fleetreload_refused_edit_live${web('')}`]: '1x10' },
    at: '5m',
    fires: {
      labels: WEB,
      says: 'the webhook is down, and new pods of web in shop start with an edit that failed',
    },
  },
  {
    alert: 'FleetReloadRefusedEditLive',
    when: 'the webhook answers',
    series: { [`fleetreload_refused_edit_live${web('')}`]: '0x10' },
    at: '5m',
    fires: null,
  },
  {
    alert: 'FleetReloadUnmanagedPods',
    when: 'two pods came without the sidecar',
    series: { [pods('total')]: '5x40', [pods('protected')]: '3x40' },
    at: '30m',
    fires: { labels: WEB, says: '2 pods of web in shop are not protected' },
  },
  {
    alert: 'FleetReloadUnmanagedPods',
    when: 'a pod without it was replaced soon',
    series: { [pods('total')]: '5x12 4x30', [pods('protected')]: '4x40' },
    at: '12m',
    fires: null,
  },
  {
    alert: 'FleetReloadRightsOutliveLabel',
    when: 'a pinned pod stays after the label is gone',
    series: { [metric('fleetreload_role_binding_without_label', 'namespace="shop"')]: '1x70' },
    at: '65m',
    fires: {
      labels: { namespace: 'shop' },
      says: 'shop has lost the label, but the operator still has its RoleBinding for Secrets and logs there',
    },
  },
  {
    alert: 'FleetReloadRightsOutliveLabel',
    when: 'the pods leave within twenty minutes',
    series: { [metric('fleetreload_role_binding_without_label', 'namespace="shop"')]: '1x20' },
    at: '15m',
    fires: null,
  },
  {
    alert: 'FleetReloadWorkloadsWithoutPolicy',
    when: 'ten services have no policy',
    series: {
      [metric('fleetreload_unprotected_workloads', 'namespace="shop",reason="NoPolicy"')]: '10x70',
    },
    at: '65m',
    fires: {
      labels: { namespace: 'shop' },
      says: '10 workloads in shop read config and have no policy',
    },
  },
  {
    alert: 'FleetReloadWorkloadsWithoutPolicy',
    when: 'their policies only observe',
    series: {
      [metric('fleetreload_unprotected_workloads', 'namespace="shop",reason="NotProtected"')]:
        '10x70',
    },
    at: '65m',
    fires: null,
  },
  {
    alert: 'FleetReloadCertificateExpires',
    when: 'one of eight hours is left',
    series: {
      [metric('fleetreload_certificate_start_timestamp_seconds', serving)]: '0x500',
      [metric('fleetreload_certificate_expiry_timestamp_seconds', serving)]: '28800x500',
    },
    at: '7h',
    fires: {
      labels: { job: 'fleet-reload-metrics', certificate: 'serving', pod: 'operator-0' },
      says: 'the serving certificate of operator-0 expires in 1h 0m 0s',
    },
  },
  {
    alert: 'FleetReloadCertificateExpires',
    when: 'three of eight hours are left, and it is about to be renewed',
    series: {
      [metric('fleetreload_certificate_start_timestamp_seconds', serving)]: '0x500',
      [metric('fleetreload_certificate_expiry_timestamp_seconds', serving)]: '28800x500',
    },
    at: '5h',
    fires: null,
  },
  {
    alert: 'FleetReloadCertificateExpires',
    when: 'a ten-year CA has two years left',
    series: {
      [metric(
        'fleetreload_certificate_start_timestamp_seconds',
        'certificate="ca",pod="operator-0"',
      )]: '-252288000x60',
      [metric(
        'fleetreload_certificate_expiry_timestamp_seconds',
        'certificate="ca",pod="operator-0"',
      )]: '63072000x60',
    },
    at: '1h',
    fires: null,
  },
  {
    alert: 'FleetReloadMetricsMissing',
    when: 'one pod refuses the scrape',
    series: { [metric('up', 'pod="a"')]: '1x20', [metric('up', 'pod="b"')]: '0x20' },
    at: '15m',
    fires: { labels: {}, says: METRICS_MISSING },
  },
  {
    alert: 'FleetReloadMetricsMissing',
    when: 'Prometheus has no such job',
    series: { up: '1x20' },
    at: '15m',
    fires: { labels: {}, says: METRICS_MISSING },
  },
  {
    alert: 'FleetReloadMetricsMissing',
    when: 'a pod restarts',
    series: { [metric('up', 'pod="a"')]: '1x12 0x2 1x10' },
    at: '15m',
    fires: null,
  },
  {
    alert: 'FleetReloadNoLeader',
    when: 'both replicas follow',
    series: {
      [metric('fleetreload_leader', 'pod="a"')]: '0x10',
      [metric('leader', 'pod="b"')]: '0x10',
    },
    at: '5m',
    fires: {
      labels: {},
      says: 'no replica of the operator is the leader: apps run on, and no edit rolls out',
    },
  },
  {
    alert: 'FleetReloadNoLeader',
    when: 'no replica is scraped',
    series: { up: '1x10' },
    at: '5m',
    fires: {
      labels: {},
      says: 'no replica of the operator is the leader: apps run on, and no edit rolls out',
    },
  },
  {
    alert: 'FleetReloadNoLeader',
    when: 'the other replica takes over within a minute',
    series: {
      [metric('fleetreload_leader', 'pod="a"')]: '1x5 0x10',
      [metric('fleetreload_leader', 'pod="b"')]: '0x6 1x10',
    },
    at: '9m',
    fires: null,
  },
  {
    alert: 'FleetReloadLinkRefusals',
    when: 'a pod dials each minute with a token that is not valid',
    series: { [metric('fleetreload_link_refused_total', 'reason="invalid_token"')]: '0+1x60' },
    at: '30m',
    fires: {
      labels: { reason: 'invalid_token' },
      says: 'the operator refused 15 connections within 15 minutes: invalid_token',
    },
  },
  {
    alert: 'FleetReloadLinkRefusals',
    when: 'sidecars dial a replica that does not lead, and then the one that does',
    series: { [metric('fleetreload_link_refused_total', 'reason="not_leader"')]: '0+10x60' },
    at: '30m',
    fires: null,
  },
  {
    alert: 'FleetReloadWatchFails',
    when: 'a list fails for minutes',
    series: {
      [metric('fleetreload_watch_failing', 'pod="a",resource="pods"')]: '1x20',
      [metric('fleetreload_watch_failing', 'pod="b",resource="pods"')]: '0x20',
    },
    at: '10m',
    fires: {
      labels: { resource: 'pods' },
      says: 'the operator cannot watch pods, and may not see edits',
    },
  },
  {
    alert: 'FleetReloadWatchFails',
    when: 'a watch is silent for ten minutes, and nothing fails',
    series: {
      [metric('fleetreload_watch_last_response_timestamp_seconds', 'resource="pods"')]: '0x30',
      [metric('fleetreload_watch_failing', 'resource="pods"')]: '0x30',
    },
    at: '12m',
    fires: {
      labels: { resource: 'pods' },
      says: 'the operator cannot watch pods, and may not see edits',
    },
  },
  {
    alert: 'FleetReloadWatchFails',
    when: 'watches are receiving events',
    series: {
      [metric('fleetreload_watch_last_response_timestamp_seconds', 'resource="pods"')]: '0+60x30',
      [metric('fleetreload_watch_failing', 'resource="pods"')]: '0x30',
    },
    at: '25m',
    fires: null,
  },
  {
    alert: 'FleetReloadPassesFail',
    when: 'two of three passes fail',
    series: {
      [metric('fleetreload_passes_total', 'result="failed"')]: '0+10x60',
      [metric('fleetreload_passes_total', 'result="done"')]: '0+5x60',
    },
    at: '30m',
    fires: { labels: {}, says: '66.67% of the passes over policies fail' },
  },
  {
    alert: 'FleetReloadPassesFail',
    when: 'one of eleven has a conflict',
    series: {
      [metric('fleetreload_passes_total', 'result="failed"')]: '0+1x60',
      [metric('fleetreload_passes_total', 'result="done"')]: '0+10x60',
    },
    at: '30m',
    fires: null,
  },
  {
    alert: 'FleetReloadMessagesLate',
    when: 'a receiver is away, and is asked every five minutes',
    series: {
      [metric('fleetreload_messages_total', 'receiver="team",result="away"')]:
        '1 2 3 4 4 5 5 5 5 6x4 7x4 8x4 9x4 10x4',
      [metric('fleetreload_messages_total', 'receiver="bus",result="accepted"')]: '0+1x40',
    },
    at: '28m',
    fires: { labels: { receiver: 'team' }, says: 'team does not take messages about rollouts' },
  },
  {
    alert: 'FleetReloadMessagesLate',
    when: 'a receiver was away for two minutes',
    series: {
      [metric('fleetreload_messages_total', 'receiver="team",result="away"')]: '0 0 0 1 3 4 4x40',
    },
    at: '20m',
    fires: null,
  },
];
