import { ecdsaToDer } from '@coffer/kernel';
import { badRequest, invalidField } from '@coffer/sdk';
import type { ConfiguredKey, ManagedKeySettings, SigningService } from '@coffer/sdk';
import { algorithmOf, required } from '../signing-settings.ts';
import type { KmsLibraries, SigningKeyChoice, TokenAccess } from './messages.ts';
import { hexIn, numberIn } from './pkcs11.seal.ts';
import { TokenLine } from './token-line.ts';
import { sharedToken } from './token-pool.ts';
import type { TokenHandle } from './token-pool.ts';

const [CKM_RSA_PKCS, CKM_RSA_PKCS_PSS, CKM_ECDSA] = [1n, 0xdn, 0x1041n];

/** A signing key in a PKCS#11 token. @throws RequestError */
export function pkcs11Signer(settings: ManagedKeySettings, libraries: KmsLibraries): ConfiguredKey {
  const { access, key, algorithm, scheme, parallel } = readSigningKey(settings, libraries);
  return {
    algorithm,
    scheme,
    open(host, retriesPin) {
      const token = retriesPin
        ? new TokenLine(access, host.clock, { ...host, retriesPin })
        : sharedToken(host, access, parallel);
      return serviceOf(token, key);
    },
  };
}

interface SigningKey extends Omit<ConfiguredKey, 'open'> {
  readonly access: TokenAccess;
  readonly key: SigningKeyChoice;
  readonly parallel: number;
}

/** Validates the fields of a managed key. @throws RequestError */
export function readSigningKey(settings: ManagedKeySettings, libraries: KmsLibraries): SigningKey {
  const access = accessOf(settings, libraries);
  const mechanism = numberIn(settings.mechanism ?? '');
  if (mechanism !== CKM_RSA_PKCS && mechanism !== CKM_RSA_PKCS_PSS && mechanism !== CKM_ECDSA)
    throw invalidField('mechanism', 'expected 0x0001 (CKM_RSA_PKCS), 0x000D (CKM_RSA_PKCS_PSS) or 0x1041 (CKM_ECDSA)');
  const algorithm = algorithmOf(mechanism === CKM_ECDSA ? 'ec' : 'rsa', settings);
  const { key_label: label = '', key_id: idText, max_parallel: parallel = '1' } = settings;
  const id = idText === undefined ? '' : hexIn(idText);
  if (id === undefined) throw invalidField('key_id', 'expected bytes in hex, such as "0x01a2"');
  if (id + label === '') throw badRequest('key_label or key_id is required');
  if (!(Number(parallel) >= 1)) throw invalidField('max_parallel', 'expected a positive number');
  const scheme = mechanism === CKM_RSA_PKCS_PSS ? { padding: 'pss' as const } : {};
  return { access, key: { label, id, type: algorithm.type }, algorithm, scheme, parallel: Number(parallel) };
}

function accessOf(settings: ManagedKeySettings, libraries: KmsLibraries): TokenAccess {
  const name = required(settings, 'library').toLowerCase();
  const block = Object.hasOwn(libraries, name) ? libraries[name] : undefined;
  if (block === undefined)
    throw invalidField('library', `the configuration of this node has no kms_library "pkcs11" block named "${name}"`);
  const { slot: slotText, token_label: tokenLabel } = settings;
  const slot = slotText === undefined ? undefined : numberIn(slotText);
  if (slotText !== undefined && slot === undefined) throw invalidField('slot', 'expected an unsigned 64-bit number');
  if (slot === undefined && tokenLabel === undefined) throw badRequest('slot or token_label is required');
  const isReadWrite = settings.force_rw_session === 'true';
  const allowsFinalTry = settings.allow_final_pin_attempt === 'true';
  return { ...block, slot, tokenLabel, pin: required(settings, 'pin'), isReadWrite, allowsFinalTry };
}

const serviceOf = (token: TokenHandle, key: SigningKeyChoice): SigningService => ({
  async find(_version, signal) {
    const { bytes } = await token.ask({ kind: 'public-key', key }, signal);
    return bytes.length === 0 ? undefined : { publicKey: Buffer.from(bytes).toString('base64') };
  },
  async generate(bits, signal) {
    const { bytes } = await token.ask({ kind: 'generate', key, bits }, signal);
    return { publicKey: Buffer.from(bytes).toString('base64') };
  },
  async sign(digest, scheme, _pinned, signal) {
    const { bytes } = await token.ask({ kind: 'sign', key, digest, scheme }, signal);
    return key.type === 'ec' ? ecdsaToDer(bytes) : bytes;
  },
  close: () => token.close(),
});
