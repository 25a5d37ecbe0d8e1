import { aSource, attack } from './attack.ts';
import { LONG, makeAndDelete } from './ten-thousand.ts';

attack(
  'a tenant creates and deletes 10,000 ConfigMaps and 10,000 Secrets: no memory leaks',
  async (scene) => {
    await makeAndDelete(scene, 'api/v1/configmaps', (name) => aSource(name, { [name]: LONG }));
    await makeAndDelete(scene, 'api/v1/secrets', (name) => ({
      metadata: { name },
      stringData: { [name]: LONG },
    }));
  },
);
