// The schema of a profile: what we know about one program. profiles/ has the built-in ones, and a
// ReloadClass can add more.

import { z } from 'zod';
import { SIGNALS } from './access.ts';
import { nonEmptyText, textField } from './basic-fields.ts';
import { httpPath, port } from './http.ts';

const texts = (max: number) => z.array(nonEmptyText(256)).max(max);

const HttpReload = z.object({
  port: port(),
  path: httpPath('/-/reload'),
  ifFlags: texts(8).optional().describe('Flags that must all be set for the endpoint to exist.'),
  unlessFlags: texts(8)
    .optional()
    .describe(
      'Flags that can move or restrict the endpoint. If any is set, the endpoint is not used.',
    ),
  portFlags: texts(8)
    .optional()
    .describe(
      'Flags whose value replaces port, such as 9091 or :9091. The first one that is set counts.',
    ),
  prefixFlags: texts(8)
    .optional()
    .describe(
      "Flags whose value goes before path. Of a URL, only the URL's path is used. The first one that is set counts.",
    ),
});

const SignalReload = z.object({
  signal: z.enum(SIGNALS).describe('The signal that makes the program reload.'),
  process: nonEmptyText(15).describe('The name of the process, such as nginx.'),
  renewsWorkers: z
    .boolean()
    .optional()
    .describe(
      'Whether the process replaces its workers when it accepts new config. This is used to confirm a reload.',
    ),
});

const Counters = z.object({
  port: port().optional().describe('The metrics port, if the pod does not specify one.'),
  path: textField(256).optional().describe('The metrics path. Defaults to /metrics.'),
  requests: textField(200)
    .optional()
    .describe(
      'The counter of all requests or jobs, such as jobs_total. Well-known counters are detected automatically.',
    ),
  errors: textField(200)
    .optional()
    .describe(
      'The counter of failed requests or jobs, such as jobs_total{result="failed"}. Requires requests.',
    ),
});

export type Profile = z.output<typeof Profile>;
export const Profile = z.object({
  name: nonEmptyText(63).describe(
    'The name of the program. A profile replaces the built-in one of the same name.',
  ),
  images: texts(8)
    .optional()
    .describe(
      "The program's image names, without a registry or tag. For example, traefik also matches mirrored-traefik.",
    ),
  commands: texts(8)
    .optional()
    .describe(
      "The program's executable names, which are matched against the first word of a container's command.",
    ),
  ignoredAsSidecar: z
    .boolean()
    .optional()
    .describe(
      "Whether the profile applies only if the pod's other containers are reloaders. Set it for an agent that often runs beside an app.",
    ),
  pathFlags: texts(8)
    .optional()
    .describe('The flags whose value is a config file or directory, such as --config.file.'),
  paths: texts(8)
    .optional()
    .describe(
      'The config files and directories that the program uses if none of pathFlags is set. List the main file first.',
    ),
  trustPaths: texts(8)
    .optional()
    .describe(
      'The directories of trusted keys and certificates, which the program rereads automatically. A source that is mounted there is treated like a certificate.',
    ),
  templatePaths: texts(8)
    .optional()
    .describe(
      "The directories of templates that the image's entrypoint renders once. A reload does not read a source that is mounted there.",
    ),
  apiConfigMaps: texts(8)
    .optional()
    .describe(
      'The names of the ConfigMaps that the program reads through the Kubernetes API. Their edits reach all pods at once, so kubectl reload status lists them as a gap.',
    ),
  watches: z
    .boolean()
    .optional()
    .describe('Whether the program rereads these paths automatically.'),
  http: HttpReload.optional().describe('The program reloads on a POST request.'),
  signal: SignalReload.optional().describe(
    'The program reloads on a signal. It is used only if the workload requests the Reload delivery.',
  ),
  refusals: texts(8)
    .optional()
    .describe('Phrases that the program logs when it refuses new config.'),
  notRefusals: texts(7)
    .optional()
    .describe('A log line is not a refusal if it also contains one of these phrases.'),
  scansDirectories: z
    .boolean()
    .optional()
    .describe(
      'Whether the program loads every file that it finds in a config directory. An error about a missing file is then not a refusal, because an update can remove a file during the scan.',
    ),
  check: texts(16)
    .optional()
    .describe(
      'A command that checks the config. {config} is replaced with the path of the main file.',
    ),
  counters: Counters.optional().describe('The counters that the errors gate reads.'),
  holdsState: z
    .boolean()
    .optional()
    .describe(
      'Whether a restart loses data or sessions. If true, pods are not replaced to apply an edit, unless the workload or the policy asks for that.',
    ),
  canRunTwice: z
    .boolean()
    .optional()
    .describe('Whether two pods can serve side by side, even if the workload has one replica.'),
});
