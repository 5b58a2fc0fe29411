/* A write rests on a read, which grows old while a dialog is open. It carries that read's ETag, and reads again. */
import { ApiError, Cancelled, detailOf } from './api-error.ts';
import { promptCount, promptUser } from './prompts.ts';
import { MFA_HEADER } from './step-up.ts';
import type { Send } from './step-up.ts';

interface Precondition {
  /** Reads again. @throws ApiError if the write would now overwrite somebody's change */
  readonly check: () => Promise<unknown>;
  /** `promptCount` after the last check. */
  checkedAt: number;
  /** The check itself takes an approval or an MFA code. */
  readonly prompts: boolean;
}

const UNCHECKED = {
  kind: 'confirm',
  title: 'Write without checking again?',
  action: 'Write anyway',
  text: 'If somebody changed this object while you entered the MFA code, this may overwrite their change.',
} as const;

/** A change that the check finds harmless, such as one to a field that the form lacks, costs one attempt. */
const ATTEMPTS_MAX = 3;
const KEEPS_CHANGING = 'This object keeps changing, so nothing was written. Try again';

let current: Precondition | undefined;
/** Of the last check's reads, by resource. */
const etags = new Map<string, string>();

/** Also a 404 may have one. An external plugin's response has none. */
export function etagOf(result: unknown): string | undefined {
  if (result instanceof ApiError) return result.etag;
  return (result instanceof Response && result.headers.get('x-coffer-etag')) || undefined;
}

export const ifMatch = (etag: string): Readonly<Record<string, string>> => ({ 'x-coffer-if-match': etag });

/** Runs `check` before the write, and again after each of its dialogs. @throws ApiError */
export async function checkedWrite<T>(check: Precondition['check'], write: () => Promise<T>): Promise<T> {
  etags.clear();
  const before = promptCount();
  await check();
  current = { check, checkedAt: promptCount(), prompts: promptCount() > before };
  try {
    return await write();
  } finally {
    current = undefined;
  }
}

/** Runs a read, and keeps its ETag for the write of `checkedWrite`. @throws ApiError */
export async function notingEtag(resource: string, read: () => Promise<Response>): Promise<Response> {
  const response = read();
  const etag = await response.then(etagOf, etagOf);
  if (etag === undefined) etags.delete(resource);
  else etags.set(resource, etag);
  return response;
}

/** Gives the precondition to the first write of `checkedWrite`. Later ones would find that write's own change. */
export function withPrecondition<T>(resource: string, subject: string, send: Send<T>): Send<T> {
  const precondition = current;
  current = undefined;
  if (!precondition) return send;
  let attempts = 0;
  const checkAgain = async (hasMfaCode: boolean): Promise<void> => {
    // The write's code would expire during an approval, and a later code for the read would invalidate it.
    if (precondition.prompts && hasMfaCode) {
      if ((await promptUser({ ...UNCHECKED, subject })) === undefined) throw new Cancelled();
    } else if (promptCount() > precondition.checkedAt) await precondition.check();
    precondition.checkedAt = promptCount();
  };
  const sendChecked: Send<T> = async (headers) => {
    if (!precondition.prompts || !etags.has(resource)) await checkAgain(MFA_HEADER in headers);
    const expected = etags.get(resource);
    if (expected === undefined) return send(headers);
    try {
      return await send({ ...headers, ...ifMatch(expected) });
    } catch (error) {
      if (!detailOf(error, 'cas-mismatch')) throw error;
    }
    // Only the check can tell a conflict from a harmless change. It also reads the new ETag.
    await precondition.check();
    precondition.checkedAt = promptCount();
    attempts++;
    if (attempts >= ATTEMPTS_MAX) throw new ApiError(409, KEEPS_CHANGING);
    // The rejected write has spent its MFA code.
    return sendChecked(Object.fromEntries(Object.entries(headers).filter(([name]) => name !== MFA_HEADER)));
  };
  return sendChecked;
}
