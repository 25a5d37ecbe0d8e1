import { z } from 'zod';
import { durationField } from '../duration.ts';
import { oneOf } from './gate-kind.ts';

/** Keeps the field as the user wrote it. The API server validates it later, when the operator creates the Job. */
const unvalidatedObject = () =>
  z.looseObject({}).meta({ 'x-kubernetes-preserve-unknown-fields': true });

const PodTemplate = z.object({
  metadata: unvalidatedObject().optional().describe("The pod's labels and annotations."),
  spec: unvalidatedObject().describe("The pod's spec, as in a Job."),
});

const JobGate = z.object({
  template: PodTemplate.describe('The pod of the Job, as in spec.template of a Job.'),
  timeout: durationField('timeout', { from: '10s', upTo: '24h' })
    .default('10m')
    .describe('How long the Job may take. A duration from 10s to 24h.'),
});

export type JobSpec = z.output<typeof JobGate>;

export const job = oneOf(JobGate, {
  describe:
    'A smoke test: a Job that is run once in each bake and must succeed. The name of this gate is job.',
  docs: 'your own smoke test, as one Job for each wave. It needs the Helm value `jobGate`. With that value, people who write policies can run pods.',
});
