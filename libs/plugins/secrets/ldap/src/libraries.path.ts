import { badRequest, definePath, field, invalidField, listPath, pageFields, returns } from '@coffer/sdk';
import type { StorageView } from '@coffer/sdk';
import { checkAccounts, takeOver } from './account-password.ts';
import { configs, CONFIG } from './config.ts';
import type { Ldap } from './ldap.ts';
import { libraries, libraryAccounts } from './library.ts';
import type { Library } from './library.ts';
import { accountKey, manage, release } from './managed-accounts.ts';
import { checkName, listBelow } from './nested-names.ts';

const DAY_SECONDS = 86_400;

export const librariesPath = listPath('library', libraries, 'Lists the libraries of accounts.', 'The libraries');

const fields = {
  name: field.lowerCaseString('Name of the library.', { default: '' }),
  service_account_names: field.commaStrings('Accounts to check out, by their values of userattr.'),
  ttl: field.duration('Default check-out TTL. Default: 24h.'),
  max_ttl: field.duration('Maximum check-out TTL, including renewals. Default: 24h.'),
  disable_check_in_enforcement: field.bool('Allow clients other than the borrower to check an account in.'),
  ...pageFields,
};

const settingsResponse = returns.settings(fields, ['name', 'after', 'limit']);

export const libraryPath = definePath('library/:name+', {
  fields,
  help: {
    synopsis: 'Manages libraries of service accounts, which are checked out to one client at a time.',
  },
  exists: (_: Ldap, { name }, { view }) => libraries.has(view, name),
  read: {
    summary: 'A library',
    response: settingsResponse,
    handler: async (_: Ldap, { name }, { view }) => {
      const library = await libraries.get(view, name);
      return (
        library && {
          data: {
            service_account_names: library.accounts,
            ttl: library.ttlSeconds,
            max_ttl: library.maxTtlSeconds,
            disable_check_in_enforcement: library.anybodyChecksIn,
          },
        }
      );
    },
  },
  update: {
    summary: 'Create or update a library; the passwords of added accounts are rotated',
    response: returns.empty,
    handler: async (ldap: Ldap, sent, context): Promise<undefined> => {
      const { view } = context;
      checkLibraryName(sent.name);
      if (!(await configs.has(view, CONFIG))) throw badRequest('config must exist to create a library');
      const before = await libraries.get(view, sent.name);
      const library: Library = {
        accounts: [...new Set(sent.service_account_names ?? before?.accounts ?? [])],
        ttlSeconds: sent.ttl ?? before?.ttlSeconds ?? DAY_SECONDS,
        maxTtlSeconds: sent.max_ttl ?? before?.maxTtlSeconds ?? DAY_SECONDS,
        anybodyChecksIn: sent.disable_check_in_enforcement ?? before?.anybodyChecksIn ?? false,
      };
      checkLibrary(library);
      const kept = new Set(library.accounts.map(accountKey));
      for (const username of before?.accounts ?? [])
        if (!kept.has(accountKey(username))) await removeAccount(view, username);
      for (const username of library.accounts) await manage(view, username, `library/${sent.name}`);
      const added: string[] = [];
      for (const username of library.accounts)
        if (!(await libraryAccounts.has(view, accountKey(username)))) added.push(username);
      if (added.length > 1) await checkAccounts(ldap, added, context);
      for (const username of added) {
        const password = await takeOver(ldap, { username, dn: '' }, context);
        libraryAccounts.put(view, accountKey(username), { username, password });
      }
      libraries.put(view, sent.name, library);
    },
  },
  list: {
    summary: 'The libraries below a path',
    response: returns.keys,
    handler: (_: Ldap, sent, { view }) => listBelow(libraries, view, sent),
  },
  delete: {
    summary: 'Delete a library whose accounts are all checked in',
    response: returns.empty,
    handler: async (_: Ldap, { name }, { view }): Promise<undefined> => {
      const library = await libraries.get(view, name);
      for (const username of library?.accounts ?? []) await removeAccount(view, username);
      libraries.delete(view, name);
    },
  },
});

/** @throws RequestError */
export function checkLibraryName(name: string): void {
  checkName(name);
  // A right to check in at `library/manage/x` would be that of a manager of the library `x`.
  if (name.startsWith('manage/')) throw invalidField('name', '"manage/" is reserved for library/manage/NAME/check-in');
}

/** @throws RequestError */
export function checkLibrary({ accounts, ttlSeconds, maxTtlSeconds }: Library): void {
  if (accounts.length === 0) throw badRequest("'service_account_names' must be provided");
  if (accounts.includes('')) throw badRequest('service account name must not be empty');
  if (new Set(accounts.map(accountKey)).size < accounts.length)
    throw invalidField('service_account_names', 'two names differ only by case and refer to the same account');
  if (maxTtlSeconds > 0 && maxTtlSeconds < ttlSeconds)
    throw badRequest(
      `max_ttl (${String(maxTtlSeconds)} seconds) may not be less than ttl (${String(ttlSeconds)} seconds)`,
    );
}

/** @throws RequestError where somebody has it */
async function removeAccount(view: StorageView, username: string): Promise<void> {
  const key = accountKey(username);
  if ((await libraryAccounts.get(view, key))?.borrower)
    throw badRequest(`"${username}" can't be deleted because it is currently checked out`);
  libraryAccounts.delete(view, key);
  await release(view, username);
}
