/* A write rests on a read, which grows old while a dialog is open. It carries that read's ETag, or reads again. */
import { ApiError } from './api-error.ts';
import { promptCount } from './prompts.ts';
import type { Send } from './step-up.ts';

interface Precondition {
  /** Reads again. @throws ApiError if the write would now overwrite somebody's change */
  readonly check: () => Promise<unknown>;
  /** `promptCount` after the last check. */
  checkedAt: number;
}

let current: Precondition | undefined;
/** Of the last check's reads that took an approval or an MFA code, by resource. */
const etags = new Map<string, string>();

/** Also a 404 may have one. None during an upgrade, or from an external plugin. */
export function etagOf(result: unknown): string | undefined {
  if (result instanceof ApiError) return result.etag;
  return (result instanceof Response && result.headers.get('x-coffer-etag')) || undefined;
}

export const ifMatch = (etag: string): Readonly<Record<string, string>> => ({ 'x-coffer-if-match': etag });

/** Runs `check` before the write, and again after each of its dialogs. @throws ApiError */
export async function checkedWrite<T>(check: Precondition['check'], write: () => Promise<T>): Promise<T> {
  etags.clear();
  await check();
  current = { check, checkedAt: promptCount() };
  try {
    return await write();
  } finally {
    current = undefined;
  }
}

/** Runs a read. If it opens a dialog, its ETag saves `checkedWrite` from repeating it. @throws ApiError */
export async function notingEtag(resource: string, read: () => Promise<Response>): Promise<Response> {
  const before = promptCount();
  const response = read();
  const etag = await response.then(etagOf, etagOf);
  if (etag !== undefined && promptCount() > before) etags.set(resource, etag);
  return response;
}

/** Gives the precondition to the first write of `checkedWrite`. Later ones would find that write's own change. */
export function withPrecondition<T>(resource: string, send: Send<T>): Send<T> {
  const precondition = current;
  current = undefined;
  if (!precondition) return send;
  const etag = etags.get(resource);
  if (etag !== undefined) return (headers) => send({ ...headers, ...ifMatch(etag) });
  return async (headers) => {
    if (promptCount() > precondition.checkedAt) await precondition.check();
    precondition.checkedAt = promptCount();
    return send(headers);
  };
}
