import { assert } from '@coffer/kernel';
import type { Author, KeyRecord, VersionRecord } from './records.ts';

/*
 * A key's record has one of two forms. The plain one is a JSON object. Writing a version packs the record into
 * lines: `2`, then all about the key as a JSON list, then a line for each version with the JSON of its data. That line
 * is empty where the data has a record of its own, or is destroyed. A write copies these lines and parses none.
 *
 * The packed form is no JSON on purpose: a program that does not know it fails, and cannot take it for something else.
 */

const PACKED = '2';

interface PlainKey extends Omit<KeyRecord, 'versions' | 'isPacked'> {
  /** By version number. */
  readonly versions: Readonly<Record<string, Omit<VersionRecord, 'version' | 'inside'>>>;
}

const NOBODY = 0;
/** The author that made the version in the row before. */
const AS_BEFORE = 1;
type PackedAuthor =
  | readonly [actor: string, clientId: string, Author['operation'], clientName?: string, Author['approval']?]
  | typeof NOBODY
  | typeof AS_BEFORE;
type Row = readonly [
  version: number,
  createdMs: number,
  deletedMs: number,
  destroyed: 0 | 1,
  createdBy: PackedAuthor,
  deletedBy: PackedAuthor,
];
type Head = readonly [
  createdMs: number,
  updatedMs: number,
  currentVersion: number,
  oldestVersion: number,
  maxVersions: number,
  casRequired: boolean,
  metadataCasRequired: boolean,
  deleteVersionAfterSeconds: number,
  customMetadata: KeyRecord['customMetadata'],
  metadataVersion: number,
  rows: readonly Row[],
  updatedBy?: PackedAuthor,
];

export const keyText = (key: KeyRecord): string => (key.isPacked ? packedText(key) : plainText(key));

/** @throws Error for a form that this program does not know */
export function parseKey(text: string): KeyRecord {
  return text.startsWith('{') ? parsePlain(text) : parsePacked(text);
}

function plainText(key: KeyRecord): string {
  const versions: Record<string, PlainKey['versions'][string]> = {};
  for (const { version, createdMs, deletedMs, destroyed, createdBy, deletedBy, inside } of key.versions) {
    assert(inside === undefined, 'only a packed record has data inside');
    versions[version] = { createdMs, deletedMs, destroyed, createdBy, deletedBy };
  }
  return JSON.stringify({ ...key, isPacked: undefined, versions });
}

function parsePlain(text: string): KeyRecord {
  const key = JSON.parse(text) as PlainKey;
  const versions = Object.entries(key.versions).map(([name, record]) => ({ version: Number(name), ...record }));
  return { ...key, isPacked: false, versions: versions.sort((left, right) => left.version - right.version) };
}

function packAuthor(author: Author | undefined, before?: Author): PackedAuthor {
  if (!author) return NOBODY;
  const { actor, client_id, operation, clientName, approval } = author;
  if (approval) return [actor, client_id, operation, clientName ?? actor, approval];
  const isSame = actor === before?.actor && client_id === before.client_id && operation === before.operation;
  if (isSame && clientName === before.clientName && !before.approval) return AS_BEFORE;
  return clientName === undefined ? [actor, client_id, operation] : [actor, client_id, operation, clientName];
}

function unpackAuthor(packed: PackedAuthor, before?: Author): Author | undefined {
  if (packed === NOBODY) return undefined;
  if (packed === AS_BEFORE) return before;
  const [actor, client_id, operation, clientName, approval] = packed;
  if (approval) return { actor, client_id, operation, clientName: clientName ?? actor, approval };
  return clientName === undefined ? { actor, client_id, operation } : { actor, client_id, operation, clientName };
}

function packedText(key: KeyRecord): string {
  const rows: Row[] = [];
  let lines = '';
  let before: Author | undefined;
  for (const { version, createdMs, deletedMs, destroyed, createdBy, deletedBy, inside } of key.versions) {
    rows.push([version, createdMs, deletedMs, destroyed ? 1 : 0, packAuthor(createdBy, before), packAuthor(deletedBy)]);
    lines += `\n${inside ?? ''}`;
    before = createdBy;
  }
  const head: Head = [
    key.createdMs,
    key.updatedMs,
    key.currentVersion,
    key.oldestVersion,
    key.maxVersions,
    key.casRequired,
    key.metadataCasRequired,
    key.deleteVersionAfterSeconds,
    key.customMetadata,
    key.metadataVersion,
    rows,
    ...(key.updatedBy ? ([packAuthor(key.updatedBy)] as const) : ([] as const)),
  ];
  return `${PACKED}\n${JSON.stringify(head)}${lines}`;
}

function parsePacked(text: string): KeyRecord {
  const lines = text.split('\n');
  const head = lines[0] === PACKED ? (JSON.parse(lines[1] ?? '') as Head) : undefined;
  if (head?.[10].length !== lines.length - 2)
    throw new Error('the key record has an unknown format; it may have been written by a newer release');
  let createdBy: Author | undefined;
  const versions = head[10].map((row, at): VersionRecord => {
    createdBy = unpackAuthor(row[4], createdBy);
    return {
      version: row[0],
      createdMs: row[1],
      deletedMs: row[2],
      destroyed: row[3] === 1,
      createdBy,
      deletedBy: unpackAuthor(row[5]),
      inside: lines[at + 2] || undefined,
    };
  });
  return {
    createdMs: head[0],
    updatedMs: head[1],
    ...(head[11] === undefined ? {} : { updatedBy: unpackAuthor(head[11]) }),
    currentVersion: head[2],
    oldestVersion: head[3],
    maxVersions: head[4],
    casRequired: head[5],
    metadataCasRequired: head[6],
    deleteVersionAfterSeconds: head[7],
    customMetadata: head[8],
    metadataVersion: head[9],
    isPacked: true,
    versions,
  };
}
