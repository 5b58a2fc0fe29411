import { createHash } from 'node:crypto';
import {
  RequestError,
  badRequest,
  collection,
  definePasswordChange,
  defineSecretType,
  revokeOnServer,
} from '@coffer/sdk';
import type { Caller, ChangingPassword, EntityView, LeaseServer, RequestContext } from '@coffer/sdk';
import { letsIn, replacePassword } from './account-password.ts';
import { directoryUrlOf, newPassword } from './config.ts';
import type { Ldap } from './ldap.ts';
import { accountKey } from './managed-accounts.ts';

/** Accounts that are lent to one client at a time. */
export interface Library {
  /** Names, as they were written. */
  readonly accounts: readonly string[];
  /** 0: the mount's. */
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  /** Whether anybody who may check in may do so for others. */
  readonly anybodyChecksIn: boolean;
}

export const libraries = collection<Library>('library/');

/** The client that has an account. */
export interface Borrower {
  /** Of this check-out alone. */
  readonly id: string;
  /** '' without an entity. */
  readonly entityId: string;
  /** A hash that tells tokens apart; '' for tokens that nobody can tell apart. */
  readonly token: string;
  /** Has given it back: the next one may have it as soon as it has another password. */
  readonly isLeaving?: true;
}

export interface LibraryAccount extends ChangingPassword {
  readonly username: string;
  /** Secret. */
  readonly password: string;
  /** Undefined: available. */
  readonly borrower?: Borrower | undefined;
}

/** By `accountKey`. */
export const libraryAccounts = collection<LibraryAccount>('library-account/');

/** @param id `Caller.saltedTokenId`, which for this engine is the token's accessor */
export const hashedToken = (id = ''): string => id && createHash('sha256').update(id).digest('hex');

export const borrowerOf = (caller: Caller | undefined): Pick<Borrower, 'entityId' | 'token'> => ({
  entityId: caller?.entityId ?? '',
  token: hashedToken(caller?.saltedTokenId),
});

/** Whether a caller has an account, as the same entity or by the same token. */
export function isBorrower(borrower: Borrower, caller: Caller | undefined, entity?: EntityView): boolean {
  const { entityId, token } = borrowerOf(caller);
  const ids = [entityId, entity?.id, ...(entity?.mergedIds ?? [])];
  return (entityId !== '' && ids.includes(borrower.entityId)) || (token !== '' && token === borrower.token);
}

/** Checks an account in: who had it is locked out by another password, and only then may the next one have it. */
export const checkingIn = definePasswordChange('library-password', {
  records: libraryAccounts,
  isWanted: ({ borrower }) => borrower?.isLeaving === true,
  make: async (ldap: Ldap) => newPassword(ldap.mount, await ldap.config()),
  change: (ldap, { username }, { password, signal }) => replacePassword(ldap, { username, dn: '' }, password, signal),
  isSet: (ldap, { username }, { password, signal }) => letsIn(ldap, { username, dn: '' }, password, signal),
  keep: (_, account, { password }) => ({ ...account, password, borrower: undefined }),
});

/** Before `checkingIn`. @returns whether the one who has the account is the one who is to leave it */
export const leave = ({ mount }: Ldap, username: string, isMeant: (borrower: Borrower) => boolean): Promise<boolean> =>
  mount.transact(async (view) => {
    const key = accountKey(username);
    const account = await libraryAccounts.get(view, key);
    if (!account?.borrower || !isMeant(account.borrower)) return false;
    libraryAccounts.put(view, key, { ...account, borrower: { ...account.borrower, isLeaving: true } });
    return true;
  });

/** A check-out, as its lease keeps it. */
export interface CheckOut extends LeaseServer {
  readonly id: string;
  readonly library: string;
  readonly username: string;
}

export const checkOutSecret = defineSecretType('checkout-creds', {
  namedBy: ['username'],
  keep: async ({ id, username }: CheckOut, { surviving }) =>
    (await libraryAccounts.get(surviving, accountKey(username)))?.borrower?.id === id,
  renew: async (_: Ldap, { id, library: name, username }: CheckOut, { view, incrementSeconds }) => {
    const library = await libraries.get(view, name);
    if (!library) throw badRequest(`"${name}" doesn't exist`);
    const account = await libraryAccounts.get(view, accountKey(username));
    if (account?.borrower?.id !== id)
      throw badRequest(`${username} is already checked in, please call check-out to regain it`);
    return { ttlSeconds: incrementSeconds || library.ttlSeconds, maxTtlSeconds: library.maxTtlSeconds };
  },
  async revoke(ldap: Ldap, checkOut: CheckOut, context): Promise<void> {
    const { id, username, server } = checkOut;
    // It may have been checked in meanwhile, and be somebody else's by now.
    const isBorrowed = await leave(ldap, username, (borrower) => borrower.id === id);
    if (!isBorrowed && (await directoryUrlOf(ldap.mount.view)) === undefined) return;
    const latest = await ldap.servers.newest(undefined);
    // This comes first: both addresses may lead to one directory, which must end up with the stored password.
    if (isBorrowed && server !== latest.server) await lockOutAtOrigin(ldap, checkOut, context);
    const address = ldap.lockedOut.get(id) ? server : latest.server;
    await revokeOnServer(ldap.mount, context, { name: username, server }, address, async () => {
      if (isBorrowed) await checkingIn.inTask(ldap.through(latest), accountKey(username), context.request.signal);
      return undefined;
    });
  },
});

/** Sets a password that nobody knows in the directory that lent the account. */
async function lockOutAtOrigin(ldap: Ldap, { id, username, server }: CheckOut, context: RequestContext): Promise<void> {
  const origin = await ldap.servers.newest(server);
  if (origin.server !== server) return;
  try {
    const password = await newPassword(ldap.mount, origin.config);
    await replacePassword(ldap.through(origin), { username, dn: '' }, password, context.request.signal);
    ldap.lockedOut.set(id, true);
  } catch (error) {
    // The directory may have moved for good. The caller warns that the password may still be valid there.
    if (!(error instanceof RequestError)) throw error;
    ldap.mount.log.warn('failed to reach a former directory', { username, reason: error.message });
  }
}
