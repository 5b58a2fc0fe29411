import { numberOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import type { Found, Step } from './found.ts';

type Data = Readonly<Record<string, unknown>>;

interface StoredIssuer {
  readonly id: string;
  readonly name: string;
  readonly key_id: string;
  readonly certificate: string;
  readonly manual_chain?: readonly string[] | null;
  readonly not_after_behavior: unknown;
  readonly usage: unknown;
  readonly revocation_signature_algorithm?: unknown;
  readonly revoked?: boolean;
  readonly revocation_time?: unknown;
  readonly aia_uris?: Data | null;
}

export interface OldIssuer extends StoredIssuer {
  /** The certificate, as base64-encoded DER. */
  readonly der: string;
}

interface OldKey {
  readonly id: string;
  readonly name: string;
  readonly private_key: string;
}

interface OldCrlState {
  readonly issuer_id_crl_map?: Readonly<Record<string, string>>;
  /** The next number of each CRL. */
  readonly crl_number_map?: Data;
}

/** By the numbers that are stored. */
const BEHAVIORS = ['err', 'truncate', 'permit', 'always_enforce_err'];
/** By their bits: 2, 4 and 8. */
const USAGES = ['issuing-certificates', 'crl-signing', 'ocsp-signing'];
/** By their numbers in Go's crypto/x509. */
const ALGORITHMS: Readonly<Record<number, string>> = {
  ...{ 4: 'SHA256WithRSA', 5: 'SHA384WithRSA', 6: 'SHA512WithRSA' },
  ...{ 10: 'ECDSAWithSHA256', 11: 'ECDSAWithSHA384', 12: 'ECDSAWithSHA512' },
  ...{ 13: 'SHA256WithRSAPSS', 14: 'SHA384WithRSAPSS', 15: 'SHA512WithRSAPSS', 16: 'Ed25519' },
};

/** Each can be repeated, and builds on those before it. */
const REPEATABLE = { inTurn: true, seen: 'twice', replace: 'overwrite' } as const;

/** Keys and issuers under their IDs, which the CRL and issuer URLs in issued certificates contain. */
export async function* issuersOf(entries: Entries, base: string): AsyncGenerator<Found, readonly OldIssuer[]> {
  const keys: OldKey[] = [];
  for await (const [, key] of entries.each<OldKey>('config/key/')) keys.push(key);
  const issuers: OldIssuer[] = [];
  for await (const [, issuer] of entries.each<StoredIssuer>('config/issuer/'))
    issuers.push({ ...issuer, der: issuer.certificate.replace(/-----[^-]+-----|\s/g, '') });
  const states = [
    await entries.json<OldCrlState>('crls/config'),
    await entries.json<OldCrlState>('unified-crls/config'),
  ];

  for (const key of keys) yield keyStep(base, key);
  for (const issuer of issuers) yield issuerStep(base, issuer, crlNumberOf(issuer, states));
  for (const key of keys) if (key.name) yield keyNameStep(base, key);
  for (const issuer of issuers) yield settingsStep(base, issuer, issuers);

  const config = await entries.json<Data>('config/issuers');
  const seen = { isThere: (data: Data): boolean => data.default !== '' };
  if (config?.default) yield { what: 'settings', path: `${base}config/issuers`, body: config, seen, remove: [] };
  const keyConfig = await entries.json<Data>('config/keys');
  if (keyConfig?.default)
    yield { what: 'settings', path: `${base}config/keys`, body: keyConfig, ...REPEATABLE, remove: [] };
  return issuers;
}

const crlNumberOf = ({ id }: OldIssuer, states: readonly (OldCrlState | undefined)[]): number =>
  Math.max(...states.map((state) => numberOf(state?.crl_number_map?.[state.issuer_id_crl_map?.[id] ?? ''])));

const keyStep = (base: string, { id, private_key }: OldKey): Step => ({
  what: 'keys',
  id: `${base}key/${id}`,
  path: `${base}import/key`,
  body: { key_id: id, private_key },
  ...REPEATABLE,
  remove: [{ method: 'DELETE', path: `${base}key/${id}` }],
});

const issuerStep = (base: string, issuer: OldIssuer, crlNumber: number): Step => ({
  what: 'issuers',
  id: `${base}issuer/${issuer.id}`,
  path: `${base}import/issuer`,
  body: {
    issuer_id: issuer.id,
    certificate: issuer.der,
    crl_number: crlNumber,
    revocation_time: issuer.revoked ? numberOf(issuer.revocation_time) : 0,
  },
  ...REPEATABLE,
  remove: [{ method: 'DELETE', path: `${base}issuer/${issuer.id}` }],
});

// The name is part of these steps' IDs. A catch-up removes before it writes, so it frees a name that has passed to
// another key or issuer, as in a CA rotation.

function keyNameStep(base: string, { id, name }: OldKey): Step {
  const path = `${base}key/${id}`;
  const remove = [{ path, body: { key_name: '' } }];
  return { what: 'key names', id: `${path} (${name})`, path, body: { key_name: name }, ...REPEATABLE, remove };
}

function settingsStep(base: string, issuer: OldIssuer, all: readonly OldIssuer[]): Step {
  const path = `${base}issuer/${issuer.id}`;
  const usage = numberOf(issuer.usage);
  const { enable_templating: isTemplated, ...urls } = issuer.aia_uris ?? {};
  return {
    what: 'issuer settings',
    id: `${path} (${issuer.name || 'no name'})`,
    path,
    body: {
      issuer_name: issuer.name,
      leaf_not_after_behavior: BEHAVIORS[numberOf(issuer.not_after_behavior)],
      usage: ['read-only', ...USAGES.filter((_, bit) => (usage & (2 << bit)) !== 0)],
      // It may still name an issuer that was deleted.
      manual_chain: (issuer.manual_chain ?? []).filter((id) => all.some((other) => other.id === id)),
      revocation_signature_algorithm: ALGORITHMS[numberOf(issuer.revocation_signature_algorithm)] ?? '',
      ...Object.fromEntries(Object.entries(urls).filter(([, list]) => list !== null)),
      enable_aia_url_templating: isTemplated,
    },
    ...REPEATABLE,
    remove: [{ path, body: { usage: ['read-only'] } }],
  };
}
