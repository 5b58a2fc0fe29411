/** The fields that the import reads of the messages in Vault's identity store. */
import { bytes, flag, message, repeated, text, timestampMs } from '@coffer/protobuf';
import type { Received } from '@coffer/protobuf';
import { textMap } from '../source/message.ts';
import { mfaSecretEntry } from './mfa-messages.ts';

const texts = repeated(text);

/** An item of a bucket, or an entry of its map. Both hold a `google.protobuf.Any`. */
const bucketItem = message({ envelope: [2, message({ value: [2, bytes] })] });
export const bucketMessage = message({ items: [2, repeated(bucketItem)], itemsById: [3, repeated(bucketItem)] });

const aliasMessage = message({
  id: [1, text],
  canonicalId: [2, text],
  mountAccessor: [4, text],
  metadata: [6, textMap],
  name: [7, text],
  createdMs: [8, timestampMs],
  updatedMs: [9, timestampMs],
  mergedFromIds: [10, texts],
  customMetadata: [12, textMap],
});
export type SourceAlias = Received<typeof aliasMessage>;

export const localAliasesMessage = message({ aliases: [1, repeated(aliasMessage)] });

export const entityMessage = message({
  aliases: [1, repeated(aliasMessage)],
  id: [2, text],
  name: [3, text],
  metadata: [4, textMap],
  createdMs: [5, timestampMs],
  mergedIds: [7, texts],
  policies: [8, texts],
  mfaSecrets: [10, repeated(mfaSecretEntry)],
  disabled: [11, flag],
  namespaceId: [12, text],
});
export type SourceEntity = Received<typeof entityMessage>;

export const groupMessage = message({
  id: [1, text],
  name: [2, text],
  policies: [3, texts],
  parentIds: [4, texts],
  entityIds: [5, texts],
  metadata: [6, textMap],
  createdMs: [7, timestampMs],
  alias: [11, aliasMessage],
  type: [12, text],
  namespaceId: [13, text],
});
export type SourceGroup = Received<typeof groupMessage>;
