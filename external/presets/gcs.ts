import { accessKey } from './aws.ts';
import { objectFields, objectServer } from './bucket.ts';
import { address, ca, preset } from './preset.ts';

const ADDRESS = 'https://storage.googleapis.com';

/** By its XML API, which takes the signatures of S3: so there is one way to sign. */
export const gcs = preset({
  describe: 'One object of a bucket of Google Cloud Storage, with an HMAC key. Only a changed object is sent again.',
  schema: objectFields({ address: address(ADDRESS).default(ADDRESS), ca: ca() }, accessKey()),
  open: (spec) => objectServer({ ...spec, region: 'auto' }),
});
