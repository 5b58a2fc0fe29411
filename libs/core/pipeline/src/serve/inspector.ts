import type { HeldRequest, Inspector, Route } from '@coffer/core-api';
import { RequestError, coerceFields } from '@coffer/sdk';
import type { ServingRun } from '../run.ts';
import { plainReader, rehearseRead } from './rehearsed-read.ts';

type Sent = Pick<HeldRequest, 'namespace' | 'operation' | 'data'>;

function rerouted(run: ServingRun, route: Route, { namespace, operation, data }: Sent): ServingRun | undefined {
  const { path, mount, captures, relativePath } = route;
  if (!path || mount.starting || mount.entry.external) return undefined;
  const request = { ...run.request, namespace, path: mount.prefix + relativePath, operation, data, headers: {} };
  const { values: fields } = coerceFields(path.fields, captures, data, true);
  return { ...run, route, path, request, fields };
}

export const inspectorOf = (run: ServingRun): Inspector => ({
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
