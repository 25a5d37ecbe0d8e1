/**
 * A signal needs a pod that shares its processes. Process 1 is then the pod's pause container, and
 * not the app. This finds the commands that may still take it for the app.
 */

import { commandOf, signalTarget } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { takesNoPods } from '../../lib/inject/claim.ts';
import { allContainers, type Container, type PodManifest } from '../../lib/workloads/pod-spec.ts';

/** The word `1`, but not `10`, `1.5` or the redirection `1>`. */
const ONE = /1(?=$|[\s;&|)`,])/.source;
/** The 1 of `-1` or `-s 1` is a signal. */
const SIGNAL_OPTION = '(?:-s|-n|-l|--signal)';
const KILL_ARGUMENT = String.raw`(?:${SIGNAL_OPTION} \S+|(?!${SIGNAL_OPTION} )[-$\d][^\s;&|]*)`;

const PROCESS_ONE = [
  /\/proc\/1(?![\w.*$-])/,
  new RegExp(String.raw`\bkill(?: ${KILL_ARGUMENT})* ${ONE}`),
  /\b(?:os|process|Process|posix)\.kill\( ?1\b/,
  new RegExp(String.raw`\b(?:ps|top|lsof|strace|gdb)\b[^;&|\n]* -\w*[pq] ?${ONE}`),
  new RegExp(String.raw`\b(?:pkill|pgrep)\b[^;&|\n]* -P ?${ONE}`),
  new RegExp(String.raw`\bnsenter\b[^;&|\n]* (?:-t|--target)[ =]?${ONE}`),
  new RegExp(String.raw`\b(?:jcmd|jstack|jmap|jinfo|jattach|pwdx|pmap)(?: -\S+)* ${ONE}`),
  new RegExp(String.raw`(?:--p?pid[ =]|\b(?:\w+_)?pid=)${ONE}`, 'i'),
];

/** The warnings do not quote a command, because it may contain a password. */
export function warnOfProcessOne(policy: ReloadPolicy, pod: PodManifest): readonly string[] {
  if (takesNoPods(policy)) return [];
  const { command = [] } = commandOf(policy.spec.handle) ?? {};
  if (pod.spec.shareProcessNamespace && namesProcessOne(command))
    return [
      "handle.exec.command names process 1, but with shareProcessNamespace that is the pod's pause container: find the app by its name or its pid file",
    ];
  if (signalTarget(policy.spec.handle) === null) return [];
  return allContainers(pod).flatMap((container) =>
    Object.entries(listCommands(container))
      .filter(([, words = []]) => namesProcessOne(words))
      .map(
        ([field]) =>
          `the ${field} of container ${container.name} names process 1, but with handle.signal that is the pod's pause container: find the app by its name or its pid file`,
      ),
  );
}

function listCommands(container: Container) {
  const { command = [], args = [], lifecycle } = container;
  return {
    command: [...command, ...args],
    'postStart hook': lifecycle?.postStart?.exec?.command,
    'preStop hook': lifecycle?.preStop?.exec?.command,
    startupProbe: container.startupProbe?.exec?.command,
    readinessProbe: container.readinessProbe?.exec?.command,
    livenessProbe: container.livenessProbe?.exec?.command,
  };
}

function namesProcessOne(words: readonly string[]): boolean {
  const text = words
    .join(' ')
    .replaceAll(/["']/g, '')
    .replaceAll(/(?:[ \t]|\\\n)+/g, ' ');
  return PROCESS_ONE.some((pattern) => pattern.test(text));
}
