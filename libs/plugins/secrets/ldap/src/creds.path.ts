import { definePath, field, requestedExpiryMs, requestedTtlField, withRequestedTtl } from '@coffer/sdk';
import type { RequestContext, Response } from '@coffer/sdk';
import { configOf, newPassword } from './config.ts';
import { accountSecret, create, leasedAccounts, makingAccount, sharedAccount } from './dynamic-account.ts';
import type { Ldap } from './ldap.ts';
import { ldifFrom, ldifParts, plainName } from './ldif-template.ts';
import { accountKey } from './managed-accounts.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';
import { newUsername } from './username.ts';

export const credsPath = definePath('creds/:name+', {
  fields: { name: field.lowerCaseString('Name of the role.', { default: '' }), ttl: requestedTtlField },
  limitedBy: ['role/:name'],
  issues: 'lease',
  help: { synopsis: 'Generates dynamic credentials: an account that is deleted when its lease expires.' },
  secretAnswer: true,
  read: {
    summary: 'A new account',
    runs: 'active',
    handler: async (ldap: Ldap, { name, ttl }, context): Promise<Response | undefined> => {
      const role = await roles.get(context.view, name);
      if (!role) return undefined;
      const sharing = { name, role, isShared: role.isSharedPerEntity };
      const make = (own: RequestContext) => makeAccount(ldap, { name, role, ttl }, own);
      return withRequestedTtl(await sharedAccount.answer(ldap, sharing, context, make), ttl, context);
    },
  },
});

async function makeAccount(
  ldap: Ldap,
  { name, role, ttl }: { readonly name: string; readonly role: Role; readonly ttl: number | undefined },
  context: RequestContext,
): Promise<Response> {
  const { nowMs, caller, outside } = context;
  const terms = { ttlSeconds: role.defaultTtlSeconds, maxTtlSeconds: role.maxTtlSeconds };
  const made = await outside(makingAccount, async (begin, signal) => {
    const { mount } = ldap;
    const names = { DisplayName: plainName(caller?.displayName ?? ''), RoleName: name };
    const username = newUsername(role, names, mount);
    const config = await configOf(mount.view);
    const password = await newPassword(mount, config);
    const secrets = { Username: username, Password: password };
    const parts = ldifParts({ ...names, ...secrets }, nowMs, requestedExpiryMs(terms, ttl, context));
    const { changes } = ldifFrom('creation_ldif', role.creationLdif, parts, mount);
    const deletion = ldifFrom('deletion_ldif', role.deletionLdif, parts, mount).text;
    const rollback =
      role.rollbackLdif === '' ? deletion : ldifFrom('rollback_ldif', role.rollbackLdif, parts, mount).text;
    const id = mount.random.uuid();
    const server = config.directory.url;
    await create(ldap, id, changes, () => begin({ id, username, ldif: rollback, server }), signal);
    return { id, username, password, deletion, server, dns: changes.map(({ dn }) => dn) };
  });
  const { id, username, password, deletion, server, dns } = made;
  leasedAccounts.put(context.view, accountKey(username), { id, ldif: deletion });
  return {
    data: { username, password, distinguished_names: dns },
    secret: accountSecret.grant({ id, role: name, username, ldif: deletion, server }, terms),
  };
}
