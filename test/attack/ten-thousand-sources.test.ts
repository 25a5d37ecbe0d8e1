import { aSource, attack } from './attack.ts';
import { LONG, makeAndDelete } from './ten-thousand.ts';

attack(
  'a tenant makes and deletes 10,000 ConfigMaps and 10,000 Secrets: nothing of them is kept',
  async (scene) => {
    await makeAndDelete(scene, 'api/v1/configmaps', (name) => aSource(name, { [name]: LONG }));
    await makeAndDelete(scene, 'api/v1/secrets', (name) => ({
      metadata: { name },
      stringData: { [name]: LONG },
    }));
  },
);
