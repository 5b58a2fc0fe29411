import { assert } from '@coffer/kernel';
import { RequestError, protectionError } from '@coffer/sdk';
import type { MountLimits, ParameterFault, TokenParameters } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { isRouted } from '../run.ts';
import type { CallerRun, RoutedRun } from '../run.ts';
import { rerouted } from '../serve/inspector.ts';
import { comparedReader, rehearseRead } from '../serve/rehearsed-read.ts';

/**
 * Rejects the faults of an authorized request, except the limits that its mount already gives. Those remain unknown
 * parameters, of which the response warns. The lifetimes of a login are left to `rejectIgnoredLifetimes`.
 *
 * @throws ParameterError
 */
export async function rejectIgnoredLimits(run: CallerRun, faults: readonly ParameterFault[]): Promise<void> {
  assert(isRouted(run), 'a request with ignored limits has valid fields');
  // The server cannot read an external plugin's objects, so it would take each of them for a new one.
  if (run.route.mount.entry.external) throw protectionError(faults);
  if (!run.path.login)
    await run.services.transactor.run((transaction) => rejectHarmful(faults, mountLimits(run, transaction)));
  else if (faults.some(({ isHarmless }) => !isHarmless)) throw protectionError(faults);
}

/**
 * Rejects a login that asks for a shorter lifetime than its token has. Call it once nothing else refuses the login,
 * since the result tells about a user or a role.
 *
 * @throws ParameterError
 */
export async function rejectIgnoredLifetimes(
  run: RoutedRun,
  transaction: Transaction,
  parameters: TokenParameters,
): Promise<void> {
  if (!run.ignoredLimits) return;
  const mount = mountLimits(run, transaction);
  const { ttlSeconds, periodSeconds, explicitMaxTtlSeconds } = parameters;
  const bounds = [mount.maxTtlSeconds, parameters.maxTtlSeconds, explicitMaxTtlSeconds];
  const bound = Math.min(...bounds.filter((seconds) => seconds > 0));
  await rejectHarmful(run.ignoredLimits, {
    ...mount,
    defaultTtlSeconds: Math.min(periodSeconds || ttlSeconds || mount.defaultTtlSeconds, bound),
    maxTtlSeconds: periodSeconds > 0 ? explicitMaxTtlSeconds : bound,
  });
}

async function rejectHarmful(faults: readonly ParameterFault[], limits: MountLimits): Promise<void> {
  const harmful: ParameterFault[] = [];
  for (const fault of faults) if (!(await fault.isHarmless?.(limits))) harmful.push(fault);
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
