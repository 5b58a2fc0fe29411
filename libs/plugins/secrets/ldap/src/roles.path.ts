import { badRequest, definePath, field, listPath, pageFields, policyText, returns, sharingFields } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { CONFIG, configs } from './config.ts';
import type { Ldap } from './ldap.ts';
import { ldifFrom, ldifParts } from './ldif-template.ts';
import { checkName, listBelow } from './nested-names.ts';
import { newUsername } from './username.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';

export const rolesPath = listPath('role', roles, 'Lists the dynamic roles.', 'The roles');

const PASSWORD_ATTRIBUTE = /^(userPassword|unicodePwd|racfPass\w+):/im;
const GENERATED_PASSWORD = /\{\{[^{}]*\.Password\b/;

const LDIF = { spelling: 'policy-text', asWritten: true } as const;

const fields = {
  name: field.lowerCaseString('Name of the role.', { default: '' }),
  creation_ldif: field.string(
    'LDIF template that creates the account, plain or base64, with {{.Username}}, {{.Password}} and other variables.',
    LDIF,
  ),
  deletion_ldif: field.string('LDIF template that deletes the account.', LDIF),
  rollback_ldif: field.string('LDIF template that rolls back a failed creation. Default: deletion_ldif.', LDIF),
  username_template: field.string('Template for generated usernames, with {{.DisplayName}} and {{.RoleName}}.'),
  default_ttl: field.duration("Default lease TTL. Default: the mount's default TTL.", { defaultsToMount: true }),
  max_ttl: field.duration("Maximum lease TTL. Default: the mount's maximum TTL.", { defaultsToMount: true }),
  ...sharingFields,
  ...pageFields,
};

const settingsResponse = returns.settings(fields, ['name', 'after', 'limit']);

export const rolePath = definePath('role/:name+', {
  fields,
  help: { synopsis: 'Manages roles for dynamic accounts.' },
  exists: (_: Ldap, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'A role',
    response: settingsResponse,
    handler: async (_: Ldap, { name }, { view }) => {
      const role = await roles.get(view, name);
      return (
        role && {
          data: {
            creation_ldif: role.creationLdif,
            deletion_ldif: role.deletionLdif,
            rollback_ldif: role.rollbackLdif,
            username_template: role.usernameTemplate,
            default_ttl: role.defaultTtlSeconds,
            max_ttl: role.maxTtlSeconds,
            ...(role.isSharedPerEntity ? { share_per_entity: true } : {}),
          },
        }
      );
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async ({ mount }: Ldap, sent, { view, warn }): Promise<undefined> => {
      checkName(sent.name);
      if ((await configs.get(view, CONFIG))?.isSelfManaged)
        throw badRequest('a self_managed mount has only static roles');
      const before = await roles.get(view, sent.name);
      const role: Role = {
        creationLdif: plainLdif(sent.creation_ldif) ?? before?.creationLdif ?? '',
        deletionLdif: plainLdif(sent.deletion_ldif) ?? before?.deletionLdif ?? '',
        rollbackLdif: plainLdif(sent.rollback_ldif) ?? before?.rollbackLdif ?? '',
        usernameTemplate: sent.username_template ?? before?.usernameTemplate ?? '',
        defaultTtlSeconds: sent.default_ttl ?? before?.defaultTtlSeconds ?? 0,
        maxTtlSeconds: sent.max_ttl ?? before?.maxTtlSeconds ?? 0,
        isSharedPerEntity: sent.share_per_entity ?? before?.isSharedPerEntity ?? false,
      };
      check(role, mount);
      if (PASSWORD_ATTRIBUTE.test(role.creationLdif) && !GENERATED_PASSWORD.test(role.creationLdif))
        warn('creation_ldif sets a password without {{.Password}}, so the generated one will not work');
      roles.put(view, sent.name, role);
    },
  },
  list: {
    summary: 'The roles below a path',
    response: returns.keys,
    handler: (_: Ldap, sent, { view }) => listBelow(roles, view, sent),
  },
  delete: {
    summary: 'Delete a role; its credentials remain until their leases expire',
    removes: (_: Ldap, { name }) => ({ leases: [`creds/${name}/`] }),
    response: returns.empty,
    handler: (_: Ldap, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});

/** LDIF may be sent in base64, as policies may. */
const plainLdif = (text: string | undefined): string | undefined => text && policyText(text);

/** Tries the templates out. @throws RequestError */
function check(role: Role, mount: MountContext): void {
  if (role.creationLdif === '') throw badRequest('missing creation_ldif');
  if (role.deletionLdif === '') throw badRequest('missing deletion_ldif');
  if (role.maxTtlSeconds > 0 && role.defaultTtlSeconds > role.maxTtlSeconds)
    throw badRequest('default_ttl must not be greater than max_ttl', 'default_ttl');
  const names = { DisplayName: 'testdisplayname', RoleName: 'testrolename' };
  const Username = newUsername(role, names, mount);
  const parts = ldifParts({ ...names, Username, Password: 'testpass' }, 0, 0);
  ldifFrom('creation_ldif', role.creationLdif, parts, mount);
  ldifFrom('deletion_ldif', role.deletionLdif, parts, mount);
  if (role.rollbackLdif !== '') ldifFrom('rollback_ldif', role.rollbackLdif, parts, mount);
}
