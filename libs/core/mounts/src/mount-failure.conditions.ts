import type { ConditionType, Finding, LiveMount } from '@coffer/core-api';
import { isPromise, loopShare, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { MountService } from './mount-service.ts';

type Inspect = (mount: LiveMount, service: MountService) => MaybePromise<Finding | undefined>;

/** A namespace stays loaded while it has a mount with tasks, an external plugin or a tainted mount. */
export const eachMount = (inspect: Inspect) => async (service: MountService) => {
  const findings: Finding[] = [];
  for (const mount of await service.loaded()) {
    const result = inspect(mount, service);
    const finding = isPromise(result) ? await result.finally(loopShare) : result;
    if (finding) findings.push({ ...finding, namespace: mount.entry.namespace, path: mount.prefix });
  }
  return findings;
};

export const mountUnavailable: ConditionType<MountService> = {
  code: 'mount-unavailable',
  severity: 'warning',
  scope: 'namespace',
  effect: 'Requests to the mount fail, and its leases cannot be revoked.',
  remedy: "Fix the cause in the active node's log, such as a missing plugin file. The command then starts the mount.",
  runbook: 'operations/runbooks.md#a-mount-is-unavailable',
  detect: eachMount(({ prefix, unavailable, type, engine }) =>
    whenReady(unavailable !== undefined || type.external?.hasFailed(engine), (hasFailed): Finding | undefined =>
      hasFailed
        ? { message: `The mount ${prefix} does not start.`, command: ['coffer plugin reload', `-mounts=${prefix}`] }
        : undefined,
    ),
  ),
};

export const mountTainted: ConditionType<MountService> = {
  code: 'mount-tainted',
  severity: 'warning',
  scope: 'namespace',
  effect: 'The mount serves no requests, and its credentials may still be valid.',
  remedy: 'Make sure that the mount is to be deleted with its data, and that its leases can be revoked.',
  runbook: 'operations/operating.md#moving-and-disabling-mounts',
  detect: eachMount(({ prefix, entry: { tainted, uuid, table, path } }, service) => {
    if (!tainted || service.isChanging(uuid)) return undefined;
    const command = [`coffer ${table === 'auth' ? table : 'secrets'} disable`, '--', path] as const;
    return { message: `Disabling the mount ${prefix} has failed or was interrupted.`, command };
  }),
};

export const taskFailing: ConditionType<MountService> = {
  code: 'task-failing',
  severity: 'warning',
  scope: 'namespace',
  effect: 'Rotations or other scheduled work of the mount are overdue.',
  remedy: "Fix the cause in the active node's log. sys/tasks/failing lists the tasks, which retry within 5 minutes.",
  runbook: 'operations/runbooks.md#an-external-service-is-unavailable',
  detect: eachMount(({ prefix, entry, type }, service) =>
    whenReady(type.taskTypes && service.duties(entry.uuid)?.tasks.failedSinceMs(), (times) => {
      if (!times?.length) return undefined;
      const sinceMs = times.reduce((a, b) => Math.min(a, b));
      return { sinceMs, message: `The last attempt failed for ${String(times.length)} of the tasks of ${prefix}.` };
    }),
  ),
};
