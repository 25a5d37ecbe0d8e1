/**
 * Prepares the app's containers for the policy's commands. For each command, its container gets a
 * volume that it shares with the sidecar, and a `postStart` hook that starts the loop of
 * lib/protocol/command-loop.ts.
 */

import type { Command } from '../../crds/handles/handle-kind.ts';
import { startLoop } from '../protocol/command-loop.ts';
import { commandMountPath } from '../workloads/pod-marks.ts';
import type { Container } from '../workloads/pod-spec.ts';
import { appsOf } from './identity.ts';
import { commandVolumeName, type InjectionInput } from './sidecar-container.ts';

/** Returns why the pod cannot run one of the policy's commands, with a remedy, or else null. */
export function checkCommands({ pod, commands }: InjectionInput): string | null {
  const apps = appsOf(pod);
  for (const { container, field = 'handle.exec' } of commands) {
    const app = apps.find(({ name }) => name === container);
    if (app === undefined)
      return `the policy's command is for container ${container}, and the pod has none of that name: set ${field}.container to one of ${apps.map(({ name }) => name).join(', ')}`;
    const hook = app.lifecycle?.postStart;
    const remedy = field === 'handle.exec' ? 'choose another handle' : `remove ${field}`;
    if (hook !== undefined && !hook.exec?.command?.length)
      return `container ${app.name} has a postStart hook that is not a command, and ${field} needs that hook: write it as postStart.exec, or ${remedy}`;
  }
  return null;
}

/** Returns a container without commands unchanged, and also one that has the hook already. */
export function withCommandHook(app: Container, input: InjectionInput): Container {
  if (input.found.kind === 'injected') return app;
  return input.commands
    .filter(({ container }) => container === app.name)
    .reduce((container, command) => withLoop(container, command, input.container), app);
}

/** The new hook starts one loop, and then becomes the hook that the container had. */
function withLoop(app: Container, command: Command, sidecar: string): Container {
  const mountPath = commandMountPath(sidecar, command);
  const probe = command.field === undefined ? readProbeCommand(app) : null;
  const ownHook = app.lifecycle?.postStart?.exec?.command ?? [];
  const hook = startLoop(mountPath, { reload: command.command, probe }, ownHook);
  return {
    ...app,
    lifecycle: { ...app.lifecycle, postStart: { exec: { command: hook } } },
    volumeMounts: [
      ...(app.volumeMounts ?? []),
      { name: commandVolumeName(sidecar, command), mountPath },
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
