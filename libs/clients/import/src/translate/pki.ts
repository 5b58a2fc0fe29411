import { numberOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import { unlessSet } from './found.ts';
import type { Found, Sight } from './found.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { Moved } from './moved.ts';
import { pkiRole } from './pki-role.ts';

interface OldIssuer {
  readonly id: string;
  readonly name: string;
  readonly key_id: string;
  readonly certificate: string;
  readonly not_after_behavior: unknown;
  readonly usage: unknown;
  readonly revoked?: boolean;
}

interface OldKey {
  readonly id: string;
  readonly name: string;
  readonly private_key: string;
}

interface OldRevocation {
  readonly revocation_time: unknown;
  readonly issuer_id: string;
}

/** By the numbers that are stored. */
const BEHAVIORS = ['err', 'truncate', 'permit', 'always_enforce_err'];
/** By their bits: 2, 4 and 8. */
const USAGES = ['issuing-certificates', 'crl-signing', 'ocsp-signing'];

/** Settings by their keys, with the path that takes them. */
const SETTINGS: readonly (readonly [key: string, path: string, seen: Sight])[] = [
  ['urls', 'config/urls', unlessSet],
  ['config/cluster', 'config/cluster', unlessSet],
  // Those that there are at first are not empty.
  ['config/crl', 'config/crl', { isThere: ({ expiry, auto_rebuild: auto }) => expiry !== '72h' || auto !== false }],
];

export const pki: MountTranslator = {
  table: 'mounts',
  types: ['pki'],
  async *translate(entries, mount) {
    const base = apiPath(mount);
    const moved = new Moved();
    const issuers = yield* issuersOf(entries, base, moved);
    for (const [key, path, seen] of SETTINGS) {
      const settings = await entries.json<Readonly<Record<string, unknown>>>(key);
      if (settings) yield { what: 'settings', path: base + path, body: settings, seen };
    }
    for await (const [name, role] of entries.each<Readonly<Record<string, unknown>>>('role/')) {
      const body = pkiRole(role);
      yield {
        what: 'roles',
        path: `${base}roles/${name}`,
        body: () => ({ ...body, issuer_ref: moved.idOf(String(body.issuer_ref ?? '')) || 'default' }),
      };
    }
    yield* certificatesOf(entries, base, issuers, moved);
  },
  unneeded: () => ({
    'crls/': 'lists of revoked certificates are made anew',
    crl: 'lists of revoked certificates are made anew',
    'delta-crl': 'lists of revoked certificates are made anew',
    'delta-wal/': 'lists of revoked certificates are made anew',
    'local/': 'lists of revoked certificates are made anew',
    'config/legacyMigrationBundleLog': 'a note of the other program',
    'config/keys': 'the default is that of the default issuer',
    'acme/nonces': 'they are good for minutes',
  }),
};

/** An authority comes with its key. The default one comes first: it is the default here then. @returns all of them */
async function* issuersOf(entries: Entries, base: string, moved: Moved): AsyncGenerator<Found, readonly OldIssuer[]> {
  const chosen = (await entries.json<{ readonly default: string }>('config/issuers'))?.default;
  const keys = new Map<string, OldKey>();
  for await (const [, key] of entries.each<OldKey>('config/key/')) keys.set(key.id, key);
  const issuers: OldIssuer[] = [];
  for await (const [, issuer] of entries.each<OldIssuer>('config/issuer/')) issuers.push(issuer);
  issuers.sort((a, b) => Number(b.id === chosen) - Number(a.id === chosen));
  for (const issuer of issuers)
    yield bundle(base, [issuer.certificate, keys.get(issuer.key_id)?.private_key], (data) =>
      moved.note(issuer.id, firstId(data, 'issuers')),
    );
  const used = new Set(issuers.map(({ key_id: id }) => id));
  for (const key of keys.values()) if (!used.has(key.id)) yield bundle(base, [key.private_key]);
  for (const issuer of issuers) yield settingsOf(issuer, base, moved);
  for (const { id } of issuers.filter(({ revoked }) => revoked))
    yield {
      what: 'revoked authorities',
      path: () => `${base}issuer/${moved.idOf(id)}/revoke`,
      body: {},
      inTurn: true,
      seen: 'twice',
    };
  return issuers;
}

const firstId = (data: Readonly<Record<string, unknown>>, what: string): unknown =>
  [data[`imported_${what}`], data[`existing_${what}`]].flat().find((id) => typeof id === 'string');

const bundle = (
  base: string,
  parts: readonly (string | undefined)[],
  ifMade?: (data: Readonly<Record<string, unknown>>) => void,
): Found => ({
  what: 'authorities and keys',
  path: `${base}issuers/import/bundle`,
  inTurn: true,
  seen: 'twice',
  body: { pem_bundle: parts.filter(Boolean).join('\n') },
  ...(ifMade ? { ifMade } : {}),
});

function settingsOf(issuer: OldIssuer, base: string, moved: Moved): Found {
  const usage = numberOf(issuer.usage);
  const path = (): string => `${base}issuer/${moved.idOf(issuer.id)}`;
  return {
    what: 'settings of authorities',
    path,
    seen: { path, isThere: (data) => data.issuer_name !== '' },
    body: {
      issuer_name: issuer.name,
      leaf_not_after_behavior: BEHAVIORS[numberOf(issuer.not_after_behavior)],
      usage: ['read-only', ...USAGES.filter((_, bit) => (usage & (2 << bit)) !== 0)],
    },
  };
}

/** Those that were given out, with the time at which some were revoked. */
async function* certificatesOf(
  entries: Entries,
  base: string,
  issuers: readonly OldIssuer[],
  moved: Moved,
): AsyncGenerator<Found> {
  let hasRevoked = false;
  const own = new Set(issuers.map(({ certificate }) => certificate.replace(/-----[^-]+-----|\s/g, '')));
  for (const key of entries.keys('certs/')) {
    const stored = await entries.bytes(key);
    if (!stored) continue;
    const certificate = Buffer.from(stored).toString('base64');
    const serial = key.slice('certs/'.length);
    const revoked = await entries.json<OldRevocation>(`revoked/${serial}`);
    if (own.has(certificate)) continue;
    hasRevoked ||= revoked !== undefined;
    yield {
      what: 'certificates that were given out',
      path: `${base}certs/import`,
      seen: { path: `${base}cert/${serial}` },
      body: () => ({
        certificate,
        ...(revoked
          ? {
              revocation_time: numberOf(revoked.revocation_time),
              ...(revoked.issuer_id ? { issuer_ref: moved.idOf(revoked.issuer_id) } : {}),
            }
          : {}),
      }),
    };
  }
  if (hasRevoked)
    yield { what: 'new lists of revoked ones', path: `${base}crl/rotate`, body: {}, byReading: true, seen: 'twice' };
}
