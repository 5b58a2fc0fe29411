import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiResponse, DeniedOperation } from '@coffer/api-client';

/** A failure with its own exit code. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
  readonly code: number;
  /** What a policy refused, where the server can say why. */
  readonly denied: DeniedOperation | undefined;

  constructor(message: string, code = 2, denied?: DeniedOperation) {
    super(message);
    this.code = code;
    this.denied = denied;
  }
}

/** Puts what was tried before what went wrong: `Error listing policies: …`. */
export async function withErrorPrefix<T>(what: string, work: Promise<T>, code = 2): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw failure(what, error, code);
  }
}

/** What `withErrorPrefix` throws for what was thrown to it; a defect as it is. */
export function failure(what: string, error: unknown, code = 2): unknown {
  return error instanceof ApiError || error instanceof ConnectionError
    ? new CommandError(`${what}: ${error.message}`, code, error instanceof ApiError ? error.denied : undefined)
    : error;
}

/** Whether the server has the route, and nothing is there. `isMissing` also holds for an unknown route or namespace. */
export const isNotFound = (error: unknown): error is ApiError & { readonly body: ApiResponse } =>
  error instanceof ApiError && error.isMissing && error.body !== undefined && error.errors.length === 0;

/** @returns undefined if the server says that nothing is there @throws all other errors */
export async function unlessNotFound<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}
