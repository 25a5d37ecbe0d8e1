/**
 * The commands that `init` proposes for programs without a profile. They are no profiles, because
 * the label never runs a command by itself. examples/programs/ has a tested page for each.
 */

import { posix } from 'node:path';
import type { Command } from '../../crds/handles/handle-kind.ts';
import { type Container, type PodSpec, referencesIn } from '../../lib/kube/pod-spec.ts';

type Recipe = {
  /** Matches the image's name with its tag, such as `php:8-fpm`, or the container's program. */
  readonly pattern: RegExp;
  /** `words` are the container's command and arguments. */
  readonly command: (words: readonly string[]) => readonly string[];
  /** What the command needs, beyond the official image. */
  readonly note?: string;
};

const sh = (script: string) => () => ['sh', '-c', script];

const RECIPES: readonly Recipe[] = [
  { pattern: /(^|-)httpd(-foreground|:|$)/, command: sh('httpd -t && httpd -k graceful') },
  {
    pattern: /(^|-)php-fpm(:|$)|^(php|wordpress):.*fpm/,
    command: sh('php-fpm -t && kill -USR2 1'),
    note: 'php-fpm must be process 1. Set its process_control_timeout, or a reload ends running requests',
  },
  {
    pattern: /(^|-)caddy(:|$)/,
    command: (words) => {
      const config = words.find((_, i) => words[i - 1] === '--config');
      return ['caddy', 'reload', '--config', config ?? '/etc/caddy/Caddyfile'];
    },
  },
  { pattern: /(^|-)varnishd?(:|$)/, command: () => ['varnishreload', '-m', '1'] },
  {
    pattern: /(^|-)bind9?(:|$)|^named$/,
    command: sh('named-checkconf -z && rndc reload'),
    note: 'rndc needs the file /etc/bind/rndc.key: examples/programs/bind creates one',
  },
  {
    pattern: /(^|-)postfix(:|$)/,
    command: sh(
      'postconf -n >/dev/null && "$(postconf -h daemon_directory)/smtpd" -S -u -V </dev/null >/dev/null && postfix reload',
    ),
  },
];

/** `sources` are those that the container mounts, such as `ConfigMap/web`. */
export type ProposedCommand = Pick<Recipe, 'note'> & {
  readonly exec: Command;
  readonly sources: readonly string[];
};

/** Returns the command for the first container that runs a known program and mounts config. */
export function proposeCommand({ containers, volumes = [] }: PodSpec): ProposedCommand | null {
  for (const container of containers) {
    const words = [...(container.command ?? []), ...(container.args ?? [])];
    const recipe = findRecipe(container, words);
    const mounted = volumes.filter(({ name }) =>
      container.volumeMounts?.some((it) => it.name === name),
    );
    const sources = referencesIn({ volumes: mounted });
    if (recipe === undefined || sources.length === 0) continue;
    const exec = { container: container.name, command: recipe.command(words) };
    return { exec, sources, ...(recipe.note !== undefined && { note: recipe.note }) };
  }
  return null;
}

/** The image counts first. A program named `httpd` does not count, because BusyBox has one. */
function findRecipe({ image = '' }: Container, [program = '']: readonly string[]) {
  const [name = ''] = posix.basename(image).split('@');
  const byImage = RECIPES.find(({ pattern }) => pattern.test(name));
  if (byImage !== undefined || program === 'httpd') return byImage;
  return RECIPES.find(({ pattern }) => pattern.test(posix.basename(program)));
}
