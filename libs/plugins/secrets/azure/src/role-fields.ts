import { badRequest, field, invalidField, refuseLargeJson } from '@coffer/sdk';
import type { FieldValues, Warn } from '@coffer/sdk';
import type { Role } from './role.ts';

const AUDIENCES = [
  'AzureADMyOrg',
  'AzureADMultipleOrgs',
  'AzureADandPersonalMicrosoftAccount',
  'PersonalMicrosoftAccount',
];

export const roleFields = {
  name: field.lowerCaseString('Name of the role.', { default: '', word: true }),
  azure_roles: field.string('JSON list of Azure roles to assign, each with a scope, and a role_name or role_id.'),
  azure_groups: field.string('JSON list of groups to join, each with a group_name or object_id.'),
  application_object_id: field.string('Object ID of an existing application, which gets a password for each lease.'),
  persist_app: field.bool('Creates one application for all leases, and deletes it with the role.'),
  permanently_delete: field.bool('Also removes deleted applications from the recycle bin.', { default: false }),
  sign_in_audience: field.string(`Accounts that may sign in to new applications: ${AUDIENCES.join(', ')}.`),
  tags: field.commaStrings('Tags of new applications.'),
  ttl: field.duration("Default TTL of leases; 0 for the mount's.", { defaultsToMount: true }),
  max_ttl: field.duration("Maximum TTL of leases; 0 for the mount's.", { defaultsToMount: true }),
  explicit_max_ttl: field.duration(
    'Time after which Azure itself rejects a secret; 0 for the maximum TTL of its lease.',
  ),
};

type Sent = FieldValues<typeof roleFields>;

const NEW_ROLE: Role = {
  azureRoles: null,
  azureGroups: null,
  tags: null,
  signInAudience: '',
  application: '',
  clientId: '',
  ttlSeconds: 0,
  maxTtlSeconds: 0,
  explicitMaxTtlSeconds: 0,
  isPermanentlyDeleted: false,
  persistsApp: false,
};

function parseList<K extends string>(
  sent: Sent,
  name: 'azure_roles' | 'azure_groups',
  members: readonly K[],
  warn: Warn,
): Record<K, string>[] | undefined {
  const json = sent[name];
  if (json === undefined) return undefined;
  refuseLargeJson(json);
  const malformed = invalidField(name, `expected a JSON list of objects with the strings ${members.join(', ')}`);
  let list: unknown;
  try {
    list = JSON.parse(json.trim() || '[]') ?? [];
  } catch {
    throw malformed;
  }
  if (!Array.isArray(list)) throw malformed;
  return list.map((entry: unknown) => {
    if (typeof entry !== 'object' || entry === null) throw malformed;
    const parsed = new Map<string, string>(members.map((member) => [member, '']));
    for (const [key, value] of Object.entries(entry))
      if (/^condition$/i.test(key) && value) throw invalidField(name, 'conditions are not supported');
      else if (!parsed.has(key.toLowerCase())) warn(`${name}: the unknown member ${JSON.stringify(key)} has no effect`);
      else if (typeof value === 'string') parsed.set(key.toLowerCase(), value);
      else if (value !== null) throw malformed;
    return Object.fromEntries(parsed) as Record<K, string>;
  });
}

/** The former role with the fields that were sent. It does not call Azure. @throws RequestError `bad-request` */
export function applyRoleFields(sent: Sent, warn: Warn, before: Role = NEW_ROLE): Role {
  const role = {
    ...before,
    azureRoles: parseList(sent, 'azure_roles', ['role_name', 'role_id', 'scope'], warn) ?? before.azureRoles,
    azureGroups: parseList(sent, 'azure_groups', ['group_name', 'object_id'], warn) ?? before.azureGroups,
    tags: sent.tags ? [...new Set(sent.tags)].filter((tag) => tag !== '').sort() : before.tags,
    signInAudience: sent.sign_in_audience ?? before.signInAudience,
    application: sent.application_object_id ?? before.application,
    ttlSeconds: sent.ttl ?? before.ttlSeconds,
    maxTtlSeconds: sent.max_ttl ?? before.maxTtlSeconds,
    explicitMaxTtlSeconds: sent.explicit_max_ttl ?? before.explicitMaxTtlSeconds,
    isPermanentlyDeleted: sent.permanently_delete,
    persistsApp: sent.persist_app ?? before.persistsApp,
  };
  checkRole(role);
  return role;
}

function checkRole(role: Role): void {
  const { ttlSeconds, maxTtlSeconds, explicitMaxTtlSeconds: explicit, signInAudience, tags } = role;
  if (maxTtlSeconds && ttlSeconds > maxTtlSeconds) throw badRequest('ttl cannot be greater than max_ttl');
  if (explicit && ttlSeconds > explicit) throw badRequest('ttl cannot be greater than explicit_max_ttl');
  if (explicit && maxTtlSeconds > explicit)
    throw badRequest('max_ttl cannot be greater than explicit_max_ttl', 'max_ttl');
  if (signInAudience && !AUDIENCES.includes(signInAudience))
    throw invalidField('sign_in_audience', `expected one of ${AUDIENCES.join(', ')}`);
  if (tags?.some((tag) => !/^\S{1,256}$/.test(tag)))
    throw invalidField('tags', 'each may have 256 characters, and no whitespace');
  if (!role.application && !role.azureRoles?.length && !role.azureGroups?.length)
    throw badRequest('azure_roles, azure_groups or application_object_id is required');
}

/** Warns of the fields of a write that the role's kind ignores. */
export function warnOfUnusedFields(role: Role, before: Role | undefined, warn: Warn): void {
  const { application, persistsApp, persistent, azureRoles, azureGroups, tags, signInAudience } = role;
  if (before?.persistsApp && !persistsApp)
    warn(`without persist_app, application ${before.application} keeps its access, and is not deleted with the role`);
  if (persistsApp && application && application !== persistent?.application)
    warn('application_object_id has no effect with persist_app: the role has an application of its own');
  if (persistsApp && persistent && [tags, signInAudience].join() !== [before?.tags, before?.signInAudience].join())
    warn('tags and sign_in_audience do not change the application that persist_app has already created');
  const settings = [azureRoles?.length, azureGroups?.length, tags?.length, signInAudience, role.isPermanentlyDeleted];
  if (!persistsApp && application && settings.some(Boolean))
    warn(
      'azure_roles, azure_groups, tags, sign_in_audience and permanently_delete have no effect with application_object_id',
    );
}
