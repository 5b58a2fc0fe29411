import { badRequest, definePath, field } from '@coffer/sdk';
import type { ReadableView, Response } from '@coffer/sdk';
import { takingOver } from './account-password.ts';
import { libraryNamed } from './check-out.path.ts';
import type { Ldap } from './ldap.ts';
import { checkingIn, isBorrower, leave, libraryAccounts } from './library.ts';
import type { Borrower, Library } from './library.ts';
import { accountKey } from './managed-accounts.ts';

/** @param isManager checks in what others have */
const checkInAt = (pattern: 'library/:name+/check-in' | 'library/manage/:name+/check-in', isManager: boolean) =>
  definePath(pattern, {
    fields: {
      name: field.lowerCaseString('Name of the library.', { default: '' }),
      service_account_names: field.commaStrings('Accounts to check in. Optional if only one is checked out.'),
    },
    help: { synopsis: isManager ? 'Checks accounts in, regardless of who checked them out.' : 'Checks accounts in.' },
    update: {
      summary: 'Check accounts in and rotate their passwords',
      handler: async (ldap: Ldap, { name, service_account_names: names = [] }, context): Promise<Response> => {
        const { caller, outside } = context;
        // Once, and not by the view of the handler: a second run would find them checked in.
        const found = await outside(takingOver, async () => {
          const library = await libraryNamed(ldap.mount.view, name);
          const entity = await caller?.entity();
          const mayCheckIn = (borrower: Borrower): boolean =>
            isManager || library.anybodyChecksIn || isBorrower(borrower, caller, entity);
          const usernames = await (names.length === 0
            ? onlyBorrowed(ldap.mount.view, library, mayCheckIn)
            : borrowedOf(ldap.mount.view, library, names, mayCheckIn));
          for (const username of usernames) await leave(ldap, username, mayCheckIn);
          return usernames;
        });
        for (const username of found) await checkingIn.inRequest(ldap, accountKey(username), context);
        return { data: { check_ins: found } };
      },
    },
  });

export const checkInPath = checkInAt('library/:name+/check-in', false);
export const manageCheckInPath = checkInAt('library/manage/:name+/check-in', true);

type MayCheckIn = (borrower: Borrower) => boolean;

/** The one account that the caller may check in, or none. @throws RequestError for several */
async function onlyBorrowed(
  view: ReadableView,
  { accounts }: Library,
  mayCheckIn: MayCheckIn,
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const username of accounts) {
    const borrower = (await libraryAccounts.get(view, accountKey(username)))?.borrower;
    if (borrower && mayCheckIn(borrower)) found.push(username);
  }
  if (found.length > 1)
    throw badRequest(
      "when multiple service accounts are checked out, the 'service_account_names' to check in must be provided",
    );
  return found;
}

/** Those of the named accounts that somebody has. @throws RequestError for others' accounts */
async function borrowedOf(
  view: ReadableView,
  { accounts }: Library,
  names: readonly string[],
  mayCheckIn: MayCheckIn,
): Promise<readonly string[]> {
  const own = new Map(accounts.map((username) => [accountKey(username), username]));
  const found = new Set<string>();
  for (const name of names) {
    const key = accountKey(name);
    const username = own.get(key);
    if (username === undefined) throw badRequest(`"${name}" not found in the library`);
    const borrower = (await libraryAccounts.get(view, key))?.borrower;
    if (!borrower) continue;
    if (!mayCheckIn(borrower))
      throw badRequest(`"${name}" can't be checked in because it wasn't checked out by the caller`);
    found.add(username);
  }
  return [...found];
}
