import { isRecordOf } from '@coffer/core-api';
import type { AppliedBatch } from '@coffer/storage';
import { ChangeTable, slotOf } from './change-table.ts';

/**
 * Records that matter only to who reads these very keys: data of mounts, tokens and their leases, and notes of the core
 * that no answer is made from. Failed logins write some of them, and strangers can have those written without end. All
 * other records (policies, identity, mounts, namespaces, …) count as one: a change of any is a change for everybody.
 */
const BY_KEY: readonly string[] = [
  'logical/',
  'auth/',
  'sys/token/',
  'sys/expire/',
  'sys/wrapping/',
  'sys/mfa/waiting',
  'core/login-locks/',
  'core/receipts/',
  'core/duties/',
  'core/events/',
  'core/mounts-at-work/',
  'core/key-usage',
  'core/write-trial',
];

/**
 * Notes the changes of the state. What was read tells by them whether it is still the newest: without being told of
 * each change, and without a list of all that was read.
 */
export class StateVersions extends ChangeTable {
  /** In the turn in which the batch becomes visible, and before its writer hears of it. */
  applied({ keys, everything }: AppliedBatch): void {
    const number = this.begin();
    let isForAll = everything === true;
    for (const key of keys) {
      if (BY_KEY.some((prefix) => isRecordOf(key, prefix))) this.change(slotOf(key), number);
      else isForAll = true;
    }
    if (isForAll) this.changeAll(number);
  }
}
