/* A write without check-and-set rests on a fresh read, which grows old while a dialog asks for a reason or a code. */
import { requirementOf } from './api-error.ts';
import type { Send } from './step-up.ts';

/** Reads again. @throws ApiError if the write would now overwrite somebody's change */
type Check = () => Promise<unknown>;

let current: Check | undefined;
let runningChecks = 0;

/** Such reads open no dialog. */
export const isRechecking = (): boolean => runningChecks > 0;

/** Runs a write, and `check` before each time that it is sent again. */
export async function withRecheck<T>(check: Check, write: () => Promise<T>): Promise<T> {
  current = check;
  try {
    return await write();
  } finally {
    current = undefined;
  }
}

/** As `withRecheck`, and it also checks first. */
export async function checkedWrite<T>(check: Check, write: () => Promise<T>): Promise<T> {
  await check();
  return withRecheck(check, write);
}

async function recheck(check: Check): Promise<void> {
  runningChecks++;
  try {
    await check();
  } catch (error) {
    // A read that needs approval or MFA cannot be repeated: the dialogs for read and write would never end.
    if (!requirementOf(error)) throw error;
  } finally {
    runningChecks--;
  }
}

/** Gives the check to the first write of `withRecheck`. Later ones would find that write's own change. */
export function rechecked<T>(send: Send<T>): Send<T> {
  const check = current;
  current = undefined;
  let attempts = 0;
  return async (headers) => {
    if (check && attempts++ > 0) await recheck(check);
    return send(headers);
  };
}
