import type { SERVERS } from '../../crds/external/servers.ts';
import { objectServer } from './bucket.ts';
import { preset } from './preset.ts';

/** Uses the XML API of Cloud Storage, which accepts S3 signatures. */
export const gcs = preset<typeof SERVERS.gcs.schema>({
  open: (spec) => objectServer({ ...spec, region: 'auto' }),
});
