import { z } from 'zod';
import { keysOf } from '../access.ts';
import { durationField } from '../duration.ts';
import { access, caNeedsHttps, certificateNeedsHttps, httpPath, port } from '../http.ts';
import { ruled } from '../rule.ts';
import { gateName, severalOf } from './gate-kind.ts';

export type HttpSpec = z.output<typeof HttpGate>;
const HttpGate = ruled(
  z.object({
    name: gateName(),
    port: port().describe("The port that the app listens on at the pod's IP address."),
    path: httpPath('/health/config'),
    ...access,
    interval: durationField('interval', { from: '1s', upTo: '10m' })
      .default('10s')
      .describe(
        'How often to probe the pods. The first probe comes 2 s into the bake, and a shorter bake waits for it. A duration from 1s to 10m.',
      ),
    failures: z
      .int()
      .min(1)
      .max(10)
      .default(3)
      .describe('The number of consecutive failed rounds of probes after which the rollout fails.'),
  }),
  caNeedsHttps,
  certificateNeedsHttps,
);

export const http = severalOf(HttpGate, {
  maxGates: 8,
  describe: 'HTTP probes that every updated pod must pass while a wave is baking.',
  docs: 'probes an endpoint on each pod, such as `/health/config`. The response must be 2xx, or match [`expect`](../reference/reloadpolicy.md#spec.gates.http.expect). A bake shorter than [`interval`](../reference/reloadpolicy.md#spec.gates.http.interval) gets one probe, after 2 s. If your app takes longer to reload, set `handle.verify`.',
  mounts: (spec) => keysOf(spec),
});
