import { z } from 'zod';
import { unvalidatedObject } from '../basic-fields.ts';
import { durationField } from '../duration.ts';
import { oneOf } from './gate-kind.ts';

/** The API server validates the template later, when the operator creates the Job. */
const PodTemplate = z.object({
  metadata: unvalidatedObject().optional().describe("The pod's labels and annotations."),
  spec: unvalidatedObject().describe("The pod's spec, as in a Job."),
});

const JobGate = z.object({
  template: PodTemplate.describe('The pod template for the Job.'),
  timeout: durationField('timeout', { from: '10s', upTo: '24h' })
    .default('10m')
    .describe('The time limit for the Job. A duration from 10s to 24h.'),
});

export type JobSpec = z.output<typeof JobGate>;

export const job = oneOf(JobGate, {
  describe:
    'A smoke test that runs as a Job once per bake and must succeed. This gate is named job.',
  docs: 'runs your own smoke test as a Job in each wave. It requires the `jobGate` Helm value, which allows policy authors to run pods.',
});
