import { attack } from './attack.ts';
import { aDeployment } from './pods.ts';
import { LONG, makeAndDelete } from './ten-thousand.ts';

attack(
  'a tenant creates and deletes 10,000 each of StatefulSets, DaemonSets and ReplicaSets: no memory leaks',
  async (scene) => {
    for (const kind of ['statefulsets', 'daemonsets', 'replicasets'])
      await makeAndDelete(scene, `apis/apps/v1/${kind}`, (name) =>
        aSetWithoutPods(name, kind === 'daemonsets' ? {} : { replicas: 0 }),
      );
  },
);

type Deployment = {
  readonly spec: { readonly selector: object; readonly template: { readonly spec: object } };
};

/** No node has the label, so a DaemonSet makes no pod either. */
function aSetWithoutPods(name: string, more: object): object {
  const { selector, template } = (aDeployment(name, { a: LONG }) as Deployment).spec;
  return {
    metadata: { name },
    spec: {
      selector,
      template: { ...template, spec: { ...template.spec, nodeSelector: { no: 'node' } } },
      ...more,
    },
  };
}
