import { badRequest, definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { publicText } from './describe-key.ts';
import { checkInUse, keys, typeOf } from './key.ts';
import type { Key, KeyVersion } from './key.ts';
import { privateKeyOf } from './key-material.ts';
import { encrypts, signs } from './key-types.ts';
import type { Transit } from './transit.ts';
import { ed25519Text } from './vault-version.ts';
import { pemOf } from '@coffer/x509';

const KINDS = ['encryption-key', 'signing-key', 'hmac-key', 'public-key', 'certificate-chain'] as const;
type Kind = (typeof KINDS)[number];

/** The private half in the oldest form that its kind has, as Vault answers it; symmetric keys in base64. */
function secretText(key: Key, version: KeyVersion): string {
  const { curve, rsaBits, isEd25519, wholeSigner, kem } = typeOf(key);
  if (isEd25519) return ed25519Text(version);
  if (version.secret === '') return '';
  if (wholeSigner ?? kem) return pemOf('PRIVATE KEY', version.secret);
  if (!curve && !rsaBits) return version.secret;
  const type = curve ? 'sec1' : 'pkcs1';
  const text = privateKeyOf(version).export({ format: 'pem', type } as { format: 'pem'; type: 'pkcs1' });
  return text.toString().trimEnd();
}

/** @throws RequestError for a kind that the key does not have */
function exported(kind: Kind, key: Key, version: KeyVersion): string {
  const type = typeOf(key);
  switch (kind) {
    case 'encryption-key':
      if (!encrypts(type)) throw badRequest('encryption not supported for the key');
      return secretText(key, version);
    case 'signing-key':
      if (!signs(type)) throw badRequest('signing not supported for the key');
      return secretText(key, version);
    case 'hmac-key':
      return version.hmacKey;
    case 'public-key':
      if (version.publicKey === '') throw badRequest(`unknown key type ${key.type}: it has no public key`);
      return publicText(key, version);
    case 'certificate-chain':
      if (!version.certificates) throw badRequest('certificate chain not found for the key');
      return version.certificates.map((der) => pemOf('CERTIFICATE', der)).join('\n');
  }
}

/** @param wanted `latest`, a number, or nothing for all. @throws RequestError */
function versionsOf(key: Key, wanted: string | undefined): readonly (readonly [string, KeyVersion])[] {
  const usable = Object.entries(key.versions).filter(([number]) => Number(number) >= key.minDecryptionVersion);
  if (!wanted) return usable;
  const number = wanted === 'latest' ? String(key.latestVersion) : wanted;
  if (!/^\d+$/.test(number)) throw badRequest('invalid key version');
  const chosen = usable.filter(([each]) => each === number);
  if (chosen.length === 0) throw badRequest('version does not exist or cannot be found');
  return chosen;
}

export const exportPath = definePath('export/:type/:name/:version?', {
  fields: {
    type: field.name(`What to show: ${KINDS.join(', ')}.`),
    name: field.name('Name of the key.', { word: true }),
    version: field.string('A version, or "latest"; all if not given.'),
  },
  help: { synopsis: 'Shows a key, where its configuration allows it.' },
  secretAnswer: true,
  read: {
    summary: 'The key',
    handler: async (_: Transit, { type: wanted, name, version }, { view }): Promise<Response | undefined> => {
      const kind = KINDS.find((each) => each === wanted);
      if (!kind) throw badRequest(`invalid export type: ${wanted}`);
      const key = await keys.get(view, name);
      if (!key) return undefined;
      checkInUse(key);
      const isPublic = kind === 'public-key' || kind === 'certificate-chain';
      if (!key.isExportable && !isPublic) throw badRequest('private key material is not exportable');
      const shown = versionsOf(key, version).map(([number, each]) => [number, exported(kind, key, each)] as const);
      return { data: { name, type: key.type, keys: Object.fromEntries(shown) } };
    },
  },
});
