import { badRequest, definePath, field } from '@coffer/sdk';
import { bindingFields, bindingOf, rejectNonce } from './bindings.ts';
import { encrypt } from './cipher.ts';
import { usableKey } from '../keys/key.ts';
import { paddingField, encryptionPadding } from './padding-scheme.ts';
import type { Transit } from '../transit.ts';
import { dataKeyResponse } from '../responses.ts';

const BITS: readonly number[] = [128, 256, 512];
const { context, associated_data, nonce } = bindingFields;

export const dataKeyPath = definePath('datakey/:plaintext/:name', {
  fields: {
    name: field.name('Name of the key that encrypts the data key.', { word: true }),
    plaintext: field.name(
      '"plaintext" returns the data key and its ciphertext; "wrapped" returns only the ciphertext.',
    ),
    bits: field.int('Size of the data key in bits: 128, 256 or 512.', { default: 256 }),
    key_version: field.int('Version of the key. Default: the latest.', { default: 0 }),
    context,
    associated_data,
    nonce,
    padding_scheme: paddingField,
  },
  help: { synopsis: 'Generates a data key for envelope encryption, encrypted with the named key.' },
  secretAnswer: true,
  update: {
    summary: 'A new data key',
    runs: 'any',
    response: dataKeyResponse,
    handler: async ({ mount, encryptions }: Transit, sent, { view, offLoop }) => {
      if (sent.plaintext !== 'plaintext' && sent.plaintext !== 'wrapped')
        throw badRequest("Invalid path, must be 'plaintext' or 'wrapped'");
      const key = await usableKey(view, sent.name, 'encryption key not found');
      if (!BITS.includes(sent.bits)) throw badRequest('invalid bit length');
      rejectNonce(sent);
      const padding = encryptionPadding(key, sent);
      const plaintext = Buffer.from(mount.random.bytes(sent.bits / 8)).toString('base64');
      const { ciphertext, keyVersion } = await encrypt(
        key,
        plaintext,
        sent.key_version,
        bindingOf(key, sent),
        mount.random,
        offLoop,
        padding,
      );
      encryptions.add(sent.name, key, keyVersion);
      const data = { ciphertext, key_version: keyVersion };
      return { data: sent.plaintext === 'plaintext' ? { ...data, plaintext } : data };
    },
  },
});
