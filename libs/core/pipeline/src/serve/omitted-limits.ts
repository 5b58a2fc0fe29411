/* See `OperationDeclaration.resetsLimits`. */
import { isCorrupt } from '@coffer/kernel';
import { RequestError, warnOfResetLimits } from '@coffer/sdk';
import type { RequestContext, Response } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { ServingRun } from '../run.ts';
import { plainReader, rehearseRead } from './rehearsed-read.ts';

/** Call it before the write. @returns what to call after it; undefined for a new object */
export async function watchLimits(
  run: ServingRun,
  tx: Transaction,
  context: RequestContext,
): Promise<(() => Promise<void>) | undefined> {
  const { declared, path, request } = run;
  const before = await readObject(run, tx);
  if (!before) return undefined;
  const limits = (declared.resetsLimits ?? []).filter(
    (name) => !path.fields[name]?.aliases?.some((alias) => request.data[alias] !== undefined),
  );
  return async () => warnOfResetLimits(context, limits, { before, after: await readObject(run, tx) });
}

async function readObject(run: ServingRun, tx: Transaction): Promise<Response['data']> {
  const read = plainReader(run);
  try {
    const response = read && (await rehearseRead(run, tx, read));
    return response instanceof RequestError ? undefined : response?.data;
  } catch (error) {
    // Replacing a damaged record is the way to repair it.
    if (isCorrupt(error)) return undefined;
    throw error;
  }
}
