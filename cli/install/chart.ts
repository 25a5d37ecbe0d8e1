/** Chooses the chart and its values, and renders it as plain manifests. */

import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { V1Deployment, V1PodSpec } from '@kubernetes/client-node';
import { load } from 'js-yaml';
import { type ImageRef, imageValues } from './images.ts';
import type { Machine } from './machine.ts';
import { SetupError } from './setup-error.ts';
import { OLDEST_HELM, provideTool } from './tools.ts';

export type ChartOptions = {
  readonly namespace: string;
  /** A released chart, as Helm names it. The default is the chart that came with the plugin. */
  readonly chart?: string;
  readonly values?: readonly string[];
  readonly set?: readonly string[];
  /** The pull Secret of both images. */
  readonly pullSecret?: string;
  readonly operatorImage?: ImageRef;
  readonly sidecarImage?: ImageRef;
};

export const RELEASE = 'fleet-reload';
export const DEFAULT_NAMESPACE = 'fleet-reload-system';
const OUR_NAME = /^name: fleet-reload$/m;

/** The arguments that `helm upgrade` and `helm template` share. */
export async function chartArgs(machine: Machine, options: ChartOptions): Promise<string[]> {
  const { namespace, values = [], set = [], pullSecret, operatorImage, sidecarImage } = options;
  const files = values.map((file, i) => keepValues(file, join(machine.folder, `values-${i}`)));
  const chart = options.chart ?? join(machine.root, 'charts/fleet-reload');
  if (options.chart === undefined && !existsSync(chart))
    throw new SetupError(
      'This copy of the plugin came without the chart. Name the chart of a release with --chart, or use the npm package.',
    );
  await provideTool(machine, 'helm', OLDEST_HELM);
  if (options.chart !== undefined && !OUR_NAME.test(machine.read('helm', 'show', 'chart', chart)))
    throw new SetupError(`${chart} is not a chart of Fleet Reload.`);
  return [
    RELEASE,
    chart,
    `--namespace=${namespace}`,
    ...files.map((file) => `--values=${file}`),
    ...(pullSecret === undefined ? [] : ['imagePullSecrets', 'sidecar.imagePullSecrets']).map(
      (key) => `--set-json=${key}=${JSON.stringify([{ name: pullSecret }])}`,
    ),
    ...set.map((value) => `--set=${value}`),
    ...(operatorImage && sidecarImage ? imageValues(operatorImage, sidecarImage) : []),
  ];
}

/** Helm runs more than once, but a pipe can be read only once. So its content goes into `copy`. */
function keepValues(file: string, copy: string): string {
  if (file.includes('://')) return file;
  if (file !== '-' && !existsSync(file))
    throw new SetupError(`There is no file of values ${file}.`);
  const isStdin = file === '-' || file === '/dev/stdin';
  if (!isStdin && !statSync(file).isFIFO()) return file;
  writeFileSync(copy, readFileSync(isStdin ? 0 : file));
  return copy;
}

/**
 * Renders the chart for the cluster's version, and returns the pod spec of the webhook. Throws
 * Helm's message if a value is wrong.
 */
export function renderWebhook(machine: Machine, args: readonly string[]): V1PodSpec {
  const { gitVersion } = JSON.parse(machine.read('kubectl', 'get', '--raw=/version')) as {
    gitVersion: string;
  };
  const flags = [`--kube-version=${gitVersion}`, '--show-only=templates/webhook.yaml'];
  const document = machine
    .read('helm', 'template', ...args, ...flags)
    .split(/^---\n/m)
    .find((it) => /^kind: Deployment$/m.test(it));
  const spec = (load(document ?? '') as V1Deployment | undefined)?.spec?.template.spec;
  if (spec === undefined) throw new SetupError('The chart has no Deployment of the webhook.');
  return spec;
}

/** Renders the chart for kubectl, Argo CD or Flux. It asks no cluster. */
export async function renderManifests(
  machine: Machine,
  options: ChartOptions & { readonly kubeVersion: string },
): Promise<string> {
  const args = [...(await chartArgs(machine, options)), `--kube-version=${options.kubeVersion}`];
  const documents = toPlainDocuments(machine.read('helm', 'template', ...args));
  // Another namespace may be shared, and a GitOps tool would delete it with our manifests.
  const namespace =
    options.namespace === DEFAULT_NAMESPACE
      ? [`apiVersion: v1\nkind: Namespace\nmetadata:\n  name: ${DEFAULT_NAMESPACE}`]
      : [];
  return `${[...namespace, ...documents].join('\n---\n')}\n`;
}

/** Helm must not take these objects for its own, and Argo CD must not skip the class. */
const HELM_METADATA =
  /^ *(app\.kubernetes\.io\/managed-by: Helm|(helm\.sh\/(chart|hook[a-z-]*)|argocd\.argoproj\.io\/hook|fleetreload\.dev\/chart-spec): .*)\n/gm;

/** Splits the output of `helm template`, and removes what only Helm understands. */
export function toPlainDocuments(rendered: string): readonly string[] {
  // For a chart in a registry, Helm 4.2 begins with lines such as `Pulled:`, which are no manifest.
  return rendered
    .split(/^---\n/m)
    .filter((document) => /^kind: /m.test(document))
    .flatMap(withoutHook)
    .map((document) => document.replaceAll(HELM_METADATA, '').trim())
    .filter((document) => document !== '');
}

/**
 * Drops the hooks, such as those of `helm test` and `helm uninstall`. The default class stays,
 * without its comment about hooks.
 */
function withoutHook(document: string): readonly string[] {
  if (/^kind: ReloadClass$/m.test(document)) return [document.replaceAll(/^#.*\n/gm, '')];
  return /^ +helm\.sh\/hook: /m.test(document) ? [] : [document];
}
