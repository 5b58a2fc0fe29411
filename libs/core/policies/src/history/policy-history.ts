import { hash } from 'node:crypto';
import { POLICY_HISTORY, encodeJson, parseFrozen, placeOf } from '@coffer/core-records';
import type { CoreRequestContext, StoredPolicy } from '@coffer/core-api';
import { clientName, isCorrupt } from '@coffer/kernel';
import { builtIn, parseLoaded } from '../loaded-policy.ts';
import { historyKey, recordKey } from '../policy-service.ts';

/** One change of a policy. */
export interface Revision {
  /** Unlike the policy's version, it goes on counting after a deletion. */
  readonly revision: number;
  /** In milliseconds since 1970; 0: unknown. */
  readonly timeMs: number;
  /** Of the text and the settings; undefined for a deletion. */
  readonly digest?: string | undefined;
  /** Undefined for a policy that is older than its history. */
  readonly author?: {
    readonly displayName: string;
    readonly clientName?: string | undefined;
    readonly entityId: string;
    readonly requestId: string;
  };
  readonly rollbackOf?: number | undefined;
}

const REVISIONS_MAX = 20;
/** For each namespace: some programs create and delete a policy for each job. */
const DELETED_MAX = 100;
const DISPLAY_NAME_LENGTH_MAX = 256;

const digestOf = ({
  text,
  expiresMs,
  casRequired,
  allowSlashes = false,
  allowWildcards = false,
  supportsMfa,
}: StoredPolicy): string =>
  hash('sha256', JSON.stringify([text, expiresMs, casRequired, allowSlashes, allowWildcards, supportsMfa]), 'base64');

/**
 * The revisions of one policy, in a request's transaction. One record lists them, and each replaced text has its own.
 * The current text is only in the policy itself.
 */
export class PolicyHistory {
  readonly #context: CoreRequestContext;
  readonly #name: string;
  readonly #folder: string;
  readonly #listKey: string;

  /** @param name folded */
  constructor(context: CoreRequestContext, name: string) {
    this.#context = context;
    this.#name = name;
    this.#folder = placeOf(context.request.namespace.id) + POLICY_HISTORY;
    this.#listKey = historyKey(context.request.namespace.id, name);
  }

  /** The oldest first. */
  async revisions(): Promise<readonly Revision[]> {
    const stored = ((await this.#read(this.#listKey, parseFrozen)) ?? []) as readonly Revision[];
    const [current, last] = [await this.#current(), stored.at(-1)];
    const digest = current && digestOf(current);
    if (digest === last?.digest) return stored;
    return [...stored, { revision: (last?.revision ?? 0) + 1, timeMs: current?.modifiedMs ?? 0, digest }];
  }

  /** Undefined for a deletion, and for a text that was lost. */
  async policyAt({ revision, digest }: Revision): Promise<StoredPolicy | undefined> {
    const current = await this.#current();
    if (current && digestOf(current) === digest) return current;
    return (await this.#read(this.#textKey(revision), parseFrozen)) as StoredPolicy | undefined;
  }

  /** Makes a change and records it, unless the policy stays the same. @param change returns the new policy, if any */
  async record(change: () => Promise<StoredPolicy> | undefined, rollbackOf?: number): Promise<void> {
    const { transaction: tx, token, request, nowMs } = this.#context;
    const [before, revisions] = [await this.#current(), await this.revisions()];
    const after = await change();
    const [last, digest] = [revisions.at(-1), after && digestOf(after)];
    if (digest === last?.digest) return;
    if (before && last) tx.put(this.#textKey(last.revision), encodeJson(before));
    const displayName = token?.displayName.slice(0, DISPLAY_NAME_LENGTH_MAX) ?? '';
    const name = token && clientName(token, request.namespace);
    const author = { displayName, clientName: name, entityId: token?.entityId ?? '', requestId: request.id };
    const all = [...revisions, { revision: (last?.revision ?? 0) + 1, timeMs: nowMs, digest, author, rollbackOf }];
    for (const { revision } of all.slice(0, -REVISIONS_MAX)) tx.delete(this.#textKey(revision));
    tx.put(this.#listKey, encodeJson(all.slice(-REVISIONS_MAX)));
    if (!after || (last && !before)) await this.#setDeleted(!after);
  }

  /** Erases all but the current revision. */
  async erase(): Promise<void> {
    const last = (await this.revisions()).at(-1);
    await this.#eraseAt(this.#listKey);
    if (last?.digest === undefined) await this.#setDeleted(false);
    else this.#context.transaction.put(this.#listKey, encodeJson([last]));
  }

  async #eraseAt(listKey: string): Promise<void> {
    const tx = this.#context.transaction;
    for (const key of await tx.keys({ from: listKey, to: `${listKey}\u{10ffff}` })) tx.delete(key);
  }

  async #setDeleted(isDeleted: boolean): Promise<void> {
    const key = `${this.#folder}deleted`;
    const before = ((await this.#read(key, parseFrozen)) ?? []) as readonly string[];
    const deleted = [...before.filter((one) => one !== this.#listKey), ...(isDeleted ? [this.#listKey] : [])];
    for (const oldest of deleted.slice(0, -DELETED_MAX)) await this.#eraseAt(oldest);
    if (deleted.length === 0) this.#context.transaction.delete(key);
    else this.#context.transaction.put(key, encodeJson(deleted.slice(-DELETED_MAX)));
  }

  #textKey(revision: number): string {
    return `${this.#listKey}.${String(revision)}`;
  }

  /** Also one that has expired. */
  async #current(): Promise<StoredPolicy | undefined> {
    const { id } = this.#context.request.namespace;
    return ((await this.#read(recordKey(id, this.#name), parseLoaded)) ?? builtIn(id, this.#name))?.stored;
  }

  /** A damaged record must not keep a policy from being changed or deleted. */
  async #read<T>(key: string, parse: (bytes: Uint8Array) => T): Promise<T | undefined> {
    try {
      return await this.#context.transaction.getParsed(key, parse);
    } catch (error) {
      if (!isCorrupt(error)) throw error;
      if (key.startsWith(this.#folder)) this.#context.warn('a damaged record of the policy history was skipped');
      return undefined;
    }
  }
}
