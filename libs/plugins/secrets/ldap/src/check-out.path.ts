import { badRequest, definePath, field } from '@coffer/sdk';
import type { ReadableView, Response } from '@coffer/sdk';
import { refuseBindPassword } from './bind-account.ts';
import { directoryUrlOf } from './config.ts';
import type { Ldap } from './ldap.ts';
import { borrowerOf, checkOutSecret, libraries, libraryAccounts } from './library.ts';
import type { Library } from './library.ts';
import { accountKey } from './managed-accounts.ts';

const nameField = { name: field.lowerCaseString('Name of the library.', { default: '' }) };

/** @throws RequestError */
export async function libraryNamed(view: ReadableView, name: string): Promise<Library> {
  const library = await libraries.get(view, name);
  if (!library) throw badRequest(`"${name}" doesn't exist`);
  return library;
}

export const checkOutPath = definePath('library/:name+/check-out', {
  fields: { ...nameField, ttl: field.duration('Check-out TTL, if shorter than that of the library.') },
  help: { synopsis: 'Checks out an available account.' },
  secretAnswer: true,
  effect: 'ordinary',
  update: {
    summary: 'Check an account out',
    handler: async ({ mount }: Ldap, { name, ttl }, { view, caller }): Promise<Response> => {
      const library = await libraryNamed(view, name);
      for (const username of library.accounts) {
        const key = accountKey(username);
        const account = await libraryAccounts.get(view, key);
        // An account whose password is being changed is about to be checked in.
        if (!account || account.borrower || account.nextPassword !== undefined) continue;
        await refuseBindPassword(view, account);
        const id = mount.random.uuid();
        libraryAccounts.put(view, key, { ...account, borrower: { id, ...borrowerOf(caller) } });
        const { ttlSeconds: most, maxTtlSeconds } = library;
        const ttlSeconds = ttl ? Math.min(ttl, most || ttl) : most;
        const server = await directoryUrlOf(view);
        return {
          data: { service_account_name: username, password: account.password },
          secret: checkOutSecret.grant({ id, library: name, username, server }, { ttlSeconds, maxTtlSeconds }),
        };
      }
      throw badRequest('No service accounts available for check-out.');
    },
  },
});

export const statusPath = definePath('library/:name+/status', {
  fields: nameField,
  help: { synopsis: 'Returns the check-out status of each account in a library.' },
  read: {
    summary: 'Each account, and its borrower',
    handler: async (_: Ldap, { name }, { view }): Promise<Response> => {
      const { accounts } = await libraryNamed(view, name);
      const found: [string, object][] = [];
      for (const username of accounts) {
        const { borrower } = (await libraryAccounts.get(view, accountKey(username))) ?? {};
        const { entityId = '', token = '' } = borrower ?? {};
        found.push([
          username,
          {
            available: borrower === undefined,
            ...(token === '' ? {} : { borrower_client_token: token }),
            ...(entityId === '' ? {} : { borrower_entity_id: entityId }),
          },
        ]);
      }
      return { data: Object.fromEntries(found) };
    },
  },
});
