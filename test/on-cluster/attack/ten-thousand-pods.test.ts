import { aPolicy, aSource, attack } from './attack.ts';
import { aTargetPod } from './pods.ts';
import { makeAndDelete } from './ten-thousand.ts';

attack('a tenant creates and deletes 10,000 pods of a policy: no memory leaks', async (scene) => {
  await scene.tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', {}));
  await makeAndDelete(scene, 'api/v1/pods', anUnscheduledPod);
});

/** A pod that gets the sidecar, but is never scheduled. */
function anUnscheduledPod(name: string): object {
  const pod = aTargetPod('web') as { readonly metadata: object; readonly spec: object };
  return {
    ...pod,
    metadata: { ...pod.metadata, name },
    spec: { ...pod.spec, schedulerName: 'nobody' },
  };
}
