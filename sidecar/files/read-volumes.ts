/**
 * Finds out which volumes the sidecar fills: from an environment variable in an injected pod, or
 * else from the mounted folders.
 */

import fs from 'node:fs';
import path from 'node:path';
import type { SourcePath } from '../../lib/protocol/protocol.ts';
import { isMap, parseJson } from '../../lib/text/json.ts';
import { MAX_DEPTH } from './folder.ts';
import { findKeyError, type Item, type Volume, type VolumeSource } from './layout.ts';

/**
 * Finds the volumes if the user added the sidecar to the manifest by hand, without the webhook.
 * There is one volume for each source that is mounted below `root`.
 */
export function volumesByHand(root: string): Volume[] {
  return listMountedSources(root).map((source) => ({
    name: source,
    sources: [{ source, optional: false, mode: null, items: null }],
  }));
}

/** Lists the folders `configmaps/NAME` and `secrets/NAME` below `root`. */
export function listMountedSources(root: string): SourcePath[] {
  const namesIn = (folder: string) => (fs.existsSync(folder) ? fs.readdirSync(folder) : []);
  const names = ['configmaps', 'secrets'].flatMap((kind) =>
    namesIn(path.join(root, kind)).map((name) => `${kind}/${name}`),
  );
  return names.filter(isSourcePath);
}

/**
 * Parses FLEETRELOAD_VOLUMES, which the webhook sets. Throws on any error, because a pod must not
 * start with only some of its files.
 */
export function parseVolumes(text: string): Volume[] {
  const json = parseJson(text);
  if (json === undefined) throw invalidVolumes('it is not valid JSON');
  const volumes = requireList(json, 'volumes').map(parseVolume);
  const names = volumes.map(({ name }) => name);
  const duplicate = names.find((name, i) => names.indexOf(name) < i);
  if (duplicate !== undefined) throw invalidVolumes(`volume ${duplicate} appears twice`);
  if (volumes.length === 0) throw invalidVolumes('it names no volume');
  return volumes;
}

function parseVolume(value: unknown): Volume {
  // `mountPoints` are folders where the pod mounts other volumes. `alone` lists the paths that a
  // container mounts by subPath.
  const { name, sources, mountPoints, alone } = requireObject(value, 'a volume');
  if (typeof name !== 'string' || !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name))
    throw invalidVolumes(`a volume has the name ${describeValue(name)}`);
  const parsedSources = requireList(sources, `the sources of volume ${name}`).map((each) =>
    parseSource(each, name),
  );
  if (parsedSources.length === 0) throw invalidVolumes(`volume ${name} has no sources`);
  const pathsFrom = (value: unknown, what: string) =>
    requireList(value, `the ${what}s of volume ${name}`).map((each) =>
      parsePath(each, `volume ${name}: ${what}`),
    );
  return {
    name,
    sources: parsedSources,
    ...(mountPoints !== undefined && { mountPoints: pathsFrom(mountPoints, 'mount point') }),
    ...(alone !== undefined && { alone: pathsFrom(alone, 'subPath') }),
  };
}

function parsePath(value: unknown, where: string): string {
  const message = typeof value === 'string' ? findPathError(value) : 'it is not a path';
  if (typeof value !== 'string' || message !== null)
    throw invalidVolumes(`${where} ${describeValue(value)}: ${message}`);
  return cleanPath(value);
}

function parseSource(value: unknown, volume: string): VolumeSource {
  const {
    source,
    optional = false,
    mode,
    items,
  } = requireObject(value, `a source of volume ${volume}`);
  const where = `volume ${volume}: source ${describeValue(source)}`;
  if (typeof source !== 'string' || !isSourcePath(source))
    throw invalidVolumes(`${where} is not configmaps/NAME or secrets/NAME`);
  if (typeof optional !== 'boolean')
    throw invalidVolumes(`${where} has optional ${describeValue(optional)}`);
  const itemList = requireList(items ?? [], `${where}: its items`).map((each) =>
    parseItem(each, where),
  );
  // An empty list of items means all keys, as it does for the kubelet.
  return {
    source,
    optional,
    mode: parseMode(mode, where) ?? 0o644,
    items: itemList.length === 0 ? null : itemList,
  };
}

function parseItem(value: unknown, where: string): Item {
  const { key, path: itemPath, mode } = requireObject(value, `${where}: an item`);
  if (typeof key !== 'string' || typeof itemPath !== 'string')
    throw invalidVolumes(`${where}: an item needs a key and a path`);
  const message = findKeyError(key) ?? findPathError(itemPath);
  if (message !== null) throw invalidVolumes(`${where}: ${message}`);
  return { key, path: cleanPath(itemPath), mode: parseMode(mode, where) };
}

function parseMode(mode: unknown, where: string): number | null {
  if (mode === undefined || mode === null) return null;
  if (typeof mode !== 'number' || !Number.isInteger(mode) || mode < 0 || mode > 0o777)
    throw invalidVolumes(`${where}: mode ${describeValue(mode)} must be 0 to 511`);
  return mode;
}

function requireObject(value: unknown, what: string): Record<string, unknown> {
  if (!isMap(value)) throw invalidVolumes(`${what} is ${describeValue(value)}`);
  return value;
}

function requireList(value: unknown, what: string): unknown[] {
  if (!Array.isArray(value))
    throw invalidVolumes(`${what} must be a list, not ${describeValue(value)}`);
  return value;
}

function describeValue(value: unknown): string {
  return (JSON.stringify(value) ?? 'nothing').slice(0, 80);
}

function invalidVolumes(message: string): Error {
  return new Error(
    `FLEETRELOAD_VOLUMES cannot be used: ${message}. Injection writes it: recreate the pod`,
  );
}

/** Checks an item's path by the kubelet's rules. Returns an error message, or null. */
export function findPathError(path: string): string | null {
  const quoted = JSON.stringify(path.slice(0, 80));
  const names = splitPath(path);
  if (path.startsWith('/')) return `path ${quoted} must be relative`;
  if (names.includes('..')) return `path ${quoted} must not contain '..'`;
  if (names[0] === undefined) return `path ${quoted} must name a file`;
  if (names[0].startsWith('..')) return `path ${quoted} must not start with '..'`;
  if (path.includes('\0')) return `path ${quoted} must not have a NUL`;
  if (names.some((name) => Buffer.byteLength(name) > 255))
    return `path ${quoted} must have names of at most 255 bytes`;
  if (Buffer.byteLength(path) > 4096) return `path ${quoted} must have at most 4096 bytes`;
  if (names.length > MAX_DEPTH)
    return `path ${quoted} must go through fewer than ${MAX_DEPTH} folders`;
  return null;
}

/** `./a//b/` is `a/b`, as for the kubelet. */
function cleanPath(path: string): string {
  return splitPath(path).join('/');
}

function splitPath(path: string): string[] {
  return path.split('/').filter((name) => name !== '' && name !== '.');
}

/** The name must be an RFC 1123 subdomain, so the path cannot leave its folder. */
export function isSourcePath(path: string): path is SourcePath {
  return (
    path.length <= 253 + 'configmaps/'.length &&
    /^(configmaps|secrets)\/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/.test(
      path,
    )
  );
}
