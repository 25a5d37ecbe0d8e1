// The schema of `spec.handle.model`: the sidecar makes an ML model server load a new version of a
// model, and then switch to it.

import { z } from 'zod';
import { accessToWire, keysOf, SERVER_NAMES, signingKeys } from '../access.ts';
import { nonEmptyText, textField } from '../basic-fields.ts';
import { decimalField, readDecimal } from '../decimal.ts';
import { durationField, millis } from '../duration.ts';
import { access, fixedAuthIn, httpPath, port } from '../http.ts';
import { dataKey, objectRef } from '../names.ts';
import { parseQuantity } from '../quantity.ts';
import { matches, ruled, setOf } from '../rule.ts';
import { handleKind } from './handle-kind.ts';

const { ca } = access;
const auth = fixedAuthIn("the policy's").optional();

const hostName = ruled(
  nonEmptyText(253),
  matches(
    /^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$/,
    'each host must be a valid hostname, such as models.example.com',
  ),
);

const stepSchema = (method: 'GET' | 'POST' = 'POST') =>
  z.object({
    method: z.enum(['GET', 'POST', 'PUT', 'DELETE']).default(method).describe('The HTTP method.'),
    path: httpPath('/models/{{name}}/{{version}}'),
    body: textField(4096)
      .optional()
      .describe('The JSON request body, such as {"name": "{{name}}", "from": "{{uri}}"}.'),
  });

const fields = z.object({
  server: z
    .enum(SERVER_NAMES)
    .describe(
      'The type of model server. With Triton, clients request the model by name and the version behind it changes. With V2 (MLServer and other servers with the repository API) and vLLM (LoRA adapters), clients request NAME-VERSION. With TensorFlow, clients request the stable label. With RayServe, the deployment reconfigures itself. HTTP uses the requests defined in steps.',
    ),
  port: port(),
  grpcPort: port()
    .default(8500)
    .describe("TensorFlow Serving's gRPC port, to which the sidecar sends its config."),
  steps: z
    .object({
      ready: stepSchema('GET').describe(
        'Checks whether a version is loaded. Only a 2xx response means that it is.',
      ),
      load: stepSchema().describe(
        'Loads a version alongside the others. The sidecar then waits until the ready request returns 2xx.',
      ),
      swap: stepSchema()
        .optional()
        .describe(
          'Switches clients to the new version. Omit this if clients request a specific version.',
        ),
      unload: stepSchema().optional().describe('Unloads a version that is no longer in use.'),
      infer: stepSchema()
        .optional()
        .describe('Runs inference, with each sample as the request body.'),
    })
    .optional()
    .describe(
      "The request to send for each step when server is HTTP. {{name}}, {{version}} and {{uri}} expand to the values in the model's key.",
    ),
  key: dataKey('key')
    .default('model.json')
    .describe(
      'The key that identifies the model, with a value such as {"name": "fraud", "version": "2"}.',
    ),
  samples: z
    .array(nonEmptyText(16_384))
    .max(8)
    .optional()
    .describe(
      'Sample client requests that each new version must handle before it serves traffic. They also warm it up.',
    ),
  tolerance: decimalField('tolerance', { signed: false })
    .optional()
    .describe(
      "The maximum difference between numbers in the old and new versions' responses to the samples, as a number in quotes. Everything else must be identical. If omitted, responses are not compared.",
    ),
  drain: durationField('drain', { from: '1s', upTo: '1h' })
    .default('30s')
    .describe(
      'How long the old version stays loaded after the switch, so that in-flight requests can finish and a rollback does not need to load it again. A duration from 1s to 1h.',
    ),
  fetch: z
    .object({
      volume: nonEmptyText(63).describe(
        'The pod volume that the server loads models from, such as an emptyDir. Each version is stored in a NAME-VERSION directory.',
      ),
      hosts: setOf(z.array(hostName).min(1).max(16)).describe(
        'The hosts that files can be downloaded from, including redirect targets, such as models.example.com.',
      ),
      maxSize: ruled(
        textField(8),
        matches(/^[1-9][0-9]{0,4}(Mi|Gi)$/, 'maxSize must be a size such as 500Mi or 20Gi'),
      )
        .default('10Gi')
        .describe('The maximum total size of the files in one version.'),
      ca: ca.describe(
        'PEM-encoded CA certificates for the hosts. Defaults to the publicly trusted CAs.',
      ),
      auth: auth.describe(
        "The credentials to send to a file's host. They are not sent to any other host.",
      ),
      bucket: z
        .object({
          region: nonEmptyText(64)
            .default('auto')
            .describe('The region, such as eu-central-1. For Google Cloud Storage, use auto.'),
          secret: objectRef('Secret').describe(
            "A Secret in the policy's namespace, with the keys accessKeyId and secretAccessKey.",
          ),
        })
        .optional()
        .describe(
          'The access key that the sidecar uses to sign requests to a private S3 or S3-compatible bucket.',
        ),
    })
    .optional()
    .describe(
      "Configures the sidecar to download the model's files over HTTPS. If omitted, the server must already have access to them.",
    ),
  unloadFirst: z
    .boolean()
    .default(false)
    .describe(
      'Unloads the old version before loading the new one, for servers without enough memory for both. Requests fail until the new version is loaded.',
    ),
});

