import { aPolicy, aSource, attack } from './attack.ts';
import { makeAndDelete } from './ten-thousand.ts';

attack(
  'a tenant creates and deletes 10,000 ReloadRequests of a policy: no memory leaks',
  async (scene) => {
    await scene.tenant.apply(aSource('web-config', { a: '1' }), aPolicy('web', {}));
    await makeAndDelete(scene, 'apis/fleetreload.dev/v1alpha1/reloadrequests', aRequest);
  },
);

function aRequest(name: string): object {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadRequest',
    metadata: { name },
    spec: {
      policy: 'web',
      action: 'Undo',
      revision: '0123456789abcdef',
      reason: 'a tenant asks for it',
    },
  };
}
