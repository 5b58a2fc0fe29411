import { DirectoryError, endGracePeriod, escapeFilterValue } from '@coffer/ldap-client';
import type { Directory } from '@coffer/ldap-client';
import { badRequest, defineIntent } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { claimEntry } from './account-uses.ts';
import { refuseBoundEntry } from './bind-account.ts';
import { configOf, newPassword } from './config.ts';
import type { Config } from './config.ts';
import type { Ldap } from './ldap.ts';
import { manageEntry, refuseManaged } from './managed-accounts.ts';

/** An account that is there already. */
export interface Account {
  /** Value of `userattr`. */
  readonly username: string;
  /** '': found by the name. */
  readonly dn: string;
}

async function dnOf(directory: Directory, config: Config, account: Account): Promise<string> {
  return account.dn || entryOf(directory, config, account);
}

/** Returns up to two entries that match an account. @throws RequestError */
function entriesOf(
  directory: Directory,
  { search }: Config,
  { username, dn }: Account,
): ReturnType<Directory['search']> {
  return directory.search({
    ...(dn === ''
      ? { base: search.userdn, filter: `(${search.userattr}=${escapeFilterValue(username)})` }
      : { base: dn, isBaseOnly: true, filter: '(objectClass=*)' }),
    attributes: ['1.1'],
    entriesMax: 2,
  });
}

/** Whether the directory shows binddn an entry for the account. @throws RequestError */
export function hasEntry(ldap: Ldap, account: Account, signal: AbortSignal): Promise<boolean> {
  return ldap.ask(signal, async (directory, config) => {
    try {
      return (await entriesOf(directory, config, account)).length > 0;
    } catch (error) {
      if (account.dn !== '' && error instanceof DirectoryError && error.isMissingEntry) return false;
      throw error;
    }
  });
}

/** The name of an account's entry, as the directory has it. @throws RequestError */
export async function entryOf(directory: Directory, config: Config, account: Account): Promise<string> {
  const { username } = account;
  const found = await entriesOf(directory, config, account);
  const [entry] = found;
  if (entry && found.length === 1) return entry.dn;
  throw badRequest(
    `expected one matching entry for ${JSON.stringify(username)} below userdn, but received ${String(found.length)}`,
  );
}

/** Sets a password in the directory alone. @throws RequestError */
export function setPassword(ldap: Ldap, account: Account, password: string, signal: AbortSignal): Promise<void> {
  return ldap.ask(signal, async (directory, config) => {
    const dn = await dnOf(directory, config, account);
    await refuseBoundEntry(directory, config, account.username, dn);
    await directory.setPassword(dn, password, config.schema, config.credentialType);
  });
}

/**
 * Sets a password, and ends the former one at once. Active Directory would go on accepting that as the previous
 * password, so one that nobody gets comes between them. It is set first: an interrupted change counts as finished if
 * `password` binds.
 *
 * @throws RequestError; the former password may then be gone
 */
export function replacePassword(ldap: Ldap, account: Account, password: string, signal: AbortSignal): Promise<void> {
  return ldap.ask(signal, async (directory, config) => {
    const dn = await dnOf(directory, config, account);
    await refuseBoundEntry(directory, config, account.username, dn);
    await replaceInEntry(ldap, directory, config, dn, password);
  });
}

async function replaceInEntry(
  { mount }: Ldap,
  directory: Directory,
  config: Config,
  dn: string,
  password: string,
): Promise<void> {
  const schema = await directory.actualSchema(config.schema);
  if (schema === 'ad') await directory.setPassword(dn, await newPassword(mount, config), schema);
  await directory.setPassword(dn, password, config.schema, config.credentialType);
}

/** See `endGracePeriod`. @throws RequestError */
export function revokePrevious(
  ldap: Ldap,
  account: Account,
  password: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  return ldap.ask(signal, async (directory, config) =>
    endGracePeriod(directory, await dnOf(directory, config, account), password, config.schema),
  );
}

/** Whether the directory lets an account in by a password. @throws RequestError */
export function letsIn(ldap: Ldap, account: Account, password: string, signal: AbortSignal): Promise<boolean> {
  return ldap.ask(signal, async (directory, config) =>
    directory.letsIn(await dnOf(directory, config, account), password),
  );
}

/** The former password was never known here, so there is none to go back to: the operator is told. */
export const takingOver = defineIntent('taking-over', {
  undo: ({ mount }: Ldap, { username }: { readonly username: string }): void => {
    mount.log.warn(
      "an account's password may have been rotated without being stored: write its static role or library again",
      {
        username,
      },
    );
  },
});

/** The DN of an account that may be taken over. @throws RequestError */
async function availableEntry(
  { mount }: Ldap,
  directory: Directory,
  config: Config,
  account: Account,
): Promise<string> {
  const dn = await entryOf(directory, config, account);
  await refuseBoundEntry(directory, config, account.username, dn);
  await refuseManaged(mount.view, account.username, dn);
  return dn;
}

/** Reserves the entry of a managed account, and changes no password. @throws RequestError */
export async function checkAccount(ldap: Ldap, account: Account, context: RequestContext): Promise<void> {
  const { view, request } = context;
  const dn = await ldap.ask(request.signal, (directory, config) => availableEntry(ldap, directory, config, account));
  await manageEntry(view, account.username, dn);
  await claimEntry(context, account.username, dn);
}

/** Call it before several `takeOver`: if a later one fails, the earlier passwords are lost. @throws RequestError */
export async function checkAccounts(ldap: Ldap, usernames: readonly string[], context: RequestContext): Promise<void> {
  for (const username of usernames) await checkAccount(ldap, { username, dn: '' }, context);
}

/**
 * Gives an account a password that is known here alone.
 *
 * @param keepsPassword leaves the password as it is, and returns ''
 * @throws RequestError; also for the accounts of others, and for binddn, which would be shut out
 */
export async function takeOver(
  ldap: Ldap,
  account: Account,
  context: RequestContext,
  keepsPassword = false,
): Promise<string> {
  const { mount } = ldap;
  const { outside, view } = context;
  const { username } = account;
  const taken = await outside({ ...takingOver, onlyCreates: keepsPassword }, async (begin, signal) => {
    const password = await newPassword(mount, await configOf(mount.view));
    return ldap.ask(signal, async (directory, config) => {
      const dn = await availableEntry(ldap, directory, config, account);
      await claimEntry(context, username, dn);
      if (keepsPassword) return { dn, password: '' };
      await begin({ username });
      await replaceInEntry(ldap, directory, config, dn, password);
      return { dn, password };
    });
  });
  await manageEntry(view, username, taken.dn);
  return taken.password;
}
