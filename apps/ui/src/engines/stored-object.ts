import type { WarningDetail } from '@coffer/api-types';
import { ApiError } from '../api/api-error.ts';
import { askDeclared } from './ask-declared.ts';
import type { ObjectKind, Values } from './layouts/object-kind.ts';

export interface Reply<T = Values> {
  readonly data?: T | null;
  readonly warnings?: readonly string[] | null;
  readonly details?: readonly WarningDetail[];
}

/** A request whose result is needed at once. @throws ApiError, also where a control group holds it back */
export async function send<T = Values>(
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  body?: Values,
): Promise<Reply<T>> {
  return (await askDeclared<Reply<T>>(method, path, body)) ?? {};
}

/** As `send`, for a response that must have data. @throws ApiError */
export async function sendForData<T>(method: 'GET' | 'POST', path: string, body?: Values): Promise<T> {
  const { data } = await send<T>(method, path, body);
  if (!data) throw new ApiError(500, `${path} returned no data`);
  return data;
}

export interface StoredObject {
  /** By the field names of a write; undefined if the object does not exist. */
  readonly values: Values | undefined;
  readonly warnings: readonly string[];
}

/** @throws ApiError */
export async function readStored(path: string, { flatten }: ObjectKind): Promise<StoredObject> {
  try {
    const { data, warnings } = await send('GET', path);
    return { values: data ? (flatten?.(data) ?? data) : undefined, warnings: warnings ?? [] };
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return { values: undefined, warnings: [] };
    throw error;
  }
}
