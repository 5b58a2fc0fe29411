import type { BuiltInMount } from '@coffer/core-api';
import { composed } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';

/** Names that mean something else in a path or in the header. */
const RESERVED: readonly string[] = ['.', '..', 'root', 'audit', 'auth'];

/** The same with those of the mounts that each namespace has. */
export const reservedNames = (builtIn: readonly Pick<BuiltInMount, 'path'>[]): ReadonlySet<string> =>
  new Set([...RESERVED, ...builtIn.map(({ path }) => path.slice(0, path.indexOf('/')))]);

/** Longer names fit into no key together with those above. In UTF-16 units. */
const LENGTH_MAX = 256;

/** A name as a path has it. @throws RequestError `bad-request` for several */
export function nameIn(path: string): string {
  const name = path.replace(/^\//, '').replace(/\/$/, '');
  if (name.includes('/')) throw badRequest('namespace name cannot contain /');
  return name;
}

/** @throws RequestError `bad-request` for a name that no namespace may have */
export function refuseName(name: string, reserved: ReadonlySet<string>): void {
  const refuse = (what: string): never => {
    throw badRequest(`"${name}" ${what} that cannot be used in a namespace name`);
  };
  if (name === '') throw badRequest('namespace name is required');
  if (reserved.has(name)) throw badRequest(`"${name}/" is a reserved path and cannot be used as a namespace name`);
  if (name.length > LENGTH_MAX) throw badRequest(`namespace names have at most ${String(LENGTH_MAX)} characters`);
  if (/[\s\p{Z}]/u.test(name)) refuse('contains space characters');
  if (/[+*]/.test(name)) refuse('contains wildcard characters');
  // Such names look like others.
  if (/\p{C}/u.test(name) || composed(name, 'NFKC') !== name) refuse('contains unicode characters');
}

/** Each request goes down level by level. */
const DEPTH_MAX = 32;
/** A path stands in addresses, and in a key of what is being deleted. As addresses have it, in bytes. */
const PATH_BYTES_MAX = 4096;

/** @throws RequestError `bad-request` for a whole path that could not be reached or deleted */
export function refusePath(path: string): void {
  const depth = path.split('/').length - 1;
  const bytes = encodeURIComponent(path).length;
  if (depth > DEPTH_MAX || bytes > PATH_BYTES_MAX)
    throw badRequest(
      `namespace path: expected at most ${String(DEPTH_MAX)} levels and ${String(PATH_BYTES_MAX)} ` +
        `URL-encoded bytes, got ${String(depth)} and ${String(bytes)}`,
    );
}
