import type { Route } from '@coffer/core-api';
import { isChange } from './path-accesses.ts';
import type { PathAccess } from './path-accesses.ts';

/** Core paths that change nothing and return no credential, or whose effect ends with the tokens and leases. */
const HARMLESS = [
  /^auth\/token\/(create(-orphan|\/.+)?|lookup(-self|-accessor)?|(renew|revoke)-self)$/,
  /^sys\/(capabilities(-self|-accessor)?|wrapping\/lookup|leases\/(lookup|renew)(\/.+)?|mfa\/validate)$/,
];
const HARMLESS_READS = /^sys\/(internal\/(ui|specs)|mounts|auth|namespaces|policy|policies\/acl)(\/|$)/;

/** What an operator has to do about an access. Undefined only where it is known that nothing is left to do. */
export function reviewOf(access: PathAccess, route: Route | undefined): string | undefined {
  const path = access.mountPoint + access.path;
  if (access.operation === 'help' || HARMLESS.some((pattern) => pattern.test(path))) return undefined;
  const { mount, path: declared } = route ?? {};
  const isKnown = mount !== undefined && !mount.entry.external && mount.unavailable === undefined;
  if (declared?.login || (isKnown && declared?.issues === 'lease')) return undefined;
  if (isChange(access)) {
    if (mount?.builtIn?.ownedByTokens || (access.isInDoubt && isKnown && !declared)) return undefined;
    if (access.isInDoubt) return 'it failed, but may have taken effect: check, and undo it';
    if (declared?.issues) return 'the log does not fully identify what it issued: find and revoke that, and its logins';
    return 'undo what it changed, and revoke or replace what it returned';
  }
  if (HARMLESS_READS.test(path)) return undefined;
  if (!isKnown) {
    const cause = mount?.entry.external ? 'an external plugin served it' : 'its mount is gone or unavailable';
    return `${cause}: replace any secret that it returned`;
  }
  const isPublic = declared?.unauthenticated === true && !declared.optionalToken;
  // Lists return names.
  if (isPublic || access.operation !== 'read') return undefined;
  return 'replace any secret, key or credential that it returned';
}
