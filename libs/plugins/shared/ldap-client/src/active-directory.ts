import { DirectoryError } from './directory-error.ts';
import type { Directory, DirectoryEntry } from './directory.ts';
import { escapeFilterValue } from './escape.ts';

/** `supportedCapabilities` of Active Directory and of AD LDS. */
const CAPABILITIES = ['1.2.840.113556.1.4.800', '1.2.840.113556.1.4.1851'];

const ROOT_DSE = { base: '', filter: '(objectClass=*)', isBaseOnly: true } as const;

/** Whether the server is a domain controller or AD LDS. @throws DirectoryError */
export async function isActiveDirectory(directory: Directory): Promise<boolean> {
  try {
    const [root] = await directory.search({ ...ROOT_DSE, attributes: ['supportedCapabilities'] });
    return root?.values('supportedCapabilities').some((oid) => CAPABILITIES.includes(oid)) ?? false;
  } catch (error) {
    // Active Directory lets everybody read its root DSE.
    if (error instanceof DirectoryError && error.isUnreadableEntry) return false;
    throw error;
  }
}

/**
 * The DN of the account that is bound as `name@domain`, `DOMAIN\name` or `name`.
 *
 * @returns undefined where it is not in the server's domain
 * @throws DirectoryError
 */
export async function boundAccountDn(directory: Directory, bindName: string): Promise<string | undefined> {
  const [root] = await directory.search({
    ...ROOT_DSE,
    attributes: ['defaultNamingContext', 'tokenGroups'],
    binary: ['tokenGroups'],
  });
  const [base] = root?.values('defaultNamingContext') ?? [];
  if (!root || base === undefined) return undefined;
  const short = bindName.replace(/^.*\\/, '').replace(/@.*$/, '');
  const found = await directory.search({
    base,
    filter: `(|(userPrincipalName=${escapeFilterValue(bindName)})(sAMAccountName=${escapeFilterValue(short)}))`,
    attributes: ['objectSid'],
    binary: ['objectSid'],
  });
  // The short name may belong to another account; the SIDs of this connection identify the right one.
  const ownSids = root.bytes('tokenGroups');
  const isOwn = (entry: DirectoryEntry): boolean =>
    entry.bytes('objectSid').some((sid) => ownSids.some((own) => own.equals(sid)));
  return found.find(isOwn)?.dn;
}
