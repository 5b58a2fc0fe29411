import { createHmac } from 'node:crypto';
import { SocketAddress, isIP } from 'node:net';
import { secretKeyOf } from '@coffer/kernel';
import { badRequest, collection, definePath, defineSecretType, field, inCidrs, keepPresent } from '@coffer/sdk';
import type { MountContext, ReadableView, Response } from '@coffer/sdk';
import { openRoles } from './open-roles.path.ts';
import { namesIn, roles } from './role.ts';
import type { CaRole, OtpRole } from './role.ts';
import type { Ssh } from './ssh.ts';

/** The user and the host of a password. */
interface Otp {
  readonly username: string;
  readonly ip: string;
  readonly role: string;
}

/** By the passwords' HMACs: what is stored lets nobody in. */
export const otps = collection<Otp>('otp/');

export const keyFor = (mount: MountContext, otp: string): string =>
  createHmac('sha256', secretKeyOf(mount.derive('otp', 32)))
    .update(otp)
    .digest('hex');

export const otpSecret = defineSecretType('secret_otp_type', {
  async keep({ key }: { readonly key: string }, views) {
    await keepPresent({ ...views, key: otps.key(key) });
    return true;
  },
  revoke: (_: Ssh, { key }: { readonly key: string }, { view }): void => {
    otps.delete(view, key);
  },
});

const holds = (role: CaRole | OtpRole | undefined, ip: string): boolean =>
  role?.key_type === 'otp' && inCidrs(ip, namesIn(role.cidr_list)) && !inCidrs(ip, namesIn(role.exclude_cidr_list));

const isOpen = async (view: ReadableView, name: string): Promise<boolean> =>
  (await openRoles.get(view))?.roles.includes(name) ?? false;

/** In the one form that an address has (RFC 5952): the host compares it with its own. @throws RequestError */
export function addressIn(ip: string): string {
  if (ip === '') throw badRequest('Missing ip');
  if (isIP(ip) === 0 || ip.includes('%')) throw badRequest(`Invalid IP "${ip}"`);
  if (isIP(ip) === 4) return ip;
  return new SocketAddress({ address: ip, family: 'ipv6' }).address.replace(/^::ffff:(?=.*\.)/, '');
}

/** @throws RequestError for a user that the role does not let in */
function userFor({ default_user: usual, allowed_users: allowed }: OtpRole, sent: string): string {
  const username = sent === '' ? usual : sent;
  if (username === usual || allowed === '*' || namesIn(allowed).includes(username)) return username;
  throw badRequest(
    allowed === ''
      ? 'Username has to be either in allowed users list or has to be a default username'
      : 'Username is not present is allowed users list',
  );
}

const credsFields = {
  role: field.name('Name of the role.'),
  username: field.string("Username on the host. Default: the role's default_user.", {
    default: '',
    spelling: 'principal',
  }),
  ip: field.string('IP address of the host.', { default: '', spelling: 'host' }),
};

export const credsPath = definePath('creds/:role', {
  fields: credsFields,
  limitedBy: ['roles/:role'],
  dependsOn: (_: Ssh, { role }, { view }) => roles.has(view, role),
  help: {
    synopsis: 'Generates a one-time password (OTP) for a host.',
    description: 'The host validates the OTP at verify, usually through vault-ssh-helper.',
  },
  secretAnswer: true,
  effect: 'ordinary',
  update: {
    summary: 'A password for a host',
    handler: async ({ mount }: Ssh, { role: name, username: wanted, ...sent }, context): Promise<Response> => {
      const { view } = context;
      if (sent.ip === '') throw badRequest('Missing ip');
      const role = await roles.get(view, name);
      if (!role) throw badRequest(`Role "${name}" not found`);
      if (role.key_type !== 'otp') throw badRequest(`Role "${name}" is a CA role: use sign or issue`);
      const username = userFor(role, wanted);
      const values = () => ({ username });
      context.authorizeImplied?.({ source: "the role's defaults", fields: credsFields, areDefaults: true, values });
      const ip = addressIn(sent.ip);
      if (!holds(role, ip) && !(await isOpen(view, name)))
        throw badRequest('Error validating IP: IP does not belong to role');
      const otp = mount.random.uuid();
      const key = keyFor(mount, otp);
      otps.put(view, key, { username, ip, role: name });
      return {
        data: { ip, key: otp, key_type: role.key_type, port: role.port, username },
        secret: otpSecret.grant({ key }),
      };
    },
  },
});

export const verifyPath = definePath('verify', {
  fields: { otp: field.string('The one-time password to verify.', { default: '', secret: true }) },
  help: { synopsis: 'Verifies and consumes an OTP, and returns its username and IP address. No token is required.' },
  unauthenticated: true,
  effect: 'irreversible',
  update: {
    summary: 'Verify an OTP',
    handler: async ({ mount }: Ssh, { otp }, { view }): Promise<Response> => {
      // By this the program on the host finds out whether it reaches the server.
      if (otp === 'verify-echo-request') return { data: { message: 'verify-echo-response' } };
      const key = keyFor(mount, otp);
      const found = await otps.get(view, key);
      if (!found) throw badRequest('OTP not found');
      otps.delete(view, key);
      return { data: { ip: found.ip, role_name: found.role, username: found.username } };
    },
  },
});

export const lookupPath = definePath('lookup', {
  fields: { ip: field.string('IP address of a host.', { default: '', spelling: 'host' }) },
  help: { synopsis: 'Lists the OTP roles that cover an IP address.' },
  update: {
    summary: 'The roles for an address',
    runs: 'any',
    handler: async (_: Ssh, sent, { view }): Promise<Response> => {
      const ip = addressIn(sent.ip);
      const found = new Set<string>();
      for (const name of await roles.list(view)) if (holds(await roles.get(view, name), ip)) found.add(name);
      for (const name of (await openRoles.get(view))?.roles ?? []) found.add(name);
      return { data: { roles: found.size === 0 ? null : [...found] } };
    },
  },
});
