// The schema of a profile: what we know about one program. profiles/ has the built-in ones, and a ReloadClass can add more.

import { z } from 'zod';
import { SIGNALS } from './access.ts';
import { httpPath, port } from './http.ts';

const texts = (max: number) => z.array(z.string().min(1).max(256)).max(max);

const HttpReload = z.object({
  port: port(),
  path: httpPath('/-/reload'),
  ifFlags: texts(8).optional().describe('The endpoint exists only with all of these flags.'),
  unlessFlags: texts(8)
    .optional()
    .describe('Each of these flags may move or protect the endpoint, so it is not used.'),
});

const SignalReload = z.object({
  signal: z.enum(SIGNALS).describe('The signal on which the program reloads.'),
  process: z.string().min(1).max(15).describe('The name of the process, such as nginx.'),
  renewsWorkers: z
    .boolean()
    .optional()
    .describe('The process replaces its workers if it accepts the config, which proves a reload.'),
});

const Counters = z.object({
  port: port().optional().describe('The port of its metrics page, if the pod names none.'),
  path: z.string().max(256).optional().describe('The path of that page, if it is not /metrics.'),
  requests: z
    .string()
    .max(200)
    .optional()
    .describe(
      'The counter of all requests or jobs, such as jobs_total. Usual names need no entry.',
    ),
  errors: z
    .string()
    .max(200)
    .optional()
    .describe(
      'The counter of those that failed, such as jobs_total{result="failed"}. It needs requests.',
    ),
});

export type Profile = z.output<typeof Profile>;
export const Profile = z.object({
  name: z
    .string()
    .min(1)
    .max(63)
    .describe('The name of the program. A profile replaces the built-in one of the same name.'),
  images: texts(8)
    .optional()
    .describe(
      'Names of its images, without registry and tag. traefik also matches mirrored-traefik.',
    ),
  commands: texts(8)
    .optional()
    .describe(
      "Names of its executable. They are compared with the first word of a container's command.",
    ),
  pathFlags: texts(8)
    .optional()
    .describe('The flags whose value is a config file or directory, such as --config.file.'),
  paths: texts(8)
    .optional()
    .describe(
      'Its config files and directories, if it has none of these flags. The main file comes first.',
    ),
  watches: z.boolean().optional().describe('The program rereads these paths by itself.'),
  http: HttpReload.optional().describe('The program reloads on a POST request.'),
  signal: SignalReload.optional().describe(
    'The program reloads on a signal. It is used only if the workload asks for the delivery Reload.',
  ),
  refusals: texts(8)
    .optional()
    .describe('Phrases that the program logs when it refuses new config.'),
  check: texts(16)
    .optional()
    .describe('A command that checks the config. {config} stands for the main file.'),
  counters: Counters.optional().describe('Where the gate errors finds its counters.'),
  holdsState: z
    .boolean()
    .optional()
    .describe('A restart loses data or sessions, so an only pod is not replaced for an edit.'),
  canRunTwice: z
    .boolean()
    .optional()
    .describe('Two pods can serve side by side, even if the workload has one replica.'),
});
