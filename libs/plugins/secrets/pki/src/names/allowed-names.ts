import { DomainSet, matchesAny } from '@coffer/glob';
import { asciiHost, asciiLowerCase, hasControls, isDnsName } from './name-forms.ts';
import type { Role } from '../issuing/role.ts';

/** The domains that a role allows, to be compared with many names. */
export class AllowedDomains {
  readonly #names: DomainSet;
  readonly #globs: readonly string[];

  /** @param domains with templates filled */
  constructor(domains: readonly string[]) {
    const names = domains
      .flatMap((domain) => [asciiLowerCase(domain), asciiHost(domain)])
      .filter((domain) => domain !== '');
    this.#names = new DomainSet(names);
    this.#globs = names.filter((name) => name.includes('*'));
  }

  /** @param name of a host, or a mail address; in lower case */
  allow(role: Role, name: string): boolean {
    const host = name.slice(name.indexOf('@') + 1);
    return (
      (role.allow_bare_domains && (this.#names.has(name) || this.#names.has(host))) ||
      (role.allow_subdomains && this.#names.hold(host)) ||
      (role.allow_glob_domains && matchesAny(this.#globs, name))
    );
  }
}

/** What the names of a caller are compared with. */
export interface NameScope {
  readonly displayName: string;
  readonly domains: AllowedDomains;
}

/** Whether a role allows a name of a host, or a mail address. */
export function isAllowedName(role: Role, { displayName, domains }: NameScope, name: string): boolean {
  if (hasControls(name)) return false;
  const at = name.lastIndexOf('@');
  const host = at === -1 ? name : name.slice(at + 1);
  const isMail = at > 0;
  // Programs differ in which of several signs the domain follows.
  if (name.indexOf('@') !== at || at === 0 || (isMail && (host === '' || host.includes('*')))) return false;
  // One * may stand in the first label (RFC 6125, section 6.4.3).
  const written = asciiHost(host);
  const isWildcard = written.includes('*');
  if (isWildcard && (!role.allow_wildcard_certificates || !/^[^.*]*\*[^.*]*(\.[^*]+)?$/.test(written))) return false;
  if (role.enforce_hostnames && written !== '*' && !isDnsName(written)) return false;
  if (role.allow_any_name) return true;
  const plain = asciiLowerCase(host);
  if (role.allow_localhost && isLocal(role, plain)) return true;
  if (role.allow_token_displayname && displayName !== '' && isBelow(role, plain, asciiLowerCase(displayName)))
    return true;
  return domains.allow(role, asciiLowerCase(name));
}

/** The same of a common name, which may have to be a host, or a mail address, or nothing of the kind. */
export function isAllowedCommonName(role: Role, scope: NameScope, name: string): boolean {
  const { cn_validations: kinds } = role;
  if (kinds.includes('disabled')) return true;
  return kinds.includes(name.includes('@') ? 'email' : 'hostname') && isAllowedName(role, scope, name);
}

const isLocal = ({ allow_subdomains: mayBeBelow }: Role, host: string): boolean =>
  ['localhost', 'localdomain'].some((local) => host === local || (mayBeBelow && host.endsWith(`.${local}`)));

function isBelow(role: Role, host: string, domain: string): boolean {
  return (role.allow_bare_domains && host === domain) || (role.allow_subdomains && host.endsWith(`.${domain}`));
}
