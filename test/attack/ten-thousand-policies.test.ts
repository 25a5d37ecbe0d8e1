import { aPolicy, attack } from './attack.ts';
import { makeAndDelete } from './ten-thousand.ts';

attack('a tenant makes and deletes 10,000 policies: nothing of them is kept', async (scene) => {
  await makeAndDelete(scene, 'apis/fleetreload.dev/v1alpha1/reloadpolicies', (name) =>
    aPolicy(name, {}),
  );
});
