import { assert } from '@coffer/kernel';
import { collection } from '@coffer/sdk';
import type { MountContext, ReadableView, StorageView } from '@coffer/sdk';

/** A signed list: DER as base64, or the names of its pieces. */
export type StoredList = string | readonly string[];

/** A signed list of what an issuer took back, and one of what came since. */
export interface Lists {
  /** The last one that a list was given. */
  readonly number: number;
  readonly whole: StoredList;
  readonly wholeNumber: number;
  readonly builtMs: number;
  readonly delta?: StoredList;
}

/** By the ids of their issuers. */
export const lists = collection<Lists>('crl/');

/** Of long lists, by issuer and name. */
const pieces = collection<{ readonly text: string }>('crl-piece/');

/** In characters. Raft takes 1 MiB in one write: 20,000 revoked certificates have more. */
const PIECE_LENGTH = 256 * 1024;

/** Keeps a long list, each piece by a write of its own. Nobody finds it before `keepLists`. */
export async function keepInPieces(mount: MountContext, issuerId: string, list: string): Promise<StoredList> {
  const names: string[] = [];
  for (let at = 0; at < list.length; at += PIECE_LENGTH) {
    const name = mount.random.uuid();
    await mount.transact((view) =>
      pieces.put(view, `${issuerId}/${name}`, { text: list.slice(at, at + PIECE_LENGTH) }),
    );
    names.push(name);
  }
  return names;
}

/** Removes all other pieces, too: of the lists before, and of work that was broken off. */
export async function keepLists(view: StorageView, issuerId: string, kept: Lists): Promise<void> {
  lists.put(view, issuerId, kept);
  const used = new Set([kept.whole, kept.delta].flatMap((list) => (typeof list === 'object' ? list : [])));
  for (const name of await pieces.list(view, `${issuerId}/`))
    if (!used.has(name)) pieces.delete(view, `${issuerId}/${name}`);
}

/** @returns DER as base64; undefined where there is none */
export async function readList(view: ReadableView, issuerId: string, isDelta: boolean): Promise<string | undefined> {
  const found = await lists.get(view, issuerId);
  const list = isDelta ? found?.delta : found?.whole;
  if (typeof list !== 'object') return list;
  const parts = await Promise.all(list.map(async (name) => pieces.get(view, `${issuerId}/${name}`)));
  if (parts.every((part) => part !== undefined)) return parts.map(({ text }) => text).join('');
  assert(
    (await lists.get(view, issuerId))?.number !== found?.number,
    'CRL chunks are deleted only when another CRL replaces them',
  );
  return readList(view, issuerId, isDelta);
}
