/** The command `install`. Its steps are in cli/install/. */

import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { InvalidArgumentError, Option } from 'commander';
import { ARCHITECTURES } from '../install/assemble.ts';
import { DEFAULT_NAMESPACE, renderManifests } from '../install/chart.ts';
import { formatImageRef, type ImageRef, parseImageRef } from '../install/images.ts';
import {
  deliverOnlyImages,
  type InstallOptions,
  install as installChart,
} from '../install/install.ts';
import { type Machine, runOnThisMachine } from '../install/machine.ts';
import { SetupError } from '../install/setup-error.ts';
import { collectValues } from '../manifests/files.ts';
import { done, misused, type Outcome, refused } from '../terminal/outcome.ts';
import { offlineCommand, timeoutOption } from './command.ts';

type Flags = InstallOptions & {
  readonly registry?: string;
  readonly insecure?: true;
  readonly arch?: string;
  readonly baseImage?: string;
  readonly imagesOnly?: true;
  readonly dryRun?: true;
  readonly kubeVersion: string;
  readonly yes?: true;
  readonly kubeconfig?: string;
};

const WITHOUT_BUILD = ['build', 'operatorImage', 'sidecarImage', 'chart', 'dryRun'];

const IMAGE_VALUE = /(^|,)(sidecar\.)?image\.(repository|tag|digest)=/;

const buildOption = (flags: string, description: string) =>
  new Option(flags, description).conflicts(WITHOUT_BUILD);
const listOption = (flags: string, description: string) =>
  new Option(flags, description).argParser(collectValues);
/** An unset variable in `--context "$CONTEXT"` must not select the current context. */
const nameOption = (flags: string, description: string) =>
  new Option(flags, description).argParser((name) => {
    if (name === '') throw new InvalidArgumentError('It is empty.');
    return name;
  });
const imageOption = (flags: string, description: string) =>
  new Option(flags, description).argParser((text): ImageRef => {
    const image = parseImageRef(text);
    if (image !== null) return image;
    throw new InvalidArgumentError('Use a name with a tag or a digest, such as example.com/a:1.');
  });

export const install = offlineCommand<Flags>(
  {
    usage: 'install',
    summary: 'Install or upgrade Fleet Reload',
    description:
      'install or upgrade Fleet Reload with Helm, and wait until the next pod would be protected. By default it builds the images without a container engine, and pushes them or loads them into kind, k3d or minikube. An upgrade keeps your Helm values',
    example: 'kubectl reload install --registry registry.example.com/team',
    options: [
      buildOption('--registry <name>', 'push the images here; needed for any other cluster'),
      nameOption('--pull-secret <name>', 'the Secret with which the nodes pull both images'),
      buildOption('--insecure', 'accept a registry without TLS, or with an unknown certificate'),
      buildOption('--base-image <image>', 'a mirror of the base, or another image with glibc'),
      buildOption('--arch <name>', 'build for only one architecture').choices(ARCHITECTURES),
      buildOption('--images-only', 'deliver the images, print their names, and install nothing'),
      imageOption('--operator-image <image>', 'use this existing image, and build nothing'),
      imageOption('--sidecar-image <image>', 'the sidecar that goes with --operator-image'),
      new Option('--no-build', 'use the images that the Helm values name, or the installed ones'),
      nameOption('--chart <file>', 'install this released chart and its images; also oci://…'),
      listOption('-f, --values <file>', 'a file of Helm values; can be repeated'),
      listOption('--set <key=value>', 'a Helm value; can be repeated'),
      new Option('--dry-run', 'print the manifests; this builds nothing, and needs no cluster'),
      new Option('--kube-version <version>', 'the Kubernetes for --dry-run').default('1.31.0'),
      new Option('--yes', 'do not ask for confirmation'),
      timeoutOption('how long Helm waits for the pods', '5m'),
      nameOption('-n, --namespace <name>', "the operator's namespace").default(DEFAULT_NAMESPACE),
      nameOption('--context <name>', "the kubeconfig's context; defaults to the current one"),
      nameOption('--kubeconfig <file>', 'in place of $KUBECONFIG or ~/.kube/config'),
    ],
  },
  ({ options }) => {
    // Manifests and image names are for a file or a pipe, so the progress must stay out of them.
    const say = options.dryRun || options.imagesOnly ? console.error : console.log;
    return runOnThisMachine({ root: findRoot(), say }, (machine) => runInstall(machine, options));
  },
);

export async function runInstall(machine: Machine, flags: Flags): Promise<Outcome> {
  if ((flags.operatorImage === undefined) !== (flags.sidecarImage === undefined))
    return misused('give both --operator-image and --sidecar-image, of the same version');
  // The steps are shared with `make demo`, so they read its variables. Only flags may set those
  // here: a pipeline can have a REGISTRY for another purpose.
  Object.assign(machine.env, {
    REGISTRY: flags.registry ?? '',
    INSECURE: flags.insecure ? '1' : '',
    ARCH: flags.arch ?? '',
    BASE_IMAGE: flags.baseImage ?? '',
    YES: flags.yes ? '1' : '',
    ...(flags.kubeconfig && { KUBECONFIG: flags.kubeconfig }),
  });
  try {
    if (flags.dryRun) return withImageNote(await renderManifests(machine, flags));
    if (flags.imagesOnly) {
      const [operator, sidecar] = (await deliverOnlyImages(machine, flags)).map(formatImageRef);
      return done(`--operator-image=${operator} --sidecar-image=${sidecar}\n`);
    }
    const build = flags.build && !flags.operatorImage && !flags.chart;
    if (build && flags.set?.some((it) => IMAGE_VALUE.test(it)))
      return misused('a build would replace the image that --set names: add --no-build');
    await installChart(machine, { ...flags, build });
    return done('');
  } catch (error) {
    if (error instanceof SetupError) return refused(error.message);
    throw error;
  }
}

function withImageNote(manifests: string): Outcome {
  if (!manifests.includes('localhost/fleet-reload-operator:dev')) return done(manifests);
  return done(
    manifests,
    'note: these manifests name images that are in no registry. Push yours with --images-only --registry NAME, and add the flags that it prints.',
  );
}

/**
 * The folder above the plugin's own: cli/main.ts and dist/kubectl-reload are in a checkout, and
 * bin/plugin.mjs is in the npm package.
 */
function findRoot(): string {
  const [, script = ''] = process.argv;
  try {
    return join(realpathSync(script), '../..');
  } catch {
    // The plugin of a release has its code inside, under a made-up path. It has no chart.
    return script;
  }
}
