import { RowForm, TOKEN_KEYS, encodeJson, parseFrozen, placeOf, placeOfId } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import type { TokenEntry } from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';

/*
 * Where tokens are kept. All names are salted: who reads the physical store's keys learns neither tokens nor accessors.
 * They tell the namespace (`namespaceIdOf`), and with it the place.
 */

const ACCESSOR_KEYS = 'sys/token/accessor/';
const PARENT_KEYS = 'sys/token/parent/';
const ELSEWHERE_KEYS = 'sys/token/elsewhere/';
/** `<creator>/<token>`, by salted IDs: the links that the parent index lacks. For all namespaces. */
export const CREATED_KEYS = 'sys/token/created/';
/** Tokens without an entry: orphan batch tokens, and ended tokens that still have descendants. */
export const SUMMARY_KEYS = 'sys/token/summary/';
/**
 * Revocations under way, by salted id, of all namespaces: what is left after a crash is taken up again.
 */
export const REVOKING_KEYS = 'sys/token/revoking/';

export const tokensOf = (namespaceId: string): string => placeOf(namespaceId) + TOKEN_KEYS;
export const accessorsOf = (namespaceId: string): string => placeOf(namespaceId) + ACCESSOR_KEYS;
export const parentsOf = (namespaceId: string): string => placeOf(namespaceId) + PARENT_KEYS;
/** Children may lie in namespaces below that of their parent. */
export const childrenOf = (parent: string): string => `${placeOfId(parent)}${PARENT_KEYS}${parent}/`;

/** Below this lie the ids of other namespaces whose mounts keep something of a token. */
export const elsewhereOf = (saltedId: string): string => `${placeOfId(saltedId)}${ELSEWHERE_KEYS}${saltedId}/`;

export const tokenKey = (saltedId: string): string => placeOfId(saltedId) + TOKEN_KEYS + saltedId;
export const accessorKey = (saltedAccessor: string): string =>
  placeOfId(saltedAccessor) + ACCESSOR_KEYS + saltedAccessor;
export const childKey = (parent: string, child: string): string => childrenOf(parent) + child;
export const createdBy = (creator: string): string => `${CREATED_KEYS}${creator}/`;
export const revokingKey = (saltedId: string): string => REVOKING_KEYS + saltedId;

/** What an accessor leads to. */
export interface AccessorRecord {
  readonly accessor: string;
  readonly saltedId: string;
}

/** What becomes of the children of a token that is revoked. */
export interface RevocationRecord {
  readonly children: 'revoked' | 'orphaned';
}

export function encode(record: TokenEntry | AccessorRecord | RevocationRecord): Uint8Array {
  return encodeJson(record);
}

const TOKEN_ROWS = new RowForm<TokenEntry>([
  'saltedId',
  'accessor',
  'parent',
  'policies',
  'path',
  'metadata',
  'displayName',
  'namespace',
  'type',
  'createdMs',
  'lastRenewedMs',
  'ttlSeconds',
  'explicitMaxTtlSeconds',
  'periodSeconds',
  'expiresMs',
  'renewable',
  'numUses',
  'boundCidrs',
  'role',
  'entityId',
  'noIdentityPolicies',
]);
const ACCESSOR_ROWS = new RowForm<AccessorRecord>(['accessor', 'saltedId']);

/** Writes a token and its indexes. */
export function putNewToken(tx: Transaction, entry: TokenEntry, saltedAccessor: string): void {
  const { saltedId, accessor, parent } = entry;
  const index = { accessor, saltedId };
  tx.put(tokenKey(saltedId), TOKEN_ROWS.encode(entry));
  tx.put(accessorKey(saltedAccessor), ACCESSOR_ROWS.encode(index));
  if (parent !== '') tx.put(childKey(parent, saltedId), EMPTY);
}

export const parseToken = (bytes: Uint8Array): TokenEntry => TOKEN_ROWS.parse(bytes);
export const parseAccessor = (bytes: Uint8Array): AccessorRecord => ACCESSOR_ROWS.parse(bytes);
export const parseRevocation = (bytes: Uint8Array): RevocationRecord => parseFrozen(bytes) as RevocationRecord;
