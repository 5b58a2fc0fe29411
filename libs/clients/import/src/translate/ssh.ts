import type { Entries } from './entries.ts';
import { unlessSet } from './found.ts';
import type { Found } from './found.ts';
import { numberOf, secondsOf } from '../go-values.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { Moved } from './moved.ts';

interface OldIssuer {
  readonly id: string;
  readonly name: string;
  readonly public_key: string;
  readonly private_key: string;
}

/** Key types of roles by number are those of the API: `otp`, `ca`. */
type OldRole = Readonly<Record<string, unknown>>;

export const ssh: MountTranslator = {
  table: 'mounts',
  types: ['ssh'],
  async *translate(entries, mount) {
    const base = apiPath(mount);
    const moved = new Moved();
    yield* issuersOf(entries, base, moved);
    for await (const [name, role] of entries.each<OldRole>('roles/')) {
      const { not_before_duration: notBefore, port, allowed_user_key_types_lengths: keyLengths, ...rest } = role;
      yield {
        what: 'roles',
        path: `${base}roles/${name}`,
        body: () => ({
          ...rest,
          ...(keyLengths ? { allowed_user_key_lengths: keyLengths } : {}),
          ...(numberOf(port) > 0 ? { port: numberOf(port) } : {}),
          not_before_duration: secondsOf(notBefore),
          issuer_ref: moved.idOf(String(role.issuer_ref ?? '')) || 'default',
        }),
      };
    }
    const open = await entries.json<{ readonly roles: readonly string[] }>('config/zeroaddress');
    if (open) yield { what: 'settings', path: `${base}config/zeroaddress`, body: open, seen: unlessSet };
  },
  unneeded: () => ({
    'otp/': 'passwords that were given out for one login',
    'config/migrationLog': 'a note of the other program',
  }),
};

/** The server gives each an id of its own, and knows a key that it has. */
async function* issuersOf(entries: Entries, base: string, moved: Moved): AsyncGenerator<Found> {
  const chosen = await entries.json<{ readonly default: string }>('config/issuers');
  for await (const [, issuer] of entries.each<OldIssuer>('config/issuer/')) {
    yield {
      what: 'authorities with their keys',
      path: `${base}issuers/import/${issuer.name}`,
      inTurn: true,
      seen: 'twice',
      body: {
        public_key: issuer.public_key,
        private_key: issuer.private_key,
        set_default: issuer.id === chosen?.default,
      },
      ifMade: (data) => moved.note(issuer.id, data.issuer_id),
    };
  }
  // One authority without a name, as older programs kept it.
  const [publicKey, privateKey] = [
    await entries.json<{ readonly key: string }>('config/ca_public_key'),
    await entries.json<{ readonly key: string }>('config/ca_private_key'),
  ];
  if (publicKey && privateKey && !chosen)
    yield {
      what: 'authorities with their keys',
      path: `${base}config/ca`,
      seen: 'twice',
      body: { public_key: publicKey.key, private_key: privateKey.key },
    };
}
