import { NOT_IN_PATHS, badRequest } from '@coffer/sdk';

/** No key of the store is longer, and each path is compared with all rules of the caller. */
const CHARACTERS_MAX = 8192;

/** Rejects in a field what the gateway rejects in the path of a request. @throws RequestError `bad-request` */
export function checkPathField(field: string, path: string): void {
  if (path === '') throw badRequest(`${field} is required: a path that begins with a mount, such as secret/app`);
  if (path.length > CHARACTERS_MAX) throw badRequest(`${field} has more than ${String(CHARACTERS_MAX)} characters`);
  if (/^\/|\/\//.test(path) || NOT_IN_PATHS.test(path))
    throw badRequest(`${field} cannot have empty segments or non-printable characters`);
  if (/(^|\/)\.{1,2}(\/|$)/.test(path)) throw badRequest(`${field} cannot have the segments '.' or '..'`);
}
