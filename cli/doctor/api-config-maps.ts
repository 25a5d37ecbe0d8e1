/**
 * Finds the ConfigMaps that an app reads through the Kubernetes API. No pin and no sidecar comes
 * between the app and such a ConfigMap, so an edit reaches all pods at once.
 */

import type { Profile } from '../../crds/profile.ts';
import type { ConfigShape } from '../../lib/delivery/config-shape.ts';
import { recognizePrograms } from '../../lib/delivery/recognize-programs.ts';
import { appsOf } from '../../lib/inject/identity.ts';
import type { Container, PodManifest } from '../../lib/workloads/pod-spec.ts';

/**
 * Such as `--configmap`, `--tcp-services-configmap`, `--config-map-name` or
 * `--configmap-errorfiles`.
 */
const CONFIG_MAP_FLAG = /^-.*config[-_.]?map/i;
/** The flag's value is not a name, or the app only writes that ConfigMap. */
const OTHER_FLAG =
  /leader|(?<!b)lock|status|ignore|(namespace|\bns|label|selector|annotation|key|dir|path|prefix|suffix|strategy)s?$/i;
/** `name` or `namespace/name`. */
const REFERENCE = /^(?:(?:[a-z0-9-]+|\$[({]?\w+[)}]?)\/)?(?!true$|false$)([a-z][a-z0-9.-]*)$/;

/** The names of the ConfigMaps that a flag names, or that a profile knows. */
export function findApiConfigMaps(
  template: PodManifest,
  shape: ConfigShape,
  profiles: readonly Profile[],
): readonly string[] {
  const known = recognizePrograms(shape, profiles).flatMap((it) => it.profile.apiConfigMaps ?? []);
  return [...new Set([...appsOf(template).flatMap(findInFlags), ...known])];
}

function findInFlags({ command, args, env }: Container): readonly string[] {
  const expand = (text: string, name: string) => env?.find((it) => it.name === name)?.value ?? text;
  const commandLine = [command, args]
    .flat()
    .join(' ')
    .replaceAll(/\$\((\w+)\)/g, expand);
  const words = commandLine.replaceAll(/["']/g, '').split(/\s+/);
  return words.flatMap((word, i) => {
    const [flag = '', ...values] = word.split('=');
    if (!CONFIG_MAP_FLAG.test(flag) || OTHER_FLAG.test(flag)) return [];
    const value = values.length > 0 ? values.join('=') : (words[i + 1] ?? '');
    return REFERENCE.exec(value)?.[1] ?? [];
  });
}
