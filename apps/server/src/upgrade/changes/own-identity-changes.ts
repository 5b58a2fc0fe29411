/* A role cannot hand out the identity that its mount works with. The API does not always show which one that is. */
import type { JsonObject } from '@coffer/sdk';
import { allOf, objectsWhere, textsOf } from './change.ts';
import type { Change, Find, Surroundings } from './change.ts';

const AWS_ROLES = { mounts: 'engines', type: 'aws', path: 'roles/', config: 'config/root' } as const;

const isSameName = (one: unknown, other: unknown): boolean =>
  typeof one === 'string' && one !== '' && one.toLowerCase() === String(other).toLowerCase();

/** Returns a field that is set as a `Finding.detail`. */
const detailOf = (field: unknown): string | false => typeof field === 'string' && field !== '' && field;

/** The mount shows its account only with workload identity federation. */
const showsGoogleAccount = (config: JsonObject): boolean => Boolean(config.identity_token_audience);

function googleAccountsWhere(test: (account: JsonObject, config: JsonObject) => boolean): Find {
  const within = (path: string): Find =>
    objectsWhere(
      { mounts: 'engines', type: 'gcp', path, config: 'config' },
      (account, { config }) => test(account, config) && detailOf(account.service_account_email),
    );
  return allOf(within('static-account/'), within('impersonated-account/'));
}

/** Returns the IAM roles that a role assumes without a session policy, and so with all their rights. */
function unlimitedSessions(role: JsonObject): readonly string[] {
  const hasPolicy =
    Boolean(role.policy_document) || [...textsOf(role.policy_arns), ...textsOf(role.iam_groups)].length > 0;
  return role.credential_type === 'assumed_role' && !hasPolicy ? textsOf(role.role_arns) : [];
}

/** Without a key or a role in its configuration, the mount works with the server's own IAM role. */
function mayAssumeServerRole(role: JsonObject, { config }: Surroundings): string | false {
  return !config.access_key && !config.role_arn && detailOf(unlimitedSessions(role).join(', '));
}

/** A user name is compared with `binddn` itself, which may be a principal name, and with its first value. */
function isBindUser(username: unknown, { binddn }: JsonObject): boolean {
  const firstValue = /^[^=,]+=([^,]+)/.exec(String(binddn))?.[1];
  return isSameName(username, binddn) || isSameName(username, firstValue);
}

export const OWN_IDENTITY_CHANGES: readonly Change[] = [
  {
    code: 'own-identity',
    needsAction: true,
    change: "The role issues no credentials for the mount's own account",
    remedy: 'Give the role or the mount another account. For an AWS role, a session policy is enough',
    find: allOf(
      googleAccountsWhere(
        (account, config) =>
          showsGoogleAccount(config) && isSameName(account.service_account_email, config.service_account_email),
      ),
      objectsWhere(AWS_ROLES, (role, { config }) => unlimitedSessions(role).some((arn) => arn === config.role_arn)),
      objectsWhere({ mounts: 'engines', type: 'ldap', path: 'static-role/', config: 'config' }, (role, { config }) =>
        role.dn ? isSameName(role.dn, config.binddn) : isBindUser(role.username, config),
      ),
      objectsWhere({ mounts: 'engines', type: 'ldap', path: 'library/', config: 'config' }, (library, { config }) =>
        textsOf(library.service_account_names).some((name) => isBindUser(name, config)),
      ),
    ),
  },
  {
    code: 'possibly-own-identity',
    needsAction: false,
    change: "The role issues no credentials if this is the mount's own account, which the API does not show",
    remedy: "Compare it with the mount's credentials. If they are the same, give the role or the mount another account",
    find: allOf(
      googleAccountsWhere((_, config) => !showsGoogleAccount(config)),
      objectsWhere(AWS_ROLES, mayAssumeServerRole),
      objectsWhere({ mounts: 'engines', type: 'aws', path: 'static-roles/' }, (role) => detailOf(role.username)),
      objectsWhere({ mounts: 'engines', type: 'azure', path: 'roles/' }, (role) =>
        detailOf(role.application_object_id),
      ),
      objectsWhere({ mounts: 'engines', type: 'kubernetes', path: 'roles/' }, (role) =>
        detailOf(role.service_account_name),
      ),
    ),
  },
];
