import type { HeldRequest, Inspector, Route } from '@coffer/core-api';
import { RequestError, coerceFields } from '@coffer/sdk';
import type { RoutedRun } from '../run.ts';
import { plainReader, rehearseRead } from './rehearsed-read.ts';

type Sent = Pick<HeldRequest, 'namespace' | 'operation' | 'data'>;

/** The run as another request. Undefined unless a built-in engine serves that route. */
export function rerouted(run: RoutedRun, route: Route, { namespace, operation, data }: Sent): RoutedRun | undefined {
  const { path, mount, captures, relativePath } = route;
  if (!path || mount.starting || mount.entry.external) return undefined;
  const request = { ...run.request, namespace, path: mount.prefix + relativePath, operation, data, headers: {} };
  const { values: fields } = coerceFields(path.fields, captures, data, true);
  return { ...run, route, path, request, fields };
}

export const inspectorOf = (run: RoutedRun): Inspector => ({
  async read(tx, route, namespace, decision) {
    const reading = rerouted({ ...run, decision }, route, { namespace, operation: 'read', data: {} });
    const read = reading && plainReader(reading);
    const response = read && (await rehearseRead(reading, tx, read));
    return response instanceof RequestError ? undefined : response?.data;
  },
  async review(tx, route, held) {
    const writing = rerouted(run, route, held);
    const review = writing?.path.review && (await rehearseRead(writing, tx, writing.path.review));
    return review instanceof RequestError ? undefined : review;
  },
});
