import {
  badRequest,
  definePath,
  field,
  keptSettings,
  listResponse,
  pageFields,
  pageOf,
  returns,
  schema,
} from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import { caFields, checkBlocks, checkedCaRole, checkedOtpRole, otpFields, rejectIgnoredLimits, roles } from './role.ts';
import { checkLoggedRole } from './logged-role.ts';
import { openRoles } from './open-roles.path.ts';
import type { Ssh } from './ssh.ts';

export const rolesPath = definePath('roles', {
  fields: pageFields,
  help: { synopsis: 'Lists the roles.' },
  list: {
    summary: 'The roles with their key types',
    response: returns.keyInfo(schema.map()),
    handler: async (_: Ssh, page, { view }) => {
      const info: Record<string, Readonly<Record<string, unknown>>> = {};
      for (const name of await roles.list(view, '', pageOf(page))) {
        const role = await roles.get(view, name);
        info[name] =
          role?.key_type === 'ca'
            ? { issuer_ref: role.issuer_ref, key_type: role.key_type }
            : { key_type: role?.key_type };
      }
      return listResponse(Object.keys(info), info);
    },
  },
});

const settingFields = {
  role: field.name('Name of the role.'),
  key_type: field.lowerCaseString('ca for certificates, otp for one-time passwords.', { default: '' }),
  ...caFields,
  ...otpFields,
  // hvac sends it with every role.
  key_bits: field.int('Ignored.', { default: 1024, deprecated: true, noEffect: 'dynamic keys are not supported' }),
  allowed_user_key_lengths: field.map(
    'Allowed sizes of signed keys in bits, by rsa, ec, ed25519 or algorithm name; any if empty.',
    { default: {} },
  ),
};

const settingsResponse = returns.settings(settingFields, ['role', 'key_bits']);

export const rolePath = definePath('roles/:role', {
  fields: settingFields,
  help: { synopsis: 'Manages roles for SSH certificates and one-time passwords.' },
  read: {
    summary: 'A role',
    response: settingsResponse,
    handler: async (_: Ssh, { role: name }, { view }) => {
      const role = await roles.get(view, name);
      return role && { data: { ...role } };
    },
  },
  update: {
    summary: 'Create or replace a role',
    resetsLimits: [
      'ttl',
      'max_ttl',
      'exclude_cidr_list',
      'allowed_users',
      'allowed_critical_options',
      'default_critical_options',
      'allowed_user_key_lengths',
    ],
    response: returns.empty,
    checkLogged: checkLoggedRole,
    handler: async (ssh: Ssh, { role: name, key_type: type, ...sent }, { view, warn, request }): Promise<undefined> => {
      const { cidr_list, exclude_cidr_list, port, allowed_user_key_lengths: lengths } = sent;
      const ca = Object.fromEntries(
        Object.entries(sent).filter(([each]) => Object.hasOwn(caFields, each)),
      ) as FieldValues<typeof caFields>;
      checkBlocks(cidr_list, 'cidr_list');
      checkBlocks(exclude_cidr_list, 'exclude_cidr_list entry');
      if (type === '') throw badRequest('missing key type');
      if (type === 'dynamic') throw badRequest('dynamic key type roles are no longer supported');
      if (type !== 'ca' && type !== 'otp') throw badRequest('invalid key type');
      rejectIgnoredLimits(type, sent, ssh.mount.system.defaultLeaseTtlSeconds());
      const { default_user, allowed_users } = sent;
      const kept = await keptSettings(request, ['issuer_ref', 'allow_commas_in_identity_templates'], async () => {
        const before = await roles.get(view, name);
        return before?.key_type === 'ca' ? before : undefined;
      });
      const role =
        type === 'ca'
          ? checkedCaRole({ ...ca, ...kept }, lengths)
          : checkedOtpRole({ default_user, allowed_users, cidr_list, exclude_cidr_list, port });
      if (type === 'otp' && (sent.ttl > 0 || sent.max_ttl > 0))
        warn("ttl and max_ttl have no effect: one-time passwords have the mount's default_lease_ttl");
      if (type === 'otp' && (port < 0 || port > 65_535))
        warn('port is outside 1 to 65535: no client can connect to it');
      roles.put(view, name, role);
    },
  },
  delete: {
    summary: 'Delete a role; its certificates stay valid until they expire',
    removes: (_: Ssh, { role }) => ({ leases: [`creds/${role}/`] }),
    response: returns.empty,
    handler: async (_: Ssh, { role: name }, { view }): Promise<undefined> => {
      roles.delete(view, name);
      const open = await openRoles.get(view);
      if (open?.roles.includes(name)) openRoles.put(view, { roles: open.roles.filter((each) => each !== name) });
    },
  },
});
