import { field, badRequest } from '@coffer/sdk';
import { decodeBase64 } from '@coffer/byte-tools';
import type { Binding } from './aead.ts';
import { textOf } from '../batch.ts';
import type { BatchItem } from '../batch.ts';
import { typeOf } from '../keys/key.ts';
import type { Key } from '../keys/key.ts';

/** Fields that both encryption and decryption know. */
export const bindingFields = {
  context: field.string('Context of a derived key, in base64.'),
  associated_data: field.string('Data that the text is bound to, in base64.'),
  nonce: field.string('Must be empty for encryption: the server chooses the nonce, and the ciphertext holds it.'),
  partial_failure_response_code: field.int('Status where some of a batch fail and others do not; 400 if not given.'),
  batch_input: field.any('Several at once: objects with the fields of one, and a `reference` that comes back.'),
};

/** Keys that took a client's nonce (Vault before 0.6.2) do not exist here. @throws RequestError */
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
