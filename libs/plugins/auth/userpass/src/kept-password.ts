/* A restore brings no replaced password back. */
import { collection, putMerged } from '@coffer/sdk';
import type { DifferingRecord, KeptObject, StorageView } from '@coffer/sdk';
import { noteOutlier } from './outliers.ts';
import { printOf, users } from './user.ts';
import type { StoredPassword, User } from './user.ts';

/** The characters that follow the cost and the salt in a bcrypt hash. */
const CHECKSUM_LENGTH = 31;

/** `printOf` each deleted user whose password had been replaced. It cannot be used to guess the password. */
const lastPasswords = collection<string>('last-password/');

const lastPasswordKey = (name: string, { createdMs = 0 }: User): string => `${name}/${String(createdMs)}`;

/** Before a deletion: lets a restore tell whether its snapshot has the user's last password. */
export function noteLastPassword(view: StorageView, name: string, user: User): void {
  if (user.passwordSetBy !== undefined) lastPasswords.put(view, lastPasswordKey(name, user), printOf(user));
}

/** No password has this checksum. The hash stays well-formed, so a login takes its usual time. */
function noPassword({ passwordHash }: User): StoredPassword {
  return { passwordHash: passwordHash.slice(0, -CHECKSUM_LENGTH) + '.'.repeat(CHECKSUM_LENGTH), passwordSetBy: '' };
}

async function putPassword(record: DifferingRecord, saved: User, password: StoredPassword): Promise<void> {
  const merged = { ...saved, passwordHash: password.passwordHash, passwordSetBy: password.passwordSetBy };
  noteOutlier(record.surviving, record.name, merged, saved);
  await putMerged(record, merged);
}

/** Gives a user of the snapshot their present password. A deleted user comes back with their last one, or with none. */
export async function keepPassword(record: DifferingRecord): Promise<KeptObject | undefined> {
  const { name, replaced, surviving } = record;
  const saved = await users.get(surviving, name);
  if (!saved) return undefined;
  const present = await users.get(replaced, name);
  // The next user of a name is another person.
  if (present && present.createdMs === saved.createdMs) {
    if (present.passwordHash === saved.passwordHash) return undefined;
    await putPassword(record, saved, present);
    return { type: 'password', name };
  }
  const lastPrint = await lastPasswords.get(replaced, lastPasswordKey(name, saved));
  if (lastPrint === undefined || lastPrint === printOf(saved)) return undefined;
  await putPassword(record, saved, noPassword(saved));
  return { type: 'removed-password', name };
}
