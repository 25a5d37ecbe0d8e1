/**
 * Matches each container to a profile, which describes how a known program such as nginx reads and
 * reloads its config. Also detects reloaders: containers that tell another container to reload.
 */

import { posix } from 'node:path';
import type { Profile } from '../../crds/profile.ts';
import type { ReloadClassSpec } from '../../crds/reload-policy.ts';
import { Problem } from '../text/problem.ts';
import { BUILT_IN_PROFILES } from './built-in-profiles.ts';
import type { ConfigShape, Program, SourceUse } from './config-shape.ts';

/**
 * A container with a profile. `paths` are its config files and directories, the main file first.
 */
export type KnownProgram = {
  readonly container: string;
  readonly profile: Profile;
  readonly paths: readonly string[];
  /** The files that the container's own command renders, as with `envsubst <a.template`. */
  readonly templates: readonly string[];
  /** The profile's endpoint for a reload, if the container's flags let us use it. */
  readonly endpoint: { readonly port: number; readonly path: string } | null;
};

// The lookbehinds exclude "preload", and words such as "cloudwatcher".
const RELOADER_NAME = /(?<!p)reload|(?<![a-z])watcher/;
const RELOADER_ARGUMENT = /(?<!p)reload|inotify|(?<![a-z])watch(ed)?[-_]?(dir|file|path|config)/;
const TEMPLATE_FILE = /(?<![\w./-])\/[\w./-]+\.(template|tmpl|tpl)\b/g;
/** The sidecar calls the app on 127.0.0.1. */
const LOOPBACK_ADDRESS = /^(?:(?:0\.0\.0\.0|\[::\]|127\.0\.0\.1|localhost)?:)?(\d+)$/;
const URL_ORIGIN = /^https?:\/\/[^/]*/;
const PLAIN_PATH = /^[\w./~-]{0,128}$/;

/** The profiles of a class come first, and replace built-in ones of the same name. */
export function profilesOfClass(
  spec?: Pick<ReloadClassSpec, 'profiles'> | Problem,
): readonly Profile[] {
  const ofClass = spec instanceof Problem ? [] : (spec?.profiles ?? []);
  const isReplaced = ({ name }: Profile) => ofClass.some((it) => it.name === name);
  return [...ofClass, ...BUILT_IN_PROFILES.filter((it) => !isReplaced(it))];
}

export function recognizePrograms(
  shape: ConfigShape,
  profiles: readonly Profile[],
): readonly KnownProgram[] {
  const annotatedProfile = profiles.find(({ name }) => name === shape.profileAnnotation);
  return shape.programs.flatMap((program, index) => {
    const words = splitCommandLine(program);
    // The annotation applies only to the first container.
    const override = index === 0 ? annotatedProfile : undefined;
    const profile = override ?? findProfile(program.image, words, profiles);
    if (profile === undefined) return [];
    const isBesideApp = shape.programs.some((it) => it !== program && !isNamedAsReloader(it));
    if (profile.ignoredAsSidecar && isBesideApp && override === undefined) return [];
    return {
      container: program.container,
      profile,
      paths: findPaths(profile, words),
      templates: words.includes('envsubst') ? (program.commandLine.match(TEMPLATE_FILE) ?? []) : [],
      endpoint: findEndpoint(profile, words),
    };
  });
}

