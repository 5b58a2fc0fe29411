/* Reading the object of a write, in the write's transaction and without effects. */
import { askEngine } from '@coffer/core-engine-host';
import { RequestError } from '@coffer/sdk';
import type { FieldValues, Fields, RequestContext } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { RoutedRun, ServingRun } from '../run.ts';
import { runsWhere } from '../runs-where.ts';
import { contextFor } from './request-context.ts';

type Reader<T> = (engine: unknown, fields: FieldValues<Fields>, context: RequestContext) => T | Promise<T>;

/** The path's read handler, unless it may have effects: it needs the active node, or also serves a write. */
export function plainReader({ path, route }: RoutedRun): ServingRun['declared']['handler'] | undefined {
  const { read, update, patch, delete: remove } = path.operations;
  if (!read || route.mount.entry.external || runsWhere(read.runs, 'read') !== 'any') return undefined;
  return [update, patch, remove].some((write) => write?.handler === read.handler) ? undefined : read.handler;
}

/** The handler that a write repeats the read with; undefined if the path has none. */
export function comparedReader(run: RoutedRun): ServingRun['declared']['handler'] | undefined {
  const { read } = run.path.operations;
  return read?.comparedBy === true ? read.handler : (read?.comparedBy ?? plainReader(run));
}

/**
 * The caller may lack the right to read, so it must not see the result.
 *
 * @returns also the reader's error, since some paths report a missing object that way
 */
export async function rehearseRead<T>(
  run: RoutedRun,
  tx: Transaction,
  read: Reader<T>,
): Promise<T | RequestError | undefined> {
  const { mount } = run.route;
  const outside = (): Promise<never> => Promise.reject(new RequestError('internal', 'a target must only read'));
  const context: RequestContext = { ...contextFor(run, tx, []), operation: 'read', outside };
  let result: T | undefined;
  try {
    await tx.rehearse(async () => {
      result = await askEngine(mount, () => read(mount.engine, run.fields, context));
    });
  } catch (error) {
    if (!(error instanceof RequestError) || error.status > 500) throw error;
    return error;
  }
  return result;
}
