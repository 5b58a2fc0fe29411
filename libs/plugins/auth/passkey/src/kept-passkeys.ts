import { putMerged } from '@coffer/sdk';
import type { DifferingRecord, KeptObject } from '@coffer/sdk';
import { users } from './user.ts';
import type { User } from './user.ts';

const idsOf = ({ passkeys }: User): string => passkeys.map(({ id }) => id).join();

/** A restore keeps a user's passkeys with their counters. Another handle is that of another person. */
export async function keepPasskeys(record: DifferingRecord): Promise<KeptObject | undefined> {
  const { name, replaced, surviving } = record;
  const present = await users.get(replaced, name);
  const saved = await users.get(surviving, name);
  if (!present || saved?.handle !== present.handle) return undefined;
  await putMerged(record, { ...saved, passkeys: present.passkeys });
  return idsOf(present) === idsOf(saved) ? undefined : { type: 'passkeys', name };
}
