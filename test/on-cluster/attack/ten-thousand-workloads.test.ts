import { attack } from './attack.ts';
import { aDeployment } from './pods.ts';
import { LONG, makeAndDelete } from './ten-thousand.ts';

attack(
  'a tenant creates and deletes 10,000 each of Deployments, their templates and budgets: no memory leaks',
  async (scene) => {
    await makeAndDelete(scene, 'apis/apps/v1/deployments', aPausedDeployment);
    await makeAndDelete(scene, 'apis/apps/v1/controllerrevisions', (name) => ({
      metadata: { name },
      revision: 1,
      data: { [name]: LONG },
    }));
    await makeAndDelete(scene, 'apis/policy/v1/poddisruptionbudgets', aBudget);
  },
);

function aPausedDeployment(name: string): object {
  const deployment = aDeployment(name, { a: LONG }) as { readonly spec: object };
  return { ...deployment, spec: { ...deployment.spec, replicas: 0, paused: true } };
}

function aBudget(name: string): object {
  return { metadata: { name }, spec: { selector: { matchLabels: { app: name } } } };
}
