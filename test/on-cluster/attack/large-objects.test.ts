import { until } from '../../support/until.ts';
import { aPolicy, aSource, attack } from './attack.ts';

/** Close to the API server's size limit, with room for the rest of the object. */
const LARGE = 'x'.repeat(1_000_000);

attack(
  'a tenant writes policies, sources and budgets as large as the API server lets in: each policy says what is too large',
  async ({ tenant }) => {
    const job = {
      template: {
        spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'a', args: [LARGE] }] },
      },
    };
    const keys = Object.fromEntries(
      Array.from({ length: 60_000 }, (_, i) => [i.toString(36).padStart(4, 'a'), '']),
    );
    const values = Array.from({ length: 64 }, (_, i) => `v${i}`);
    // 16 keys with 64 values each are 1,040 labels and values.
    const selector = {
      matchExpressions: Array.from({ length: 16 }, (_, i) => ({
        key: `k${i}`,
        operator: 'NotIn',
        values,
      })),
    };
    const budget = {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name: 'all' },
      spec: { minAvailable: 1, selector },
    };
    await tenant.create(
      aSource('job-config', { a: '1' }),
      aSource('keys-config', keys),
      aSource('selector-config', { a: '1' }),
      budget,
    );
    await tenant.create(
      aPolicy('job', { gates: { job } }),
      aPolicy('keys', {}),
      aPolicy('selector', { targets: { selector } }),
    );
    for (const [policy, expectedMessage] of [
      ['job', /Why: spec has \d{7} characters, and at most \d+ are allowed/],
      [
        'keys',
        /Why: ConfigMap keys-config has more than \d+ keys, the limit for all sources of a policy together: remove keys/,
      ],
      ['selector', /Why: spec\.targets\.selector has 1040 labels and values/],
    ] as const)
      await until(`policy ${policy} says what is too large`, async () =>
        expectedMessage.test((await tenant.policy(policy))?.status?.message ?? ''),
      );
  },
);
