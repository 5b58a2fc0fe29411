import { badRequest, definePath, failedWith, field } from '@coffer/sdk';
import type { FieldValues, RequestContext, ResponseWith } from '@coffer/sdk';
import { batchOf, checkContexts, eachOf, keyVersionOf, textOf, warnOfFieldsBesideBatch } from '../batch.ts';
import type { BatchItem, BatchResult } from '../batch.ts';
import { bindingFields, bindingOf, rejectNonce } from './bindings.ts';
import { RsaDecryptionError, decrypt, encrypt } from './cipher.ts';
import { keys, usableKey } from '../keys/key.ts';
import type { Key } from '../keys/key.ts';
import { keysConfig } from '../keys/keys-config.path.ts';
import { keyTypeNamed } from '../keys/key-types.ts';
import { newKey } from '../keys/new-key.ts';
import { nonceSource } from './nonce-source.ts';
import { encryptionPadding, paddingField, paddingOf } from './padding-scheme.ts';
import type { Transit } from '../transit.ts';
import { decryptResponse, encryptResponse } from '../responses.ts';

const MISSING = 'encryption key not found';

const encryptFields = {
  name: field.name('Name of the key.', { word: true }),
  plaintext: field.string('Base64-encoded plaintext to encrypt.', { secret: true }),
  key_version: field.int('Version of the key. Default: the latest.', { default: 0 }),
  type: field.string('Key type, if this request creates the key.', { default: 'aes256-gcm96' }),
  convergent_encryption: field.bool('Enable convergent encryption, if this request creates the key.', {
    default: false,
  }),
  padding_scheme: paddingField,
  iv: field.string('Initialization vector of an AES-CBC key.', { noEffect: 'AES-CBC keys are not supported' }),
  ...bindingFields,
};

/** The statuses that `partial_failure_response_code` may name. */
const STATUS = { least: 200, most: 599 };

/** A batch with refused items is a 400. Where others of it succeeded, the request may name another status. */
function batchAnswer(
  { results, failed }: { readonly results: readonly BatchResult[]; readonly failed: number },
  partialStatus: number | undefined,
  { warn }: RequestContext,
): ResponseWith<{ readonly batch_results: readonly BatchResult[] }> {
  const data = { batch_results: results };
  if (failed === 0) return { data };
  if (partialStatus === undefined || failed === results.length) return { status: 400, data };
  if (partialStatus >= STATUS.least && partialStatus <= STATUS.most)
    return { status: partialStatus, data, mountType: '' };
  warn(`partial_failure_response_code: expected ${String(STATUS.least)} to ${String(STATUS.most)}; the status is 400`);
  return { status: 400, data };
}

export const encryptPath = definePath('encrypt/:name', {
  fields: encryptFields,
  help: {
    synopsis: 'Encrypts plaintext. Creates the key if it does not exist and the token has the create capability.',
  },
  exists: (_: Transit, { name }, { view }) => keys.has(view, name),
  target: false,
  update: {
    summary: 'Encrypt',
    runs: 'any',
    response: encryptResponse,
    handler: async ({ mount, encryptions }: Transit, sent, context) => {
      const batch = batchOf(sent.batch_input, context.warn, 'plaintext');
      if (!batch && sent.plaintext === undefined) throw badRequest('missing plaintext to encrypt');
      checkContexts(batch ?? []);
      const key = await keyFor({ mount }, sent, batch?.[0] ?? sent, context);
      if (batch) warnOfFieldsBesideBatch(sent, context.warn);
      const nonces = nonceSource(mount.random, batch?.length ?? 1);
      const one = async (item: BatchItem, wanted: number, index = 0): Promise<BatchResult> => {
        rejectNonce(item);
        const plain = textOf(item, 'plaintext') ?? '';
        const binding = bindingOf(key, item, index);
        const { ciphertext, keyVersion } = await encrypt(
          key,
          plain,
          wanted,
          binding,
          nonces,
          context.offLoop,
          encryptionPadding(key, item),
        );
        encryptions.add(sent.name, key, keyVersion);
        return { ciphertext, key_version: keyVersion };
      };
      if (!batch) return { data: await one(sent, sent.key_version) };
      return batchAnswer(
        await eachOf(batch, (item, index) => one(item, keyVersionOf(item, sent.key_version), index)),
        sent.partial_failure_response_code,
        context,
      );
    },
  },
});

