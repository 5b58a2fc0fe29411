import type { Route } from '@coffer/core-api';
import { isChange } from './path-accesses.ts';
import type { PathAccess } from './path-accesses.ts';
import { destinationOf } from './synced-copies.ts';

const SYNC_REVIEW =
  'the destination keeps receiving new values: first remove the association or the destination, then rotate each ' +
  'secret that was synced to it';

/** What an operator has to do about an access. Undefined only where it is known that nothing is left to do. */
export function reviewOf(access: PathAccess, route: Route | undefined): string | undefined {
  const { mount, path: declared } = route ?? {};
  if (access.operation === 'help' || declared?.harmless === true) return undefined;
  const isKnown = mount !== undefined && !mount.entry.external && mount.unavailable === undefined;
  if (declared?.login || (isKnown && declared?.issues === 'lease')) return undefined;
  if (isChange(access)) {
    if (mount?.builtIn?.ownedByTokens || (access.isInDoubt && isKnown && !declared)) return undefined;
    if (destinationOf(access)) return SYNC_REVIEW;
    if (access.isInDoubt) return 'it failed, but may have taken effect: check, and undo it';
    if (declared?.issues) return 'the log does not fully identify what it issued: find and revoke that, and its logins';
    return 'undo what it changed, and revoke or replace what it returned';
  }
  if (declared?.harmless === 'reads') return undefined;
  if (!isKnown) {
    const cause = mount?.entry.external ? 'an external plugin served it' : 'its mount is gone or unavailable';
    return `${cause}: replace any secret that it returned`;
  }
  const isPublic = declared?.unauthenticated === true && !declared.optionalToken;
  // Lists return names.
  if (isPublic || access.operation !== 'read') return undefined;
  return 'replace any secret, key or credential that it returned';
}
