import type { MaybePromise } from '@coffer/kernel';
import { badRequest, definePath, failedWith, field } from '@coffer/sdk';
import type { FieldValues, RequestContext, ResponseWith } from '@coffer/sdk';
import { batchOf, checkContexts, eachOf, textOf, warnOfFieldsBesideBatch } from '../batch.ts';
import type { BatchItem, BatchOutcome, BatchResult } from '../batch.ts';
import { bindingFields } from './bindings.ts';
import { RsaDecryptionError } from './cipher.ts';
import { decryptItem, encryptItem, rewrapItem } from './items.ts';
import type { EncryptOptions } from './items.ts';
import { keys, usableKey } from '../keys/key.ts';
import type { Key } from '../keys/key.ts';
import { keysConfig } from '../keys/keys-config.path.ts';
import { keyTypeNamed } from '../keys/key-types.ts';
import { newKey } from '../keys/new-key.ts';
import { nonceSource } from './nonce-source.ts';
import { paddingField } from './padding-scheme.ts';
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
  { results, failed }: BatchOutcome,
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

function encryptOptions(
  { mount, encryptions }: Transit,
  key: Key,
  sent: { readonly name: string; readonly key_version: number },
  itemCount: number,
  { offLoop }: RequestContext,
): EncryptOptions {
  return {
    key,
    offLoop,
    keyVersion: sent.key_version,
    nonces: nonceSource(mount.random, itemCount),
    onEncrypted: (version) => encryptions.add(sent.name, key, version),
  };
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
    handler: async (transit: Transit, sent, context) => {
      const batch = batchOf(sent.batch_input, context.warn, 'plaintext');
      if (!batch && sent.plaintext === undefined) throw badRequest('missing plaintext to encrypt');
      checkContexts(batch ?? []);
      const key = await keyFor(transit, sent, batch?.[0] ?? sent, context);
      const options = encryptOptions(transit, key, sent, batch?.length ?? 1, context);
      if (!batch) return { data: await encryptItem(options, sent) };
      warnOfFieldsBesideBatch(sent, context.warn);
      const outcome = await eachOf(batch, (item, index) => encryptItem(options, item, index));
      return batchAnswer(outcome, sent.partial_failure_response_code, context);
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

/** Outside a batch, Vault responds with 500 to a ciphertext that RSA cannot decrypt. */
async function failingAsVault(work: () => MaybePromise<BatchResult>): Promise<BatchResult> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof RsaDecryptionError ? failedWith(error.message) : error;
  }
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
      const options = { key, offLoop: context.offLoop };
      if (!batch) return { data: await failingAsVault(() => decryptItem(options, sent)) };
      warnOfFieldsBesideBatch(sent, context.warn);
      const outcome = await eachOf(batch, (item, index) => decryptItem(options, item, index), { plaintext: '' });
      return batchAnswer(outcome, sent.partial_failure_response_code, context);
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
    handler: async (transit: Transit, sent, context) => {
      const { view, warn } = context;
      const batch = batchOf(sent.batch_input, warn);
      if (!batch && !sent.ciphertext) throw badRequest('missing ciphertext to decrypt');
      checkContexts(batch ?? []);
      const key = await usableKey(view, sent.name, MISSING);
      const options = encryptOptions(transit, key, sent, batch?.length ?? 1, context);
      if (!batch) return { data: await failingAsVault(() => rewrapItem(options, sent)) };
      warnOfFieldsBesideBatch(sent, warn);
      const { results } = await eachOf(batch, (item, index) => rewrapItem(options, item, index));
      return { data: { batch_results: results } };
    },
  },
});
