import { field } from './field.ts';

const rejected =
  'this mount does not rotate its root credentials on a schedule: call rotate-root from an external scheduler';

/**
 * Vault Enterprise's fields of a root configuration, for mounts that do not rotate their credentials by themselves.
 *
 * @deprecated No built-in engine uses it. Declare the fields in the plugin.
 */
export const unscheduledRotationFields = {
  rotation_period: field.duration('Interval between automatic rotations of the root credential.', { rejected }),
  rotation_schedule: field.string('Cron schedule for automatic rotation of the root credential.', { rejected }),
  rotation_window: field.duration('Time after a scheduled rotation within which it may still run.', { rejected }),
  rotation_policy: field.string('Name of the retry policy for automatic rotation.', { rejected }),
  disable_automated_rotation: field.bool('Suspends automatic rotation. This mount has no automatic rotation.'),
};

/**
 * What a read of such a configuration returns for these fields.
 *
 * @deprecated No built-in engine uses it. Declare the fields in the plugin.
 */
export const describeUnscheduledRotation = (isDisabled = false): Readonly<Record<string, unknown>> => ({
  rotation_period: 0,
  rotation_schedule: '',
  rotation_window: 0,
  rotation_policy: '',
  disable_automated_rotation: isDisabled,
});
