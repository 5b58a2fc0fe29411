import { createHash } from 'node:crypto';
import { numberOf, secondsOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import { omitting, unlessSet } from './found.ts';
import type { Found } from './found.ts';
import { leasesOf, oldLeases } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator, OldMount } from './mount.ts';

interface OldIssuer {
  readonly id: string;
  readonly name: string;
  readonly public_key: string;
  readonly private_key: string;
}

interface OldOtp {
  readonly username: string;
  readonly ip: string;
  readonly role_name: string;
}

type OldRole = Readonly<Record<string, unknown>>;

export const ssh: MountTranslator = {
  table: 'mounts',
  types: ['ssh'],
  async *translate(entries, mount, _, server) {
    const base = apiPath(mount);
    yield* issuersOf(entries, base);
    for await (const [name, role] of entries.each<OldRole>('roles/'))
      // A write replaces the whole role. Deleting it would also remove it from config/zeroaddress.
      yield {
        what: 'roles',
        path: `${base}roles/${name}`,
        body: roleFields(role),
        ...omitting('role_version'),
        replace: 'overwrite',
      };
    const open = await entries.json<{ readonly roles: readonly string[] | null }>('config/zeroaddress');
    if (open?.roles?.length) yield { what: 'settings', path: `${base}config/zeroaddress`, body: open, seen: unlessSet };
    yield* otpsOf(entries, mount, server);
  },
  unneeded: () => ({ 'config/migrationLog': 'internal state of the source' }),
};

function roleFields(role: OldRole): OldRole {
  const { not_before_duration: notBefore, port, allowed_user_key_types_lengths: keyLengths, ...rest } = role;
  return {
    ...rest,
    ...(keyLengths ? { allowed_user_key_lengths: keyLengths } : {}),
    ...(numberOf(port) > 0 ? { port: numberOf(port) } : {}),
    not_before_duration: secondsOf(notBefore),
    issuer_ref: role.issuer_ref || 'default',
  };
}

/** Vault has one CA per mount, and OpenBao several issuers. */
async function* issuersOf(entries: Entries, base: string): AsyncGenerator<Found> {
  const config = await entries.json<{ readonly default: string }>('config/issuers');
  const ids: string[] = [];
  for await (const [, { id, name, ...keys }] of entries.each<OldIssuer>('config/issuer/')) {
    ids.push(`${base}issuer/${id}`);
    yield {
      what: 'CA keys',
      path: `${base}import/issuer/${id}`,
      inTurn: true,
      seen: { path: `${base}issuer/${id}` },
      body: { issuer_name: name, public_key: keys.public_key, private_key: keys.private_key },
    };
  }
  if (config?.default) {
    const body = { default: config.default };
    yield { what: 'settings', path: `${base}config/issuers`, body, seen: 'twice', remove: [], dependsOn: ids };
  }
  const keyAt = async (key: string): Promise<string | undefined> => (await entries.json<{ key: string }>(key))?.key;
  const [publicKey, privateKey] = [await keyAt('config/ca_public_key'), await keyAt('config/ca_private_key')];
  if (publicKey && privateKey && !config)
    yield { what: 'CA keys', path: `${base}config/ca`, body: { public_key: publicKey, private_key: privateKey } };
}

/** An unused OTP is stored under its salted hash. Only its lease has the OTP itself. */
async function* otpsOf(entries: Entries, mount: OldMount, server: Entries | undefined): AsyncGenerator<Found> {
  const salt = (await entries.bytes('salt')) ?? '';
  const idOf = (otp: unknown): string => createHash('sha256').update(salt).update(String(otp)).digest('hex');
  for await (const lease of oldLeases(mount, server)) {
    const otp = lease.secret?.internal_data?.otp;
    const unused = await entries.json<OldOtp>(`otp/${idOf(otp)}`);
    if (unused)
      yield {
        what: 'one-time passwords',
        path: `${apiPath(mount)}import/otp/${idOf(otp)}`,
        body: { otp, username: unused.username, ip: unused.ip, role: unused.role_name },
        seen: 'twice',
      };
  }
  yield* leasesOf(mount, server, ({ secret_type: type, otp }) =>
    type === 'secret_otp_type' ? { type: 'imported-otp', internal: { id: idOf(otp) } } : undefined,
  );
}
