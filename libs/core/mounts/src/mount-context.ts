import type { Clock, Log, MaybePromise, Random } from '@coffer/kernel';
import type { EngineType, MountContext, StorageView, SystemView } from '@coffer/sdk';
import type { Barrier } from '@coffer/barrier';
import type { Transactor } from '@coffer/storage';
import { refuseUnlisted } from '@coffer/core-engine-host';
import { MountView, ReadOnlyMountView } from '@coffer/core-records';
import { meterByName } from '@coffer/metrics';
import type { MountDuties } from './duties/mount-duties.ts';
import { storagePrefixOf } from './mount-record.ts';
import type { EventSender, Meter, MountEntry, OffLoop } from '@coffer/core-api';
import type { ParsingReader } from '@coffer/core-records';

export interface MountContextDeps {
  readonly barrier: ParsingReader & Pick<Barrier, 'derive' | 'derivationVersion'>;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly meter?: Meter;
  readonly offLoop: OffLoop;
  /** The mount's entry as it is now. */
  readonly entry: () => MountEntry;
  /** The type that serves it. */
  readonly engineType: () => EngineType;
  readonly system: SystemView;
  readonly signal: AbortSignal;
  readonly duties: MountDuties;
  readonly sendEvent: EventSender['send'];
}

/** The whole world of a mount, bound to its part of the store. */
export function mountContext(deps: MountContextDeps): MountContext {
  const entry = deps.entry();
  const prefix = storagePrefixOf(entry);
  // What an instance still does after its end must not write where another one is, or nothing any more.
  const transact = async <T>(body: (view: StorageView) => MaybePromise<T>): Promise<T> => {
    deps.signal.throwIfAborted();
    return deps.transactor.run((transaction) => body(new MountView(transaction, prefix)));
  };
  const { intents, tasks } = deps.duties;
  return {
    accessor: entry.accessor,
    uuid: entry.uuid,
    type: entry.type,
    path: () => (entry.table === 'auth' ? `auth/${deps.entry().path}` : deps.entry().path),
    options: () => deps.entry().options,
    view: new ReadOnlyMountView(deps.barrier, prefix),
    transact,
    intents: {
      record: async (kind, data) => {
        deps.signal.throwIfAborted();
        const type = deps.engineType();
        refuseUnlisted(type, 'intent', kind);
        return intents.record(
          kind,
          data,
          type.intentTypes?.find((each) => each.kind === kind),
        );
      },
      settle: (view, id) => intents.settle(view, id),
      abandon: (id, options) => intents.abandon(id, options),
    },
    tasks: {
      at: (view, kind, name, dueMs) => {
        refuseUnlisted(deps.engineType(), 'task', kind);
        return tasks.at(view, kind, name, dueMs);
      },
      cancel: (view, kind, name) => tasks.cancel(view, kind, name),
    },
    events: { send: (view, event) => deps.sendEvent(MountView.storeOf(view), deps.entry(), event) },
    clock: deps.clock,
    random: deps.random,
    log: deps.log,
    meter: meterByName(deps.meter),
    system: deps.system,
    signal: deps.signal,
    offLoop: (work, ...args) => deps.offLoop.run(work, args),
    derive: (purpose, length, version) =>
      deps.barrier.derive(`mount/${entry.uuid}/${purpose}`, length, version).reveal(),
    derivationVersion: () => deps.barrier.derivationVersion(),
  };
}
