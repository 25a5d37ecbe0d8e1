/**
 * Prepares the app's container for the handle `exec`. The container gets a volume that it shares
 * with the sidecar, and a `postStart` hook that starts the loop of lib/protocol/command-loop.ts.
 */

import { commandOf } from '../../crds/handles/handle.ts';
import { commandMountPath } from '../kube/pod-marks.ts';
import type { Container } from '../kube/pod-spec.ts';
import { startLoop } from '../protocol/command-loop.ts';
import { appsOf } from './identity.ts';
import { commandVolumeName, type InjectionInput } from './sidecar-container.ts';

/** Returns why the pod cannot run the policy's command, with a remedy, or else null. */
export function checkCommand({ pod, handle }: InjectionInput): string | null {
  const command = commandOf(handle);
  if (command === null) return null;
  const apps = appsOf(pod);
  const app = apps.find(({ name }) => name === command.container);
  if (app === undefined)
    return `the policy's command is for container ${command.container}, and the pod has none of that name: set handle.exec.container to one of ${apps.map(({ name }) => name).join(', ')}`;
  const hook = app.lifecycle?.postStart;
  if (hook !== undefined && !hook.exec?.command?.length)
    return `container ${app.name} has a postStart hook that is not a command, and handle.exec needs that hook: write it as postStart.exec, or choose another handle`;
  return null;
}

/** Returns any other container unchanged, and also one that has the hook already. */
export function withCommandHook(app: Container, input: InjectionInput): Container {
  const command = commandOf(input.handle);
  if (command?.container !== app.name || input.found.kind === 'injected') return app;
  const mountPath = commandMountPath(input.container);
  const commands = { reload: command.command, probe: readProbeCommand(app) };
  const ownHook = app.lifecycle?.postStart?.exec?.command ?? [];
  return {
    ...app,
    lifecycle: {
      ...app.lifecycle,
      postStart: { exec: { command: startLoop(mountPath, commands, ownHook) } },
    },
    volumeMounts: [
      ...(app.volumeMounts ?? []),
      { name: commandVolumeName(input.container, command), mountPath },
    ],
  };
}

/** The loop is one argument of the hook, and Linux limits an argument to 128 KiB. */
const MAX_PROBE_LENGTH = 4096;

/**
 * The kubelet expands `$(NAME)` in a probe, with the values that are written in the container's
 * `env`. Null without such a probe, or if it is too long to repeat.
 */
function readProbeCommand({ readinessProbe, env = [] }: Container): readonly string[] | null {
  const words = readinessProbe?.exec?.command ?? [];
  const isShort = (all: readonly string[]) => all.join(' ').length <= MAX_PROBE_LENGTH;
  if (words.length === 0 || !isShort(words)) return null;
  const values = new Map(env.map(({ name, value = '' }) => [name, value]));
  const expand = (match: string, name?: string) =>
    name === undefined ? '$' : (values.get(name)?.slice(0, MAX_PROBE_LENGTH + 1) ?? match);
  const expanded = words.map((word) => word.replace(/\$\$|\$\(([^)]*)\)/g, expand));
  return isShort(expanded) ? expanded : null;
}
