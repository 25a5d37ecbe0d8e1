/**
 * AKS and GKE Autopilot add expressions to the namespaceSelector of each webhook. Helm's next apply
 * then conflicts.
 */

import assert from 'node:assert/strict';
import type { V1MutatingWebhookConfiguration as Configuration } from '@kubernetes/client-node';
import { kubectl } from '../../support/kubectl.ts';
import { CHART, helm, PATIENT_VALUES } from '../../support/operator.ts';
import { configOf, createShop, isPinned, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';
import { rollOutByRestart } from './platform.ts';

const OURS = 'mutatingwebhookconfiguration/fleet-reload';
const NAME = 'kubernetes.io/metadata.name';
const MANAGED = 'managed-system';
const OPTIONS = { values: [...PATIENT_VALUES, `excludedNamespaces={kube-node-lease,${MANAGED}}`] };

const read = async () => JSON.parse(await kubectl(['get', OURS, '-o', 'json'])) as Configuration;
const upgrade = (...flags: readonly string[]) => helm('upgrade', CHART, '--reuse-values', ...flags);

async function rewriteSelectors(manager: string, key: string, values: readonly string[]) {
  const { webhooks = [] } = await read();
  const patch = webhooks.map((_, i) => ({
    op: 'add',
    path: `/webhooks/${i}/namespaceSelector/matchExpressions/-`,
    value: { key, operator: 'NotIn', values },
  }));
  await kubectl([
    'patch',
    OURS,
    '--type=json',
    `--field-manager=${manager}`,
    '-p',
    JSON.stringify(patch),
  ]);
}

story(
  'an upgrade passes beside the enforcer of AKS, which honours an annotation',
  async ({ t }) => {
    t.after(() => upgrade('--force-conflicts'));
    const enforce = () =>
      rewriteSelectors('admissionsenforcer', 'kubernetes.azure.com/managedby', ['aks']);
    const { metadata } = await read();
    if (metadata?.annotations?.['admissions.enforcer/disabled'] !== 'true') await enforce();
    await upgrade();

    // The control: the enforcer's change does break an upgrade.
    await enforce();
    await assert.rejects(upgrade(), /conflict.*admissionsenforcer/);
  },
  OPTIONS,
);

story(
  'an upgrade passes beside a manager that excludes its own namespaces, if the values name them',
  async () => {
    const { webhooks = [] } = await read();
    const isExcluded = (namespace: string) =>
      webhooks.every(({ namespaceSelector }) =>
        namespaceSelector?.matchExpressions?.some(
          ({ key, operator, values }) =>
            key === NAME && operator === 'NotIn' && values?.includes(namespace),
        ),
      );
    const missing = ['kube-system', 'kube-node-lease', MANAGED].filter((it) => !isExcluded(it));
    if (missing.length > 0) await rewriteSelectors('autopilot', NAME, missing);
    await upgrade();
  },
  OPTIONS,
);

story(
  'the label gives an excluded namespace no policy, no RoleBinding and no new pod',
  async (stage) => {
    const excluded = await createShop({ ...stage, namespace: MANAGED });
    stage.t.after(() => kubectl(['delete', 'namespace', MANAGED, '--wait=false']));
    await excluded.protect();
    await excluded.apply(configOf('web', 'v1'), workloadOf('web'));
    await excluded.isWhole(2);
    await excluded.apply(configOf('web', 'v2'));

    // A later rollout elsewhere shows that the operator has had the time.
    await rollOutByRestart(stage);
    assert.equal(await excluded.run('get', 'reloadpolicies,rolebindings', '-o', 'name'), '');
    assert.deepEqual([...excluded.seen.values()].map(isPinned), [false, false]);
  },
  OPTIONS,
);
