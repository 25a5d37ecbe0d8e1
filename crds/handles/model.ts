// The schema of `spec.handle.model`: the sidecar makes an ML model server load a new version of a model, and then switch to it.

import { z } from 'zod';
import { keysOf, signingKeys, accessToWire, SERVER_NAMES } from '../access.ts';
import { durationField, millis } from '../duration.ts';
import { access, httpPath, port } from '../http.ts';
import { dataKey, objectRef } from '../names.ts';
import { matches, ruled, setOf } from '../rule.ts';
import { handleKind } from './handle-kind.ts';

const { ca, auth } = access;

const hostName = ruled(
  z.string().min(1).max(253),
  matches(
    /^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$/,
    'an entry of hosts must be the name of a host, such as models.example.com',
  ),
);

const stepSchema = (method: 'GET' | 'POST' = 'POST') =>
  z.object({
    method: z
      .enum(['GET', 'POST', 'PUT', 'DELETE'])
      .default(method)
      .describe('The method of the request.'),
    path: httpPath('/models/{{name}}/{{version}}'),
    body: z
      .string()
      .max(4096)
      .optional()
      .describe('JSON, such as {"name": "{{name}}", "from": "{{uri}}"}.'),
  });

const fields = z.object({
  server: z
    .enum(SERVER_NAMES)
    .describe(
      'What the server speaks. Triton: clients ask for the model by its name, and the version behind it changes. V2, for MLServer and other servers with the repository API, and vLLM, for its LoRA adapters: clients ask for NAME-VERSION. TensorFlow: clients ask for the label stable. RayServe: its deployment changes itself. HTTP: the requests in steps.',
    ),
  port: port(),
  grpcPort: port()
    .default(8500)
    .describe("TensorFlow Serving's gRPC port, to which the sidecar sends its config."),
  steps: z
    .object({
      ready: stepSchema('GET').describe(
        'Whether a version is loaded: 2xx says so, and any other answer that it is not.',
      ),
      load: stepSchema().describe(
        'Loads a version beside the others. The sidecar then waits until the request ready answers 2xx.',
      ),
      swap: stepSchema()
        .optional()
        .describe('Makes the new version answer clients. Left out: clients ask for a version.'),
      unload: stepSchema().optional().describe('Ends a version that nobody asks for any more.'),
      infer: stepSchema().optional().describe('Where samples go, as its body.'),
    })
    .optional()
    .describe(
      'For the server HTTP: a request for each step. {{name}}, {{version}} and {{uri}} stand for what the key says.',
    ),
  key: dataKey('key')
    .default('model.json')
    .describe('The key that names the model, such as {"name": "fraud", "version": "2"}.'),
  samples: z
    .array(z.string().min(1).max(16_384))
    .max(8)
    .optional()
    .describe(
      'Requests, as clients send them: each new version has to answer them before it serves. They warm it up, too.',
    ),
  tolerance: z
    .number()
    .min(0)
    .optional()
    .describe(
      'The old version is asked the samples, too, and a number in the answers may differ by so much; all else must be equal. Left out: answers are not compared.',
    ),
  drain: durationField('drain', { from: '1s', upTo: '1h' })
    .default('30s')
    .describe(
      'For how long the old version stays loaded after the swap: requests end, and going back needs no load. A duration from 1s to 1h.',
    ),
  fetch: z
    .object({
      volume: z
        .string()
        .min(1)
        .max(63)
        .describe(
          'A volume of the pod where the server finds its models, such as an emptyDir. Each version gets a folder NAME-VERSION there.',
        ),
      hosts: setOf(z.array(hostName).min(1).max(16)).describe(
        'Hosts from which files may come, also by a redirect, such as models.example.com.',
      ),
      most: ruled(
        z.string().max(8),
        matches(/^[1-9][0-9]{0,4}(Mi|Gi)$/, 'most must be a size such as 500Mi or 20Gi'),
      )
        .default('10Gi')
        .describe('The most bytes that the files of one version may have together.'),
      ca: ca.describe(
        'The CA certificates, in PEM, for the hosts. Left out: those that browsers trust.',
      ),
      auth: auth.describe('The login to send to the host of a file. It goes to no other one.'),
      bucket: z
        .object({
          region: z
            .string()
            .min(1)
            .max(64)
            .default('auto')
            .describe('The region, such as eu-central-1. For Google Cloud Storage: auto.'),
          secret: objectRef('Secret').describe(
            "A Secret of the policy's namespace, with the keys accessKeyId and secretAccessKey.",
          ),
        })
        .optional()
        .describe(
          'For files in a private bucket of S3 or a compatible server: the key with which the sidecar signs each request.',
        ),
    })
    .optional()
    .describe(
      'Lets the sidecar fetch the files that the key names, over HTTPS. Left out: the server has them.',
    ),
  unloadFirst: z
    .boolean()
    .default(false)
    .describe(
      'Unloads the old version before the new one is loaded, where memory is too small for both. Requests fail meanwhile.',
    ),
});

export const model = handleKind({
  schema: ruled(
    fields,
    {
      cel: "has(self.steps) == (self.server == 'HTTP')",
      message: 'handle.model.steps goes with server: HTTP, which needs it',
      holds: ({ server, steps }) => (steps !== undefined) === (server === 'HTTP'),
    },
    {
      cel: "!has(self.samples) || (self.server != 'RayServe' && (!has(self.steps) || has(self.steps.infer)))",
      message:
        'handle.model.samples goes not with RayServe, and with HTTP only where steps.infer says where they go',
      holds: ({ server, samples, steps }) =>
        samples === undefined ||
        (server !== 'RayServe' && (steps === undefined || steps.infer !== undefined)),
    },
  ),
  describe:
    'A model server: it loads the new version beside the old one, proves it, and swaps. The old version serves until then.',
  docs: {
    when: 'the app is a model server: Triton, MLServer, vLLM, TensorFlow Serving, Ray Serve, or one of your own',
    needs: "the server's API must listen on the pod's loopback. See [models](models.md)",
  },
  /** The login and the CA are for the hosts of the model's files, and not for the model server. */
  mounts: ({ fetch }) =>
    fetch === undefined
      ? []
      : [
          ...keysOf({ ...fetch, scheme: 'HTTPS' }),
          ...(fetch.bucket === undefined ? [] : signingKeys(fetch.bucket.secret.name)),
        ],
  writes: ({ fetch }) => fetch?.volume ?? null,
  toWire: ({
    server,
    port,
    grpcPort,
    steps,
    fetch,
    key,
    samples = [],
    tolerance = null,
    drain,
    unloadFirst,
  }) => ({
    server,
    port,
    grpcPort,
    steps: steps === undefined ? null : stepsToWire(steps),
    fetch: fetch === undefined ? null : fetchToWire(fetch),
    key,
    samples,
    tolerance,
    drainMs: millis(drain),
    unloadFirst,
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

function fetchToWire(fetch: NonNullable<Spec['fetch']>) {
  const { ca, auth } = accessToWire({ ...fetch, scheme: 'HTTPS' });
  const mostBytes =
    Number.parseInt(fetch.most, 10) * (fetch.most.endsWith('Gi') ? 2 ** 30 : 2 ** 20);
  const bucket =
    fetch.bucket === undefined
      ? null
      : { region: fetch.bucket.region, secret: fetch.bucket.secret.name };
  return { ...fetch, most: mostBytes, ca, auth, bucket };
}
