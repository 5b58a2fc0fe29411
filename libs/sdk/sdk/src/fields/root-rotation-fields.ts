import { field } from './field.ts';

const rejected =
  'root credentials of this mount are not rotated on a schedule: call rotate-root from a job of your own';

/** Vault Enterprise's fields of a root configuration, for mounts that do not rotate their credentials by themselves. */
export const unscheduledRotationFields = {
  rotation_period: field.duration('How often the root credential is rotated.', { rejected }),
  rotation_schedule: field.string('When the root credential is rotated, as in cron.', { rejected }),
  rotation_window: field.duration('How long after a scheduled time it may still be rotated.', { rejected }),
  rotation_policy: field.string('Name of the policy for retries of a rotation.', { rejected }),
  disable_automated_rotation: field.bool('Suspends scheduled rotation, of which this mount has none.'),
};

/** What a read of such a configuration returns for these fields. */
export const describeUnscheduledRotation = (isDisabled = false): Readonly<Record<string, unknown>> => ({
  rotation_period: 0,
  rotation_schedule: '',
  rotation_window: 0,
  rotation_policy: '',
  disable_automated_rotation: isDisabled,
});
