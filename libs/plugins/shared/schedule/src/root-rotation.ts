import { isDeepStrictEqual } from 'node:util';
import { badRequest, defineTask, field } from '@coffer/sdk';
import type {
  FieldValues,
  MountContext,
  ReadableView,
  RecordedIntent,
  RequestContext,
  StorageView,
  TaskType,
} from '@coffer/sdk';
import { describeRotation, hasMissedWindow, nextRotationMs, rotationOf } from './rotation.ts';
import type { Rotation } from './rotation.ts';

/** The members of a mount's stored configuration that schedule the rotation of its root credential. */
export interface RootSchedule {
  readonly rootRotation?: Rotation | undefined;
  readonly rotationIsDisabled?: boolean | undefined;
}

/** Fields of a configuration whose credential can be rotated on a schedule. */
export const rootRotationFields = {
  rotation_period: field.duration('Interval between automatic rotations of the root credential; 0 for none.'),
  rotation_schedule: field.string('Cron schedule, in UTC, for automatic rotation of the root credential.'),
  rotation_window: field.duration('Time after a scheduled rotation within which it may still run.'),
  rotation_policy: field.string('Name of the retry policy for automatic rotation.', {
    rejected: 'a failed rotation is retried until it succeeds or rotation_window ends',
  }),
  disable_automated_rotation: field.bool('Suspends automatic rotation, and keeps its schedule.'),
};

/** The former schedule, with the fields that were sent in place of it. @throws RequestError `bad-request` */
export const applyRootRotationFields = (
  sent: FieldValues<typeof rootRotationFields>,
  before: RootSchedule | undefined,
): RootSchedule => ({
  rootRotation: rotationOf(sent, before?.rootRotation),
  rotationIsDisabled: sent.disable_automated_rotation ?? before?.rotationIsDisabled ?? false,
});

/** What a read of the configuration returns for these fields. */
export const describeRootRotation = (schedule: RootSchedule): Readonly<Record<string, unknown>> => ({
  rotation_period: 0,
  rotation_schedule: '',
  rotation_window: 0,
  rotation_policy: '',
  ...(schedule.rootRotation && describeRotation(schedule.rootRotation)),
  disable_automated_rotation: schedule.rotationIsDisabled ?? false,
});

/** What a rotation needs of the request or the task that runs it. */
export type RotationContext = Pick<RequestContext, 'outside'>;

/** Stores a new credential, in the transaction that settles the intents of its rotation. */
export type StoreCredential<T = unknown> = (view: StorageView) => Promise<T>;

export interface RootRotationSpec<E, C extends RootSchedule> {
  readonly configOf: (view: ReadableView) => Promise<C | undefined>;
  /** The fields that hold the credential, for errors: `binddn and bindpass`. */
  readonly credential: string;
  readonly hasCredential: (config: C) => boolean;
  /** Does what `rotate-root` does. @returns the last step, unless it has stored the credential itself */
  readonly rotate: (
    engine: E,
    context: RotationContext & { readonly signal: AbortSignal },
  ) => Promise<StoreCredential | void>;
}

/** One of `taskTypes`. */
export interface RootRotation<E, C> extends TaskType<E> {
  /**
   * Schedules or cancels the next rotation. Call it in each transaction that writes or deletes the configuration.
   *
   * @throws RequestError `bad-request` for a schedule without a credential
   */
  reschedule(engine: E, view: StorageView, before: C | undefined, after: C | undefined): Promise<void>;
}

const NAME = 'config';

const activeRotation = (schedule: RootSchedule | undefined): Rotation | undefined =>
  schedule?.rotationIsDisabled ? undefined : schedule?.rootRotation;

/**
 * Declares the scheduled rotation of a mount's root credential. It is a task, so it survives a failover, waits in an
 * imported mount until the cut-over, and is retried, logged and counted when it fails.
 */
export function defineRootRotation<E extends { readonly mount: MountContext }, C extends RootSchedule>(
  spec: RootRotationSpec<E, C>,
): RootRotation<E, C> {
  const scheduleNext = async (mount: MountContext, view: StorageView, rotation: Rotation | undefined): Promise<void> =>
    rotation
      ? task.at(mount, view, NAME, nextRotationMs(rotation, mount.clock.nowMs()))
      : task.cancel(mount, view, NAME);

  const task = defineTask('root-rotation', {
    async run(engine: E, _name, { dueMs, signal }): Promise<void> {
      const { mount } = engine;
      const rotation = activeRotation(await spec.configOf(mount.view));
      if (!rotation) return;
      const intents: RecordedIntent[] = [];
      const outside: RotationContext['outside'] = (intent, work) =>
        work(async (data) => void intents.push(await intent.record(mount, data)), signal);
      const isLate = hasMissedWindow(rotation, dueMs, mount.clock.nowMs());
      const store = isLate ? undefined : await spec.rotate(engine, { outside, signal });
      await mount.transact(async (view) => {
        if (store) await store(view);
        for (const intent of intents) intent.settle(view);
        await scheduleNext(mount, view, activeRotation(await spec.configOf(view)));
      });
      if (isLate) mount.log.warn('root credential rotation missed its window; waiting for the next scheduled time');
      else mount.log.info('rotated the root credential');
    },
  });

  return {
    ...task,
    async reschedule({ mount }, view, before, after): Promise<void> {
      const rotation = activeRotation(after);
      if (after && rotation && !spec.hasCredential(after))
        throw badRequest(
          `rotation_period and rotation_schedule require ${spec.credential}: there is no credential to rotate`,
        );
      // Otherwise a tool that writes the same configuration every hour would postpone the rotation forever.
      if (!isDeepStrictEqual(rotation, activeRotation(before))) await scheduleNext(mount, view, rotation);
    },
  };
}
