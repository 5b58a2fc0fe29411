import type { Transaction } from '@coffer/storage';
import type { KnownAlias } from './alias-lookup.ts';
import { putEntity } from './entities.ts';
import type { StoredAlias } from './records.ts';

/** Lets a user who is created with the alias's name log in as its entity. See `StoredAlias.isReserved`. */
export async function reserveAlias(tx: Transaction, { entity, alias }: KnownAlias): Promise<void> {
  if (alias.isReserved) return;
  const reserved: StoredAlias = { ...alias, isReserved: true };
  const aliases = entity.aliases.map((each) => (each.id === alias.id ? reserved : each));
  await putEntity(tx, { ...entity, aliases }, entity);
}
