import { leaseRecords } from '@coffer/core-leases';
import { mountOfRecord } from '@coffer/core-mounts';
import { isRecordOf } from '@coffer/core-records';
import type { Fork } from '@coffer/replication';
import type { LostObject } from '@coffer/sdk';
import type { Reader } from '@coffer/storage';
import type { Differences } from '../comparison/differences.ts';
import { inTurns } from '../comparison/in-turns.ts';
import type { RecordDescriber } from '../comparison/record-describer.ts';
import { accessKindOf } from './attribution.ts';

const { DUE_INDEX } = leaseRecords;
const GONE = { isInReplaced: false, surviving: undefined, isFromBeforeFork: false };
const ENDED = { impact: 'access', remedy: 'It has ended on both clusters.' } as const;

/** The salted IDs of the tokens that only expired, or that the new primary never had. */
async function harmlessTokens({ written, endMs }: Fork): Promise<ReadonlySet<string>> {
  const [all, unexpired, shared] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for await (const [key, { writes, deletes }] of inTurns(written)) {
    if (!key.startsWith(DUE_INDEX.prefix)) continue;
    const id = key.slice(key.lastIndexOf('/h') + 2);
    all.add(id);
    if (DUE_INDEX.dueMsOf(key) > endMs) unexpired.add(id);
    if (deletes > writes) shared.add(id);
  }
  return new Set(all.values().filter((id) => !unexpired.has(id) || !shared.has(id)));
}

/**
 * The access that this site withdrew after the fork, and that has ended on the new primary too. The states do not
 * differ there, but it may have been used meanwhile. Only its storage key is left.
 */
export async function* endedOnBoth(
  storage: Pick<Reader, 'get'>,
  fork: Fork,
  { byKey, isTruncated }: Differences,
  describer: Pick<RecordDescriber, 'describe' | 'hasMount'>,
): AsyncGenerator<readonly [string, LostObject]> {
  if (isTruncated) return;
  const harmless = await harmlessTokens(fork);
  const describe = async (key: string): Promise<readonly LostObject[]> => {
    const name = key.slice(key.lastIndexOf('/') + 1);
    if (isRecordOf(key, 'sys/token/id/'))
      return harmless.has(name) ? [] : [{ ...ENDED, type: 'token', name, change: 'revoked', saltedTokenId: name }];
    const mount = mountOfRecord(key);
    if (!mount) return describer.describe(key, GONE);
    return describer.hasMount(mount.uuid) ? [] : [{ ...ENDED, type: 'mount', name: mount.uuid, change: 'disabled' }];
  };
  for await (const [key, { writes, deletes }] of inTurns(fork.written)) {
    if (deletes === 0 || byKey.has(key) || (await storage.get(key))) continue;
    for (const object of await describe(key)) {
      // Its accessor is written only when it is created.
      if (object.type === 'secret-id' && writes > 0) continue;
      if (accessKindOf({ ...object, ...ENDED, key }) && object.change !== 'changed')
        yield [key, { ...object, ...ENDED, repeat: undefined }];
    }
  }
}
