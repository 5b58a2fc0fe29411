import { singleton } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { MountView } from './mount-view.ts';

const setting = singleton<{ readonly allowSudo: boolean }>('config/credential-moves');

/** One record for all namespaces. It is replicated and restored with the policies whose meaning it changes. */
const viewOf = (transaction: Transaction): MountView => new MountView(transaction, 'sys/');

/** Whether `sudo` may send a stored credential to a new address. Without a record, it may not. */
export async function sudoMovesCredentials(transaction: Transaction): Promise<boolean> {
  return (await setting.get(viewOf(transaction)))?.allowSudo ?? false;
}

/** Sets what `sudoMovesCredentials` returns. */
export function setSudoMovesCredentials(transaction: Transaction, allowSudo: boolean): void {
  setting.put(viewOf(transaction), { allowSudo });
}
