import type { Clock, Log } from '@coffer/kernel';
import { withLockTimeout } from '../node/lock-timeout.ts';
import { RecordLock } from '../records/record-lock.ts';
import { RecordStore } from '../records/record-store.ts';
import type { LockStore, RemoteStore } from '../remote-store.ts';
import { DynamodbRecords } from './dynamodb-records.ts';
import type { DynamodbConnection } from './dynamodb-table.ts';

/** `storage "dynamodb"`. */
export type DynamodbSettings = DynamodbConnection;

/** Units for three idle nodes and a few clients; see docs/operations/storage.md. */
const STORE_CAPACITY = { read: 50, write: 25 };
/** Twice what the election of three nodes uses. */
const LOCK_CAPACITY = { read: 10, write: 5 };

/** A store in a table of DynamoDB; nothing happens before `open`. */
export function dynamodbStore(settings: DynamodbSettings, clock: Clock, log: Log): RemoteStore {
  return new RecordStore(new DynamodbRecords(settings, clock, STORE_CAPACITY), clock, log);
}

/** A lock in a table of DynamoDB, with connections of its own: signs of life do not queue behind data. */
export function dynamodbLock(settings: DynamodbSettings, clock: Clock, log: Log, leaseMs?: number): LockStore {
  return new RecordLock(new DynamodbRecords(withLockTimeout(settings, leaseMs), clock, LOCK_CAPACITY), log);
}
