import { DueIndex, EMPTY } from '@coffer/core-scheduler';
import type { Transaction } from '@coffer/storage';
import type { ParsedReader } from './reader.ts';

/**
 * What is gone and may have left much behind, which `Sweeper` removes at once; and what is gone at a time of its own.
 */
export const goneIndex = new DueIndex('sys/identity/gone/');
export const GONE_MOUNTS: string = goneIndex.key(0, 'mount/');

export interface Gone {
  readonly what: 'group' | 'mount' | 'grant' | 'access-login' | 'scim-client';
  /** Of the group; the accessor of the mount as `idIn` writes it; `<namespace id>/<name>` of the others. */
  readonly id: string;
}

const nameOf = ({ what, id }: Gone): string => `${what}/${id}`;

export function markGone(tx: Transaction, gone: Gone, atMs = 0): void {
  tx.put(goneIndex.key(atMs, nameOf(gone)), EMPTY);
}

export function unmarkGone(tx: Transaction, gone: Gone, atMs = 0): void {
  tx.delete(goneIndex.key(atMs, nameOf(gone)));
}

export async function isMarkedGone(reader: ParsedReader, gone: Gone, atMs = 0): Promise<boolean> {
  return (await reader.getParsed(goneIndex.key(atMs, nameOf(gone)), Boolean)) !== undefined;
}

export function goneOf(name: string): Gone {
  const [what = ''] = name.split('/', 1);
  return { what: what as Gone['what'], id: name.slice(what.length + 1) };
}
