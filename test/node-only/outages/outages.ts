/** Real outages caused by config, each reduced to one edit that play.ts can simulate. */

import type { Edit } from './play.ts';

export type Outage = Edit & {
  readonly who: string;
  readonly when: string;
  readonly report: string;
  readonly what: string;
  /**
   * The measure that stops the outage if the defaults do not. `settings` is part of a policy's
   * spec, in YAML.
   */
  readonly remedy?: { readonly name: string; readonly settings?: string };
};

const lines = (count: number, line: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => line(i)).join('\n');

export const OUTAGES: readonly Outage[] = [
  {
    who: 'Google Cloud',
    when: '12 June 2025',
    report: 'https://status.cloud.google.com/incidents/ow5i3PPK96RduMcb1SsW',
    what: 'a quota config with blank fields was copied to all regions in seconds. The program that read this config crashed',
    before: '{ "quota": { "limit": 100, "unit": "requests" } }',
    after: '{ "quota": { "limit": null, "unit": "" } }',
    harm: { kind: 'crashes', afterMinutes: 0 },
  },
  {
    who: 'Cloudflare',
    when: '18 November 2025',
    report: 'https://blog.cloudflare.com/18-november-2025-outage/',
    what: 'a generated config file contained each row twice. The file exceeded a size limit of the proxies, and the proxies crashed',
    before: lines(2000, (i) => `feature-${i}: 0.5`),
    after: lines(4000, (i) => `feature-${i % 2000}: 0.5`),
    harm: { kind: 'crashes', afterMinutes: 0 },
  },
  {
    who: 'Cloudflare BYOIP',
    when: '20 February 2026',
    report: 'https://blog.cloudflare.com/cloudflare-outage-february-20-2026/',
    what: 'a clean-up job asked an API which IP ranges to delete, but sent an empty filter. The API returned all IP ranges, and the job began to delete them',
    before: lines(4306, (i) => `10.${i >> 8}.${i & 255}.0/24`),
    after: '10.0.0.0/24',
    harm: { kind: 'serves badly', afterMinutes: 0 },
  },
  {
    who: 'Cloudflare',
    when: '5 December 2025',
    report: 'https://blog.cloudflare.com/5-december-2025-outage/',
    what: 'a config change turned off a firewall rule on all servers in seconds. Cloudflare ran two proxy programs, and the older program then answered requests with HTTP 500',
    before: 'test-rules: on',
    after: 'test-rules: off',
    harm: { kind: 'fails requests', afterMinutes: 0 },
  },
  {
    who: 'Azure Front Door',
    when: '29 October 2025',
    report: 'https://azure.status.microsoft/status/history/?trackingId=YKYN-BWZ',
    what: 'servers crashed some minutes after they had loaded a new config. By then this config had passed all health checks, and was saved as the last good config',
    before: 'routes: built by version 1',
    after: 'routes: built by versions 1 and 2',
    harm: { kind: 'crashes', afterMinutes: 8 },
    remedy: {
      name: 'a bake longer than the crash takes',
      settings: `waves:
  - { upTo: 1, bake: 15m }
  - { upTo: 100% }
`,
    },
  },
  {
    who: 'Cloudflare 1.1.1.1',
    when: '14 July 2025',
    report: 'https://blog.cloudflare.com/cloudflare-1-1-1-1-incident-on-july-14-2025/',
    what: 'a config mistake had no effect for five weeks, until an edit for another service activated it. The servers kept running, but no traffic reached them',
    before: 'locations: all',
    after: 'locations: [test]',
    harm: { kind: 'serves badly', afterMinutes: 0, measured: 0 },
    remedy: {
      name: 'a gate on traffic',
      settings: `gates:
  metrics:
    - name: traffic
      min: "0.5"
      prometheus:
        address: http://prometheus.monitoring:9090
        query: avg(rate(requests_total{pod=~"{{canary}}"}[1m])) / avg(rate(requests_total{pod=~"{{control}}"}[1m]))
`,
    },
  },
  {
    who: 'GitHub',
    when: '9 February 2026',
    report:
      'https://github.blog/news-insights/company-news/addressing-githubs-recent-availability-issues-2/',
    what: 'on a Saturday, an edit lowered the cache time of user settings from 12 hours to 2. With the higher traffic on Monday, the extra cache writes overloaded the database',
    before: 'cache: 12h',
    after: 'cache: 2h',
    harm: { kind: 'serves badly', afterMinutes: 120, measured: 6 },
    remedy: {
      name: 'a gate on what the edit costs',
      settings: `waves:
  - { upTo: 1, bake: 3h }
  - { upTo: 100% }
gates:
  metrics:
    - name: writes
      max: "2"
      prometheus:
        address: http://prometheus.monitoring:9090
        query: avg(rate(cache_writes_total{pod=~"{{canary}}"}[1h])) / avg(rate(cache_writes_total{pod=~"{{control}}"}[1h]))
`,
    },
  },
  {
    who: 'Cloudflare R2',
    when: '21 March 2025',
    report: 'https://blog.cloudflare.com/cloudflare-incident-march-21-2025/',
    what: 'new credentials were deployed to a test instance by mistake, and not to production. Then the old credentials were deleted, although production still used them',
    before: 'key: old',
    after: 'key: old',
    harm: null,
    remedy: {
      name: 'no setting of Fleet Reload. Before you delete old credentials, check that the new credentials were rolled out',
    },
  },
];
