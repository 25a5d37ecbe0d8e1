import type { SourcePath } from '../../lib/protocol/protocol.ts';
import { MAX_DEPTH } from './folder.ts';

/** Checks a key by the kubelet's rules for file names. Returns an error message, or null. */
export function wrongKey(key: string): string | null {
  const quoted = JSON.stringify(key.slice(0, 80));
  if (key.length === 0 || key.length > 253) return `key ${quoted} must have 1 to 253 characters`;
  if (!/^[-._a-zA-Z0-9]+$/.test(key)) return `key ${quoted} must consist of letters, digits, '-', '_' and '.'`;
  if (key === '.' || key.startsWith('..')) return `key ${quoted} must not be '.' or begin with '..'`;
  return null;
}

/** Checks an item's path by the kubelet's rules. Returns an error message, or null. */
export function wrongPath(path: string): string | null {
  const quoted = JSON.stringify(path.slice(0, 80));
  const names = splitPath(path);
  if (path.startsWith('/')) return `path ${quoted} must be relative`;
  if (names.includes('..')) return `path ${quoted} must not contain '..'`;
  if (names[0] === undefined) return `path ${quoted} must name a file`;
  if (names[0].startsWith('..')) return `path ${quoted} must not start with '..'`;
  if (path.includes('\0')) return `path ${quoted} must not have a NUL`;
  if (names.some((name) => Buffer.byteLength(name) > 255)) return `path ${quoted} must have names of at most 255 bytes`;
  if (Buffer.byteLength(path) > 4096) return `path ${quoted} must have at most 4096 bytes`;
  if (names.length > MAX_DEPTH) return `path ${quoted} must go through fewer than ${MAX_DEPTH} folders`;
  return null;
}

/** `./a//b/` is `a/b`, as for the kubelet. */
export function cleanPath(path: string): string {
  return splitPath(path).join('/');
}

function splitPath(path: string): string[] {
  return path.split('/').filter((name) => name !== '' && name !== '.');
}

/** The name must be an RFC 1123 subdomain, so the path cannot leave its folder. */
export function isSourcePath(path: string): path is SourcePath {
  return (
    path.length <= 253 + 'configmaps/'.length &&
    /^(configmaps|secrets)\/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/.test(path)
  );
}
