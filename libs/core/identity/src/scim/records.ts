import { createHash } from 'node:crypto';
import { placeOfId } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import type { MaybePromise } from '@coffer/kernel';
import { badRequest, field } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { NamedRecords } from '../named-records.ts';
import type { IndexReader, ParsedReader } from '../reader.ts';
import { encodeId, parseId } from '../records.ts';

/** A directory that says who there is. */
export interface ScimClient {
  readonly id: string;
  /** The entity by whose tokens it comes. */
  readonly principalId: string;
  /** The auth method by which its users log in; '' where others care for that. */
  readonly aliasMountAccessor: string;
  /** Whether it may take over entities, and groups, that it did not make. */
  readonly adoptsUsers: boolean;
  readonly adoptsGroups: boolean;
  /** The token that the active node renews. `id` tells its scheduled renewal from those of earlier settings. */
  readonly renewal?: { readonly accessor: string; readonly id: string } | undefined;
  /** It is removed, and its users and groups with it: they may be many. */
  readonly isDeleting?: boolean;
}

/** On an entity or a group: the directory that it belongs to. */
export interface ScimMark {
  readonly clientId: string;
  /** The directory's own id of it. */
  readonly externalId?: string;
  /** Disabled by the directory, which alone may take that back; what an operator disables stays so. */
  readonly isInactive?: boolean;
  /** An operator has disabled the user, and the directory has deactivated it too. */
  readonly isAlsoInactive?: boolean;
}

export interface Marked {
  readonly id: string;
  readonly scim?: ScimMark;
}

export const scimClients = new NamedRecords<ScimClient>('scim/client');

/** All users, or all groups, of each directory. The records lie elsewhere. */
export class OwnedIndex {
  readonly #kind: string;

  constructor(kind: 'user' | 'group') {
    this.#kind = kind;
  }

  /** Notes what is new, or has another mark than `before`. */
  enter(tx: Transaction, { id, scim }: Marked, before: Marked | undefined): void {
    if (before) this.strike(tx, before);
    if (!scim) return;
    tx.put(this.#ids(scim.clientId) + id, EMPTY);
    if (scim.externalId !== undefined) tx.put(this.#external(scim.clientId, scim.externalId), encodeId(id));
  }

  strike(tx: Transaction, { id, scim }: Marked): void {
    if (!scim) return;
    tx.delete(this.#ids(scim.clientId) + id);
    if (scim.externalId !== undefined) tx.delete(this.#external(scim.clientId, scim.externalId));
  }

  async has(reader: ParsedReader, clientId: string, id: string): Promise<boolean> {
    const found = await reader.getParsed(this.#ids(clientId) + id, () => true);
    return found ?? false;
  }

  /** Ids in their order. */
  ids(reader: IndexReader, clientId: string, limit?: number): MaybePromise<readonly string[]> {
    return reader.list(this.#ids(clientId), limit === undefined ? {} : { limit });
  }

  idByExternalId(reader: ParsedReader, clientId: string, externalId: string): MaybePromise<string | undefined> {
    return reader.getParsed(this.#external(clientId, externalId), parseId);
  }

  #ids(clientId: string): string {
    return `${placeOfId(clientId)}sys/identity/scim/${this.#kind}/${clientId}/`;
  }

  /** By a hash: directories choose these ids, and their case counts. */
  #external(clientId: string, externalId: string): string {
    const hash = createHash('sha256').update(externalId).digest('hex');
    return `${placeOfId(clientId)}sys/identity/scim/${this.#kind}-external/${clientId}/${hash}`;
  }
}

export const scimUsers = new OwnedIndex('user');
export const scimGroups = new OwnedIndex('group');

/** Vault declares it on entities and groups, and rejects it, too. */
export const scimClientField = field.string('ID of the SCIM client that owns it.', {
  rejected: 'only SCIM requests set it',
});

/** Otherwise the next message of the directory would undo it. @throws RequestError `bad-request` */
export function refuseOwned({ scim }: Marked, what: string): void {
  if (scim) throw badRequest(`${what} is managed by SCIM client ${scim.clientId}: change it in the identity provider`);
}
