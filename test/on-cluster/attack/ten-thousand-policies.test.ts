import { aPolicy, attack } from './attack.ts';
import { makeAndDelete } from './ten-thousand.ts';

attack('a tenant creates and deletes 10,000 policies: no memory leaks', async (scene) => {
  await makeAndDelete(scene, 'apis/fleetreload.dev/v1alpha1/reloadpolicies', (name) =>
    aPolicy(name, {}),
  );
});
