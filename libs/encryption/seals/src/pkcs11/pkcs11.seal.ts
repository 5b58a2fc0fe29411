import { existsSync } from 'node:fs';
import { parseTruth, systemClock } from '@coffer/kernel';
import type { SealOptions, SealType } from '@coffer/sdk';
import { indirectText, isInTheOpen } from '../indirect-text.ts';
import { OAEP_HASHES, isOaepHash } from './messages.ts';
import type { KeyChoice, Mechanism, TokenAccess } from './messages.ts';

/** By name, without `CKM_`, and by number. */
const MECHANISMS = new Map<string | bigint, Mechanism>([
  ['AES_GCM', 'AES_GCM'],
  [0x1087n, 'AES_GCM'],
  ['RSA_PKCS_OAEP', 'RSA_PKCS_OAEP'],
  [9n, 'RSA_PKCS_OAEP'],
]);

/** A key in a hardware security module, or in anything else that has a PKCS #11 library. */
export const pkcs11: SealType = {
  type: 'pkcs11',
  givesRandom: true,
  read(options) {
    const { access, key, inToken } = readPkcs11Seal(options);
    return async (telemetry) => {
      const [{ TokenKey }, { TokenLine }] = await Promise.all([import('./token-key.ts'), import('./token-line.ts')]);
      return new TokenKey(new TokenLine(access, systemClock, { ...telemetry, retriesPin: true }), key, inToken);
    };
  },
};

/** The settings of a `seal "pkcs11"` stanza. */
export interface Pkcs11Seal {
  readonly access: TokenAccess;
  readonly key: KeyChoice;
  /** Whether the token encrypts with an RSA key, too. */
  readonly inToken: boolean;
}

/** @throws what `options.refuse` makes */
export function readPkcs11Seal(options: SealOptions): Pkcs11Seal {
  const [access, key] = [accessOf(options), keyOf(options)];
  const inToken =
    (truthOf(options, 'disable_software_encryption') ?? false) || truthOf(options, 'rsa_encrypt_local') === false;
  if (truthOf(options, 'generate_key'))
    options.caution("generate_key has no effect: create the key with the HSM's tools before the first start");
  if (setting(options, 'hmac_key_label') !== undefined)
    options.caution('hmac_key_label has no effect: AES-GCM and RSA-OAEP need no second key');
  return { access, key, inToken };
}

/** Vault and OpenBao have a variable for each option. */
const variablesOf = (name: string): readonly string[] =>
  ['VAULT', 'BAO'].map((program) => `${program}_HSM_${name.toUpperCase()}`);

const setting = (options: SealOptions, name: string): string | undefined =>
  options.overridable(name, ...variablesOf(name));

function truthOf(options: SealOptions, name: string): boolean | undefined {
  const text = setting(options, name);
  const truth = text === undefined ? undefined : parseTruth(text);
  if (text !== undefined && truth === undefined) throw options.refuse(name, `${name}: expected true or false`);
  return truth;
}

/** A `CK_ULONG`, in decimal or as `0x…`. */
export const numberIn = (text: string): bigint | undefined =>
  /^(\d+|0x[\da-f]+)$/i.test(text) && BigInt(text) < 2n ** 64n ? BigInt(text) : undefined;

/** A `CKA_ID` in hex, with or without `0x`. */
export const hexIn = (text: string): string | undefined => /^(?:0x)?((?:[\da-f]{2})+)$/i.exec(text)?.[1]?.toLowerCase();

function accessOf(options: SealOptions): TokenAccess {
  const library = setting(options, 'lib');
  if (library === undefined)
    throw options.refuse('lib', "lib: expected the path of the HSM's PKCS#11 library, or VAULT_HSM_LIB");
  // The system looks for a bare name in its own folders.
  if (library.includes('/') && !existsSync(library))
    throw options.refuse('lib', `lib: the file ${library} does not exist`);
  const [slotText, tokenLabel] = [setting(options, 'slot'), setting(options, 'token_label')];
  const slot = slotText === undefined ? undefined : numberIn(slotText);
  if (slotText !== undefined && slot === undefined)
    throw options.refuse('slot', 'slot: expected a number, such as "1" or "0x2000000000000001"');
  if (slot === undefined && tokenLabel === undefined)
    throw options.refuse('token_label', 'token_label: expected the label of the token, or slot');
  const isReadWrite = truthOf(options, 'force_rw_session') ?? false;
  const allowsFinalTry = truthOf(options, 'allow_final_pin_attempt') ?? false;
  const hidesNodeSymbols = truthOf(options, 'hide_node_symbols');
  return { library, slot, tokenLabel, pin: pinOf(options), isReadWrite, allowsFinalTry, hidesNodeSymbols };
}

function pinOf(options: SealOptions): string {
  if (isInTheOpen(options, 'pin'))
    options.caution('pin is in the configuration file: prefer an environment variable or a separate file');
  const pin = options.environment(...variablesOf('pin')) ?? indirectText(options, 'pin');
  if (pin === undefined) throw options.refuse('pin', "pin: expected the PIN of the token's user, or VAULT_HSM_PIN");
  return pin;
}

function keyOf(options: SealOptions): KeyChoice {
  const [label = '', idText] = [setting(options, 'key_label'), setting(options, 'key_id')];
  const id = idText === undefined ? '' : hexIn(idText);
  if (id === undefined) throw options.refuse('key_id', 'key_id: expected bytes in hex, such as "0x01a2"');
  if (id + label === '' || label.includes('\0'))
    throw options.refuse('key_label', 'key_label: expected the label of an AES or RSA key, or key_id');
  const named = setting(options, 'mechanism');
  const mechanism = named && MECHANISMS.get(numberIn(named) ?? named.toUpperCase().replace(/^CKM_/, ''));
  if (named && !mechanism)
    throw options.refuse('mechanism', 'mechanism: expected "CKM_AES_GCM" (0x1087) or "CKM_RSA_PKCS_OAEP" (0x0009)');
  const hash = setting(options, 'rsa_oaep_hash')?.toLowerCase() ?? 'sha256';
  if (!isOaepHash(hash))
    throw options.refuse('rsa_oaep_hash', `rsa_oaep_hash: expected one of ${Object.keys(OAEP_HASHES).join(', ')}`);
  return { label, id, mechanism: mechanism || undefined, hash };
}
