import type { SERVERS } from '../../crds/external/servers.ts';
import { objectServer } from './bucket.ts';
import { preset } from './preset.ts';

/** By its XML API, which takes the signatures of S3: so there is one way to sign. */
export const gcs = preset<typeof SERVERS.gcs.schema>({
  open: (spec) => objectServer({ ...spec, region: 'auto' }),
});