/** The key, or a new one where the mount has new ones made by encrypting. */
async function keyFor(
  transit: Pick<Transit, 'mount'>,
  { name, type, convergent_encryption: isConvergent }: FieldValues<typeof encryptFields>,
  first: BatchItem,
  { view, offLoop }: RequestContext,
): Promise<Key> {
  if (await keys.has(view, name)) return usableKey(view, name, MISSING);
  if ((await keysConfig.get(view))?.disablesUpsert) throw badRequest(MISSING);
  const { aead, rsaBits, curve } = keyTypeNamed(type) ?? {};
  if (curve) throw badRequest(`key type ${type} not supported for this operation`);
  if (!aead && !rsaBits) throw badRequest(`unknown key type ${type}`);
  const isDerived = Boolean(textOf(first, 'context'));
  if (isConvergent && !isDerived)
    throw badRequest('convergent encryption requires derivation to be enabled, so context is required');
  const key = await newKey(transit.mount, offLoop, { type, isDerived, isConvergent });
  keys.put(view, name, key);
  return key;
}

/** @throws RequestError */
function ciphertextOf(item: BatchItem): string {
  const ciphertext = textOf(item, 'ciphertext');
  if (ciphertext) return ciphertext;
  throw badRequest('missing ciphertext to decrypt');
}

/** Outside a batch, Vault responds with 500 to a ciphertext that RSA cannot decrypt. */
function asVaultFails(error: unknown): never {
  throw error instanceof RsaDecryptionError ? failedWith(error.message) : error;
}

export const decryptPath = definePath('decrypt/:name', {
  fields: {
    name: field.name('Name of the key.', { word: true }),
    ciphertext: field.string('Ciphertext to decrypt, as returned by encrypt.'),
    padding_scheme: paddingField,
    ...bindingFields,
  },
  help: { synopsis: 'Decrypts ciphertext.' },
  secretAnswer: true,
  update: {
    summary: 'Decrypt',
    runs: 'any',
    response: decryptResponse,
    handler: async (_: Transit, sent, context) => {
      const batch = batchOf(sent.batch_input, context.warn);
      if (!batch && !sent.ciphertext) throw badRequest('missing ciphertext to decrypt');
      checkContexts(batch ?? []);
      const key = await usableKey(context.view, sent.name, MISSING);
      const one = async (item: BatchItem, index = 0): Promise<BatchResult> => ({
        plaintext: await decrypt(
          key,
          ciphertextOf(item),
          bindingOf(key, item, index),
          context.offLoop,
          paddingOf(key, item),
        ),
      });
      if (!batch) return { data: await one(sent).catch(asVaultFails) };
      warnOfFieldsBesideBatch(sent, context.warn);
      return batchAnswer(await eachOf(batch, one, { plaintext: '' }), sent.partial_failure_response_code, context);
    },
  },
});

export const rewrapPath = definePath('rewrap/:name', {
  fields: {
    name: field.name('Name of the key.', { word: true }),
    ciphertext: field.string('Ciphertext to rewrap, as returned by encrypt.'),
    key_version: field.int('Version of the key. Default: the latest.', { default: 0 }),
    decrypt_padding_scheme: paddingField,
    encrypt_padding_scheme: paddingField,
    ...bindingFields,
  },
  help: { synopsis: 'Re-encrypts ciphertext with the latest key version, without returning the plaintext.' },
  update: {
    summary: 'Rewrap ciphertext',
    runs: 'any',
    response: encryptResponse,
    handler: async ({ mount, encryptions }: Transit, sent, context) => {
      const { view, offLoop, warn } = context;
      const batch = batchOf(sent.batch_input, warn);
      if (!batch && !sent.ciphertext) throw badRequest('missing ciphertext to decrypt');
      checkContexts(batch ?? []);
      const key = await usableKey(view, sent.name, MISSING);
      const nonces = nonceSource(mount.random, batch?.length ?? 1);
      const one = async (item: BatchItem, wanted: number, index = 0): Promise<BatchResult> => {
        rejectNonce(item);
        const binding = bindingOf(key, item, index);
        const [from, to] = [
          paddingOf(key, item, 'decrypt_padding_scheme'),
          encryptionPadding(key, item, 'encrypt_padding_scheme'),
        ];
        const plain = await decrypt(key, ciphertextOf(item), binding, offLoop, from);
        const { ciphertext, keyVersion } = await encrypt(key, plain, wanted, binding, nonces, offLoop, to);
        encryptions.add(sent.name, key, keyVersion);
        return { ciphertext, key_version: keyVersion };
      };
      if (!batch) return { data: await one(sent, sent.key_version).catch(asVaultFails) };
      warnOfFieldsBesideBatch(sent, warn);
      const { results } = await eachOf(batch, (item, index) => one(item, keyVersionOf(item, sent.key_version), index));
      return { data: { batch_results: results } };
    },
  },
});
