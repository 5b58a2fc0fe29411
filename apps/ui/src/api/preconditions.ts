/* A write rests on a read. It carries that read's ETag, so the server rejects it if the object has changed since. */
import { ApiError, Cancelled, detailOf } from './api-error.ts';
import { promptUser } from './prompts.ts';
import { MFA_HEADER } from './step-up.ts';
import type { Send } from './step-up.ts';

/** Reads the object of a write. @throws ApiError if the write would overwrite a change that the user has not seen */
type Check = () => Promise<unknown>;

/** A change that the check finds harmless, such as one to a field that the form lacks, costs one attempt. */
const ATTEMPTS_MAX = 3;
const KEEPS_CHANGING = 'This object keeps changing, so nothing was written. Try again, or write it with the CLI';
const NO_ETAG =
  "The server cannot make this write conditional, so it could overwrite somebody else's change. If an upgrade is in " +
  'progress, finalize it first. Otherwise, write it with the CLI';

let current: Check | undefined;
/** Of the last check's reads, by resource. */
const etags = new Map<string, string>();

/** The error of a read that finds nothing may have one too. */
export function etagOf(result: unknown): string | undefined {
  if (result instanceof ApiError) return result.etag;
  return (result instanceof Response && result.headers.get('x-coffer-etag')) || undefined;
}

/** The header of a conditional write, for the ETags of its objects. @throws ApiError 409 if a read had no ETag */
export function ifMatch(...expected: readonly (string | undefined)[]): Readonly<Record<string, string>> {
  if (expected.includes(undefined)) throw new ApiError(409, NO_ETAG);
  return { 'x-coffer-if-match': expected.join(', ') };
}

/** Why an edit is not saved for a user who sees its object only elsewhere, such as in a list. */
export const readRequired = (path: string): ApiError =>
  new ApiError(
    409,
    `Without read on ${path}, this could overwrite somebody else's change. Ask for that capability, or write it ` +
      'with the CLI',
  );

/**
 * Asks before a write to an object that the user's policies do not let them read.
 *
 * @param names the keys or fields that it writes
 * @throws Cancelled
 */
export async function confirmBlindWrite(path: string, names: readonly string[]): Promise<void> {
  const replaced = names.length > 0 ? names.join(', ') : 'its settings';
  const answer = await promptUser({
    kind: 'confirm',
    subject: `write ${path}`,
    title: 'Replace values that you cannot see?',
    action: 'Replace unseen',
    takesAway: true,
    text: `You may not read ${path}. If it exists, this replaces ${replaced}, including any change by somebody else.`,
  });
  if (answer === undefined) throw new Cancelled();
}

/**
 * Runs `check`, and makes the first request of `write` conditional on what it has read at the same path.
 *
 * @throws ApiError; 409 without a write if the check has read no ETag there
 */
export async function checkedWrite<T>(check: Check, write: () => Promise<T>): Promise<T> {
  etags.clear();
  await check();
  current = check;
  try {
    return await write();
  } finally {
    current = undefined;
  }
}

/**
 * Repeats a read-modify-write for as long as somebody else's write comes between its read and its conditional write.
 * Unlike `checkedWrite`, it lets each attempt compute a new body.
 *
 * @throws ApiError
 */
export async function retryOnConflict<T>(readAndWrite: () => Promise<T>): Promise<T> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    try {
      return await readAndWrite();
    } catch (error) {
      if (!detailOf(error, 'cas-mismatch')) throw error;
    }
  }
  throw new ApiError(409, KEEPS_CHANGING);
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
export function withPrecondition<T>(resource: string, send: Send<T>): Send<T> {
  const check = current;
  current = undefined;
  if (!check) return send;
  let attempts = 0;
  const sendChecked: Send<T> = async (headers) => {
    const condition = ifMatch(etags.get(resource));
    try {
      return await send({ ...headers, ...condition });
    } catch (error) {
      if (!detailOf(error, 'cas-mismatch')) throw error;
    }
    // Only the check can tell a conflict from a harmless change. It also reads the new ETag.
    await check();
    attempts++;
    if (attempts >= ATTEMPTS_MAX) throw new ApiError(409, KEEPS_CHANGING);
    // The rejected write has spent its MFA code.
    return sendChecked(Object.fromEntries(Object.entries(headers).filter(([name]) => name !== MFA_HEADER)));
  };
  return sendChecked;
}
