/** The Helm values of the last install. */

import { RELEASE } from './chart.ts';
import { type Machine, writeJson } from './machine.ts';

type Values = { image?: Record<string, unknown> | null; sidecar?: Values | null };
type Revision = { readonly revision: number; readonly status: string };

/**
 * Returns Helm's argument for these values. The user's values must follow it.
 *
 * A released chart names its own images, so it does not keep the installed ones. Nor may we store
 * the new names as values: a later `helm upgrade` would keep them for a newer chart.
 */
export function writeInstalledValues(
  machine: Machine,
  namespace: string,
  { keepsImages }: { readonly keepsImages: boolean },
): string {
  const values = readValues(machine, namespace);
  for (const image of keepsImages ? [] : [values.image, values.sidecar?.image])
    for (const key of ['repository', 'tag', 'digest']) delete image?.[key];
  return `--values=${writeJson(machine, 'installed.json', values)}`;
}

/** The values that Helm would reuse: those of the deployed revision, or else of the last one. */
function readValues(machine: Machine, namespace: string): Values {
  const helm = (...args: readonly string[]) =>
    machine.read('helm', ...args, `--namespace=${namespace}`);
  // `helm history` fails alike for a missing release and for an outage, which must lose no values.
  const states = ['--deployed', '--failed', '--pending'];
  if (helm('list', '--short', `--filter=^${RELEASE}$`, ...states) === '') return {};
  const history = JSON.parse(helm('history', RELEASE, '--output=json')) as readonly Revision[];
  const current = history.findLast(({ status }) => status === 'deployed') ?? history.at(-1);
  const json = helm('get', 'values', RELEASE, `--revision=${current?.revision}`, '--output=json');
  return (JSON.parse(json) as Values | null) ?? {};
}
