import { defineSecretType } from '@coffer/sdk';
import { renewAccount, revokeAccount } from './dynamic-account.ts';
import type { Ldap } from './ldap.ts';
import { ldifFrom } from './ldif-template.ts';
import type { LdifParts } from './ldif-template.ts';

/** A dynamic account whose lease was imported from Vault, which renders the deletion LDIF only at revocation. */
interface ImportedAccount {
  readonly role: string;
  readonly deletionTemplate: string;
  readonly templateData: LdifParts;
}

export const importedAccountSecret = defineSecretType('imported-creds', {
  namedBy: ['username'],
  renew: (ldap: Ldap, account: ImportedAccount, context) => renewAccount(ldap, account, context),
  revoke(ldap: Ldap, { role, deletionTemplate, templateData }: ImportedAccount, context): Promise<void> {
    const { text } = ldifFrom('deletion_ldif', deletionTemplate, templateData, ldap.mount);
    return revokeAccount(ldap, { role, username: templateData.Username, ldif: text }, context);
  },
});
