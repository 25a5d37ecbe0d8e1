import { address, ca, preset } from './preset.ts';
import { credentials, region } from './aws.ts';
import { objectFields, objectServer } from './bucket.ts';

export const s3 = preset({
  describe: 'One object of a bucket of S3, or of what speaks like it, such as MinIO. Only a changed object is sent again.',
  schema: objectFields({ address: address('https://s3.eu-central-1.amazonaws.com'), region: region(), ca: ca() }, credentials()),
  open: objectServer,
});
