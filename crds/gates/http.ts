import { z } from 'zod';
import { keysOf } from '../access.ts';
import { durationField } from '../duration.ts';
import { access, caNeedsHttps, httpPath, port } from '../http.ts';
import { ruled } from '../rule.ts';
import { gateName, severalOf } from './gate-kind.ts';

export type HttpSpec = z.output<typeof HttpGate>;
const HttpGate = ruled(
  z.object({
    name: gateName(),
    port: port().describe("The app's port, on the pod's own address."),
    path: httpPath('/health/config'),
    ...access,
    interval: durationField('interval', { from: '1s', upTo: '10m' })
      .default('10s')
      .describe('How often the pods are asked. A duration from 1s to 10m.'),
    failures: z
      .int()
      .min(1)
      .max(10)
      .default(3)
      .describe('After this number of rounds in a row with a wrong answer, the rollout fails.'),
  }),
  caNeedsHttps,
);

export const http = severalOf(HttpGate, {
  maxGates: 8,
  describe:
    'Asked of every pod on the candidate while the wave bakes: the answer must be as expected.',
  docs: 'an endpoint of each pod, such as `/health/config`. The answer must be 2xx, or what [`expect`](../reference/reloadpolicy.md#spec.gates.http.expect) says.',
  mounts: (spec) => keysOf(spec),
});