export const model = handleKind({
  schema: ruled(
    fields,
    {
      cel: "has(self.steps) == (self.server == 'HTTP')",
      message: 'handle.model.steps is required when server is HTTP, and is not allowed otherwise',
      holds: ({ server, steps }) => (steps !== undefined) === (server === 'HTTP'),
    },
    {
      cel: "!has(self.samples) || (self.server != 'RayServe' && (!has(self.steps) || has(self.steps.infer)))",
      message:
        'handle.model.samples is not supported for RayServe, and requires steps.infer when server is HTTP',
      holds: ({ server, samples, steps }) =>
        samples === undefined ||
        (server !== 'RayServe' && (steps === undefined || steps.infer !== undefined)),
    },
  ),
  describe:
    'For model servers. Loads the new version alongside the old one, tests it, and then switches over. The old version keeps serving until the switch.',
  docs: {
    when: 'the app is a model server: Triton, MLServer, vLLM, TensorFlow Serving, Ray Serve, or one of your own',
    needs: "the server's API must listen on the pod's loopback. See [models](models.md)",
  },
  confirmsReload: true,
  /** The login and the CA are for the hosts of the model's files, and not for the model server. */
  mounts: ({ fetch }) =>
    fetch === undefined
      ? []
      : [
          ...keysOf({ ...fetch, scheme: 'HTTPS' }),
          ...(fetch.bucket === undefined ? [] : signingKeys(fetch.bucket.secret.name)),
        ],
  writes: ({ fetch }) => fetch?.volume ?? null,
  toWire: (spec) => ({
    server: spec.server,
    port: spec.port,
    grpcPort: spec.grpcPort,
    steps: spec.steps === undefined ? null : stepsToWire(spec.steps),
    fetch: spec.fetch === undefined ? null : fetchToWire(spec.fetch),
    key: spec.key,
    samples: spec.samples ?? [],
    tolerance: readDecimal(spec.tolerance),
    drainMs: millis(spec.drain),
    unloadFirst: spec.unloadFirst,
  }),
});

type Spec = z.output<typeof fields>;

function stepsToWire({ ready, load, swap, unload, infer }: NonNullable<Spec['steps']>) {
  const stepToWire = (step: typeof swap) =>
    step === undefined ? null : { ...step, body: step.body ?? null };
  return {
    ready: stepToWire(ready),
    load: stepToWire(load),
    swap: stepToWire(swap),
    unload: stepToWire(unload),
    infer: stepToWire(infer),
  };
}

function fetchToWire({ maxSize, ...fetch }: NonNullable<Spec['fetch']>) {
  const { ca, auth } = accessToWire({ ...fetch, scheme: 'HTTPS' });
  const maxBytes = parseQuantity(maxSize);
  const bucket =
    fetch.bucket === undefined
      ? null
      : { region: fetch.bucket.region, secret: fetch.bucket.secret.name };
  return { ...fetch, most: maxBytes, ca, auth, bucket };
}
