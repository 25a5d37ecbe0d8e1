import type { SERVERS } from '../../crds/external/servers.ts';
import { preset } from './preset.ts';
import { objectServer } from './bucket.ts';

export const s3 = preset<typeof SERVERS.s3.schema>({
  open: objectServer,
});