/** `--a=b` and `--a b` give the same words. */
function splitCommandLine({ commandLine }: Program): readonly string[] {
  return commandLine.split(/[\s="']+/);
}

function findProfile(
  image: string,
  [command = '']: readonly string[],
  profiles: readonly Profile[],
) {
  const isImage = (name: string) => image === name || image.endsWith(`-${name}`);
  return profiles.find(
    ({ images, commands }) => images?.some(isImage) || commands?.includes(posix.basename(command)),
  );
}

function findPaths(
  { pathFlags = [], paths = [] }: Profile,
  words: readonly string[],
): readonly string[] {
  const flags = new Set(pathFlags.map((flag) => flag.toLowerCase()));
  const given = words.filter(
    (word, i) => word.startsWith('/') && flags.has(words[i - 1]?.toLowerCase() ?? ''),
  );
  return given.length > 0 ? given : paths;
}

function findEndpoint({ http }: Profile, words: readonly string[]): KnownProgram['endpoint'] {
  if (http === undefined) return null;
  const { ifFlags = [], unlessFlags = [], portFlags = [], prefixFlags = [] } = http;
  const isGiven = (flag: string) => words.includes(flag);
  if (!ifFlags.every(isGiven) || unlessFlags.some(isGiven)) return null;

  const address = findFlagValue(portFlags, words) ?? String(http.port);
  const port = Number(LOOPBACK_ADDRESS.exec(address)?.[1]);
  const prefix = (findFlagValue(prefixFlags, words) ?? '').replace(URL_ORIGIN, '');
  // A value such as `$(PORT)` is known only in the running container.
  if (!(port >= 1 && port <= 65_535) || !PLAIN_PATH.test(prefix)) return null;
  return { port, path: posix.join('/', prefix, '/').slice(0, -1) + http.path };
}

/** The value of the first of these flags that has one. */
function findFlagValue(flags: readonly string[], words: readonly string[]): string | undefined {
  const values = flags.flatMap((flag) => words.filter((_, i) => words[i - 1] === flag));
  // After an empty value, the next word is another flag.
  return values.find((value) => value !== '' && !value.startsWith('--'));
}

/** Whether the program has the source in a directory at, above or below one of its paths. */
export function readsAsConfig(program: KnownProgram, use: SourceUse): boolean {
  if (isRenderedAtStart(program, use)) return false;
  const paths = listMountPaths(program, use);
  return paths.some((path) => program.paths.some((it) => isWithin(it, path) || isWithin(path, it)));
}

/** The program reads a copy that was made from the source, so a reload misses an edit. */
export function isRenderedAtStart(program: KnownProgram, use: SourceUse): boolean {
  const { templatePaths = [] } = program.profile;
  return listMountPaths(program, use).some(
    (path) =>
      templatePaths.some((it) => isWithin(path, it)) ||
      program.templates.some((it) => isWithin(it, path)),
  );
}

/** Whether the program is given a path inside the source, such as one of its files. */
export function needsPathIn(program: KnownProgram, use: SourceUse): boolean {
  return listMountPaths(program, use).some((path) =>
    program.paths.some((it) => isWithin(it, path) && !isWithin(path, it)),
  );
}

/**
 * Whether the program has the source in one of its directories of trusted keys and certificates.
 */
export function readsAsTrusted(program: KnownProgram, use: SourceUse): boolean {
  const { trustPaths = [] } = program.profile;
  return listMountPaths(program, use).some((path) => trustPaths.some((it) => isWithin(path, it)));
}

/** The directories in which the program's container has the source. */
function listMountPaths(
  { container }: KnownProgram,
  { directories }: SourceUse,
): readonly string[] {
  return directories.filter((it) => it.container === container).map(({ path }) => path);
}

function isNamedAsReloader({ container, image }: Program): boolean {
  return RELOADER_NAME.test(`${container} ${image}`);
}

function isWithin(path: string, directory: string): boolean {
  return posix.join(path, '/').startsWith(posix.join(directory, '/'));
}

/**
 * Whether a container that mounts the source looks like a reloader, by its name, image or
 * arguments.
 */
export function hasReloader({ programs }: ConfigShape, { directories }: SourceUse): boolean {
  if (programs.length < 2) return false;
  const mounting = programs.filter((it) =>
    directories.some(({ container }) => container === it.container),
  );
  if (mounting.some(isNamedAsReloader)) return true;

  // Arguments are a weaker hint, so they count only if another container mounts the source, too.
  return (
    mounting.length > 1 && mounting.some(({ commandLine }) => RELOADER_ARGUMENT.test(commandLine))
  );
}
