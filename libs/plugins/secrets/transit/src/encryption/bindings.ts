import { field, badRequest } from '@coffer/sdk';
import { decodeBase64 } from '@coffer/byte-tools';
import type { Binding } from './aead.ts';
import { BATCH_OPTIONS, textOf } from '../batch.ts';
import type { BatchItem } from '../batch.ts';
import { typeOf } from '../keys/key.ts';
import type { Key } from '../keys/key.ts';
import { BASE64 } from '../decode-input.ts';

/** Fields that both encryption and decryption know. */
export const bindingFields = {
  context: field.string('Base64-encoded context for key derivation.', BASE64),
  associated_data: field.string(
    'Base64-encoded associated data (AAD), which is authenticated but not encrypted.',
    BASE64,
  ),
  nonce: field.string(
    'Must be empty for encryption: the server generates the nonce and includes it in the ciphertext.',
  ),
  partial_failure_response_code: field.int('HTTP status to return if only some batch items fail. Default: 400.'),
  batch_input: field.any(
    'Batch of items, each with the fields of a single request and an optional `reference` that is echoed.',
    BATCH_OPTIONS,
  ),
};

/** The server generates the nonce for every type of key. @throws RequestError */
export function rejectNonce(item: BatchItem): void {
  if (item.nonce) throw badRequest('provided nonce not allowed for this key');
}

/** @param index of the item in its batch, for errors. @throws RequestError */
export function bindingOf(key: Key, item: BatchItem, index = 0): Binding {
  const associated = textOf(item, 'associated_data') ?? '';
  const { aead, kem } = typeOf(key);
  if (associated !== '' && !aead && !kem)
    throw badRequest(`'[${String(index)}].associated_data' provided for non-AEAD cipher suite ${key.type}`);
  return {
    context: decodeBase64(textOf(item, 'context') ?? ''),
    associatedData: decodeBase64(associated, 'unable to get associated_data/additional_data from factory[0]: '),
  };
}
