/** The fields that the import reads of the messages of KV version 2. */
import { bytes, durationMs, flag, integer, message, repeated, text, timestampMs } from '@coffer/protobuf';
import type { Received } from '@coffer/protobuf';
import { textMap } from '../source/message.ts';

export const configMessage = message({
  maxVersions: [1, integer],
  casRequired: [2, flag],
  deleteAfterMs: [3, durationMs],
  metadataCasRequired: [400, flag],
});
export type KvConfig = Received<typeof configMessage>;

const authorMessage = message({
  actor: [1, text],
  operation: [2, text],
  clientId: [4, text],
});
export type KvAuthor = Received<typeof authorMessage>;

const versionMessage = message({
  createdMs: [1, timestampMs],
  deletionMs: [2, timestampMs],
  destroyed: [3, flag],
  createdBy: [4, authorMessage],
  deletedBy: [5, authorMessage],
});

/** An entry of the map of versions. */
const versionEntry = message({ number: [1, integer], version: [2, versionMessage] });

export const metadataMessage = message({
  name: [1, text],
  versions: [2, repeated(versionEntry)],
  currentVersion: [3, integer],
  oldestVersion: [4, integer],
  createdMs: [5, timestampMs],
  updatedMs: [6, timestampMs],
  maxVersions: [7, integer],
  casRequired: [8, flag],
  deleteAfterMs: [9, durationMs],
  customMetadata: [10, textMap],
  updatedBy: [11, authorMessage],
  metadataCasRequired: [400, flag],
  currentMetadataVersion: [401, integer],
});
export type KvMetadata = Received<typeof metadataMessage>;

export const dataMessage = message({ json: [1, bytes] });
