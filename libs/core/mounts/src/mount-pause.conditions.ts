import type { ConditionType } from '@coffer/core-api';
import { END_COMMANDS, isRotation } from '@coffer/core-records';
import { describeItem } from './import-left-behind.ts';
import { eachMount } from './mount-failure.conditions.ts';
import type { MountService } from './mount-service.ts';

export const importHold: ConditionType<MountService> = {
  code: 'import-hold',
  severity: 'warning',
  scope: 'cluster',
  effect: 'The mounts issue, revoke and rotate no external credentials.',
  remedy:
    'Finish the import, and stop each source that "coffer operator import status" lists. ' +
    'The cut-over is final, and needs a root token.',
  runbook: 'getting-started/migrate-from-vault.md#cut-over',
  detect: async ({ hold }) => {
    const count = await hold.count();
    const message = `An import has staged ${String(count)} of the mounts until its cut-over.`;
    return count > 0 ? [{ message, command: [END_COMMANDS['import-hold'], '-yes'] }] : [];
  },
  affects: async ({ hold }, within) => (await hold.mounts()).some(({ path }) => path.startsWith(within.path)),
};

export const importLeftBehind: ConditionType<MountService> = {
  code: 'import-left-behind',
  severity: 'warning',
  scope: 'cluster',
  effect: 'Coffer does not serve these objects, and never revokes these leases.',
  remedy:
    'Follow the remedy in the message. Run the command only if you did so by hand, or no longer need the objects.',
  runbook: 'getting-started/migrate-from-vault.md#what-stays-behind',
  detect: async ({ hold }) =>
    [...Map.groupBy(await hold.leftBehind(false), ({ source }) => source)].flatMap(([source, all]) =>
      [...Map.groupBy(all, ({ component }) => component)].map(([component, items]) => ({
        message: `An import left behind, in ${component}: ${items.map(describeItem).join('; ')}`,
        path: 'sys/import-hold',
        command: ['coffer write', `sys/import-left-behind/${source}`, `accept=${component}`] as const,
      })),
    ),
};

export const rotationPostponed: ConditionType<MountService> = {
  code: 'rotation-postponed',
  severity: 'warning',
  scope: 'namespace',
  effect: 'Credentials and keys stay in use beyond their rotation period.',
  remedy: 'Reconnect a DR secondary, or revoke one that is lost. The rotations then run within 5 minutes.',
  runbook: 'operations/paused-work.md#reasons',
  detect: eachMount(({ prefix, entry, type }, service) => {
    const duties = type.taskTypes?.some(isRotation) ? service.duties(entry.uuid) : undefined;
    return duties?.tasks.postponedSinceMs().then((times) => {
      const message = `No DR secondary confirms writes, which delays ${String(times.length)} of the rotations of ${prefix}.`;
      return times.length > 0 ? { message, sinceMs: times.reduce((a, b) => Math.min(a, b)) } : undefined;
    });
  }),
};
