/**
 * The commands that `init` proposes for programs without a profile. They are no profiles, because
 * the label never runs a command by itself. examples/programs/ has a tested page for each.
 */

import { posix } from 'node:path';
import type { Command } from '../../crds/handles/handle-kind.ts';
import {
  type Container,
  type PodSpec,
  referencesIn,
  type Volume,
} from '../../lib/workloads/pod-spec.ts';

/** Repeats one of the container's own flags, such as ` -f /conf/httpd.conf`, or returns ''. */
type Flag = (...names: readonly string[]) => string;

type Recipe = {
  /** Matches the image's name with its tag, such as `php:8-fpm`, or the container's program. */
  readonly pattern: RegExp;
  /** Absent if the command that reloads changes nothing when it refuses the files. */
  readonly check?: (flag: Flag) => readonly string[];
  readonly command: (flag: Flag) => readonly string[];
  /** What the command needs, beyond the official image. */
  readonly note?: string;
};

const RECIPES: readonly Recipe[] = [
  {
    pattern: /(^|-)httpd(-foreground|:|$)/,
    check: (flag) => `httpd${flag('-f')} -t`.split(' '),
    command: (flag) => `httpd${flag('-f')} -k graceful`.split(' '),
    note: 'the command only sends a signal, so add handle.verify to confirm a reload',
  },
  {
    pattern: /(^|-)php-fpm(:|$)|^(php|wordpress):.*fpm/,
    check: (flag) => `php-fpm${flag('-y', '--fpm-config')} -t`.split(' '),
    command: () =>
      sh('kill -USR2 $(grep -ls "^php-fpm: master" /proc/[0-9]*/cmdline | cut -d/ -f3)'),
    note: "set php-fpm's process_control_timeout, or a reload ends running requests. The command only sends a signal, so add handle.verify to confirm a reload",
  },
  {
    pattern: /(^|-)caddy(:|$)/,
    command: (flag) => {
      const config = flag('--config', '-c') || ' --config /etc/caddy/Caddyfile';
      return `caddy reload${config}${flag('--adapter', '-a')}`.split(' ');
    },
    note: 'check that --config names the file that Caddy runs, because the command loads that file',
  },
  {
    pattern: /(^|-)varnishd?(:|$)/,
    command: (flag) => `varnishreload${flag('-n')} -m 1`.split(' '),
  },
  {
    pattern: /(^|-)bind9?(:|$)|^named$/,
    check: (flag) => `named-checkconf -z${flag('-c').replace(' -c', '')}`.split(' '),
    command: () => ['rndc', 'reload'],
    note: 'rndc needs a key, and the image may have none: examples/programs/bind creates one',
  },
  {
    pattern: /(^|-)postfix(:|$)/,
    command: () => ['postfix', 'reload'],
    check: () => [
      'sh',
      '-ec',
      `# A misspelled name is only a warning for postconf.
if postconf -n 2>&1 >/dev/null | grep -e fatal -e 'unused parameter'; then exit 1; fi
# Each program checks its own values as it starts. -S runs it once, and -V prints its log.
for program in smtpd smtp cleanup; do
  "$(postconf -h daemon_directory)/$program" -S -u -V </dev/null >/dev/null
done
`,
    ],
    note: 'the command only sends a signal, so add handle.verify.log with a line that Postfix logs after a reload',
  },
];

function sh(script: string): readonly string[] {
  return ['sh', '-c', script];
}

/** `sources` are those that the container mounts, such as `ConfigMap/web`. */
export type ProposedCommand = Pick<Recipe, 'note'> & {
  readonly handle: { readonly check?: Command; readonly exec: Command };
  readonly sources: readonly string[];
};

/** Returns the command for the first container that runs a known program and mounts config. */
export function proposeCommand({ containers, volumes = [] }: PodSpec): ProposedCommand | null {
  for (const container of containers) {
    const words = splitArguments(container);
    const flag = (...names: readonly string[]) => {
      const value = words.find((_, i) => names.includes(words[i - 1] ?? ''));
      return value !== undefined && /^[\w./-]+$/.test(value) ? ` ${names[0]} ${value}` : '';
    };
    const recipe = findRecipe(container, words);
    const sources = listMountedSources(container, volumes);
    if (recipe === undefined || sources.length === 0) continue;
    const exec = { container: container.name, command: recipe.command(flag) };
    const check = recipe.check && { check: { ...exec, command: recipe.check(flag) } };
    const note = recipe.note !== undefined && { note: recipe.note };
    return { handle: { ...check, exec }, sources, ...note };
  }
  return null;
}

function listMountedSources({ volumeMounts = [] }: Container, volumes: readonly Volume[]) {
  const mounted = volumes.filter(({ name }) => volumeMounts.some((it) => it.name === name));
  return referencesIn({ volumes: mounted });
}

/** The image counts first. A program named `httpd` does not count, because BusyBox has one. */
function findRecipe({ image = '' }: Container, [program = '']: readonly string[]) {
  const [name = ''] = posix.basename(image).split('@');
  const byImage = RECIPES.find(({ pattern }) => pattern.test(name));
  if (byImage !== undefined || program === 'httpd') return byImage;
  return RECIPES.find(({ pattern }) => pattern.test(posix.basename(program)));
}

/** `--a=b` and `--a b` give the same words. The `-c` of a shell is not the program's. */
function splitArguments({ command = [], args = [] }: Container): readonly string[] {
  const line = [...command, ...args].join(' ').replace(/^\S*sh -\w*c (exec )?/, '');
  return line.split(/[\s="']+/);
}
