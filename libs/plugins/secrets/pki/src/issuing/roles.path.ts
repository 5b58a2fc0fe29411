import { badRequest, definePath, field, keptSettings, listPath, returns } from '@coffer/sdk';
import type { RequestContext, ResponseOf } from '@coffer/sdk';
import { lookUpIssuer } from '../issuers/issuers.ts';
import type { Pki } from '../pki.ts';
import { partsOf } from '../names/subject.ts';
import { subjectWarnings } from '../names/subject-warnings.ts';
import { noticeWarnings, policiesInJson } from './policy-identifiers.ts';
import { ANY_ROLE, checkedRole, roleFields, roles } from './role.ts';
import type { Role } from './role.ts';
import { checkUsageNames } from './usages.ts';

export const rolesPath = listPath('roles', roles, 'Lists the roles.', 'The roles');

/** Without the fields that are not stored. */
const settingsIn = (sent: Role): Role =>
  Object.fromEntries(Object.entries(sent).filter(([name]) => Object.hasOwn(roleFields, name))) as Role;

/** The settings that Vault lacks. A write keeps those that it omits. */
const OWN_SETTINGS = [
  'allow_globs_in_identity_templates',
  'allowed_ip_sans_cidr',
  'not_after_bound',
  'not_before',
  'not_before_bound',
] as const;

const roleResponse = returns.settings(roleFields);

async function save(
  { view, request }: RequestContext,
  name: string,
  sent: Role,
): Promise<ResponseOf<typeof roleResponse>> {
  const policies = policiesInJson(request.data.policy_identifiers) ?? sent.policy_identifiers;
  const issuer = await lookUpIssuer(view, sent.issuer_ref || 'default');
  const signsWithRsa = !issuer || issuer.certificate.publicKey.asymmetricKeyType === 'rsa';
  const bounds = {
    not_after_bound: sent.not_after_bound || String(roleFields.not_after_bound.default),
    not_before_bound: sent.not_before_bound || String(roleFields.not_before_bound.default),
  };
  const role = checkedRole({ ...sent, ...bounds, policy_identifiers: policies }, signsWithRsa);
  checkUsageNames(role);
  roles.put(view, name, role);
  const warnings = warningsOf(sent, role, issuer !== undefined);
  return { data: { ...role }, ...(warnings.length === 0 ? {} : { warnings }) };
}

function warningsOf(sent: Role, role: Role, hasIssuer: boolean): readonly string[] {
  const leases =
    sent.generate_lease && sent.no_store
      ? 'generate_lease has no effect with no_store: a certificate that is not stored cannot be revoked by its lease'
      : 'each certificate gets a lease, and many leases slow down startup. Prefer short TTLs, or revoke by serial number';
  return [
    ...(sent.generate_lease ? [leases] : []),
    ...(hasIssuer ? [] : [`issuer_ref: issuer ${JSON.stringify(role.issuer_ref)} does not exist yet`]),
    ...subjectWarnings(partsOf(role)),
    ...noticeWarnings(role.policy_identifiers),
  ];
}

export const rolePath = definePath('roles/:name', {
  fields: {
    name: field.name('Name of the role.', { word: true }),
    ...roleFields,
    backend: field.string('Ignored.', { deprecated: true, noEffect: 'the mount is taken from the request path' }),
  },
  help: { synopsis: 'Manages roles, which constrain the certificates that are issued.' },
  read: {
    summary: 'A role',
    response: roleResponse,
    handler: async (_: Pki, { name }, { view }) => {
      const role = await roles.get(view, name);
      return role && { data: { ...ANY_ROLE, ...role } };
    },
  },
  update: {
    summary: 'Create or replace a role',
    resetsLimits: [
      'ttl',
      'max_ttl',
      'not_after',
      'allow_localhost',
      'allow_wildcard_certificates',
      'allow_ip_sans',
      'server_flag',
      'client_flag',
      'key_usage',
      'cn_validations',
      'issuer_ref',
    ],
    response: roleResponse,
    handler: async (_: Pki, sent, context) => {
      const kept = await keptSettings(context.request, OWN_SETTINGS, () => roles.get(context.view, sent.name));
      return save(context, sent.name, { ...settingsIn(sent), ...kept });
    },
  },
  patch: {
    summary: 'Patch a role',
    response: roleResponse,
    handler: async (_: Pki, { name, ...sent }, context) => {
      const { view, request } = context;
      const before = await roles.get(view, name);
      if (!before) throw badRequest('Unable to fetch role entry to patch');
      // A null duration counts as not sent; null sets every other field to its zero value.
      const isSent = (each: string): boolean =>
        Object.hasOwn(request.data, each) &&
        (request.data[each] !== null || roleFields[each as keyof Role].kind !== 'duration');
      const given = Object.fromEntries(Object.entries(settingsIn(sent)).filter(([each]) => isSent(each)));
      return save(context, name, { ...ANY_ROLE, ...before, ...given });
    },
  },
  delete: {
    summary: 'Delete a role; its certificates stay valid',
    response: returns.empty,
    handler: (_: Pki, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
