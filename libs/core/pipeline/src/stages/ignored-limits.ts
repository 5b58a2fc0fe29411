import { assert } from '@coffer/kernel';
import { RequestError, protectionError } from '@coffer/sdk';
import type { MountLimits, ParameterFault } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { isRouted } from '../run.ts';
import type { CallerRun, RoutedRun } from '../run.ts';
import { rerouted } from '../serve/inspector.ts';
import { comparedReader, rehearseRead } from '../serve/rehearsed-read.ts';

/**
 * Rejects the faults of an authorized request, except the limits that its mount already gives. Those remain unknown
 * parameters, of which the response warns.
 *
 * @throws ParameterError
 */
export async function rejectIgnoredLimits(run: CallerRun, faults: readonly ParameterFault[]): Promise<void> {
  assert(isRouted(run), 'a request with ignored limits has valid fields');
  const harmful = await run.services.transactor.run(async (transaction) => {
    const limits = mountLimits(run, transaction);
    const remaining: ParameterFault[] = [];
    for (const fault of faults) if (!(await fault.isHarmless?.(limits))) remaining.push(fault);
    return remaining;
  });
  if (harmful.length > 0) throw protectionError(harmful);
}

function mountLimits(run: RoutedRun, transaction: Transaction): MountLimits {
  const { mount } = run.route;
  const { namespace } = run.request;
  return {
    defaultTtlSeconds: mount.context.system.defaultLeaseTtlSeconds(),
    maxTtlSeconds: mount.context.system.maxLeaseTtlSeconds(),
    async read(relativePath) {
      const route = run.services.router.route(namespace, mount.prefix + relativePath);
      const reading = route && rerouted(run, route, { namespace, operation: 'read', data: {} });
      const read = reading && comparedReader(reading);
      const response = read && (await rehearseRead(reading, transaction, read));
      return response instanceof RequestError ? undefined : response?.data;
    },
  };
}
