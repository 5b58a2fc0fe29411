/**
 * No record is forgotten. An intent answers for it while it is added. Intents end with their task, and an order takes
 * many tasks: so the transaction that settles the intent notes the record in `laid`, and the one that ends the order
 * plans its removal.
 */
import { RequestError, collection, defineIntent, defineTask } from '@coffer/sdk';
import type { MountContext, StorageView } from '@coffer/sdk';
import type { DnsProvider, ProviderSettings, TxtRecord } from './dns/dns-provider.ts';
import { rfc2136 } from './dns/rfc2136.ts';
import { configOf, providers } from './records.ts';
import type { Acme } from './records.ts';

/** The records of one order. */
export interface Laid {
  readonly orderId: string;
  readonly provider: string;
  /** As they were: the provider may be deleted, or name another server, before the records are removed. */
  readonly settings: ProviderSettings;
  readonly records: readonly TxtRecord[];
}

/** By the id of their order. */
export const laid = collection<Laid>('laid/');

/** Less than the core waits for `cleanUp`. */
const CLEAN_UP_MS = 45_000;

export async function providerOf(mount: MountContext, settings: ProviderSettings): Promise<DnsProvider> {
  const { allowedAddresses } = await configOf(mount);
  if (settings.type === 'rfc2136') return rfc2136(settings, mount, allowedAddresses);
  // AWS's library is large, and most mounts never need it.
  return (await import('./dns/route53.ts')).route53(settings, mount, allowedAddresses);
}

const placeOf = (settings: ProviderSettings): string =>
  `${settings.zone} ${settings.type === 'rfc2136' ? settings.server : `${settings.endpoint} ${settings.hostedZoneId}`}`;

/** With the provider's present credentials, if it still stands for the same zone at the same server. */
async function providerFor(mount: MountContext, { provider, settings }: Laid): Promise<DnsProvider> {
  const present = await providers.get(mount.view, provider);
  return providerOf(mount, present && placeOf(present) === placeOf(settings) ? present : settings);
}

async function remove(mount: MountContext, which: Laid, signal: AbortSignal): Promise<void> {
  await (await providerFor(mount, which)).remove(which.records, signal);
}

export const addingRecords = defineIntent('txt-records', {
  undo: ({ mount, zones }: Acme, begun: Laid, signal) =>
    zones.run(placeOf(begun.settings), async () => {
      // The next active node goes on with the same order, and needs the same records.
      const noted = await laid.get(mount.view, begun.orderId);
      const kept = noted && placeOf(noted.settings) === placeOf(begun.settings) ? noted.records : [];
      const records = begun.records.filter(({ value }) => !kept.some((record) => record.value === value));
      if (records.length > 0) await remove(mount, { ...begun, records }, signal);
    }),
});

export const removingRecords = defineTask('remove-records', {
  work: 'maintenance',
  run: async ({ mount, zones }: Acme, orderId, { signal }) => {
    const found = await laid.get(mount.view, orderId);
    if (!found) return;
    await zones.run(placeOf(found.settings), async () => {
      await remove(mount, found, signal);
      await mount.transact((view) => laid.delete(view, orderId));
    });
  },
});

/** Whether the order still goes on; if not, its records are removed when the task ends. */
type IsWanted = (view: StorageView) => Promise<boolean>;

/**
 * Adds records, in a task. Only one step waits for a zone: a server that hangs would else hold all steps of the mount.
 *
 * @returns false where another step came first, and nothing was done
 */
export async function lay(acme: Acme, wanted: Laid, signal: AbortSignal, isWanted: IsWanted): Promise<boolean> {
  const place = placeOf(wanted.settings);
  if (acme.adding.has(place)) return false;
  acme.adding.add(place);
  await layInTurn(acme, wanted, signal, isWanted).finally(() => acme.adding.delete(place));
  return true;
}

function layInTurn({ mount, zones }: Acme, wanted: Laid, signal: AbortSignal, isWanted: IsWanted): Promise<void> {
  return zones.run(placeOf(wanted.settings), async () => {
    signal.throwIfAborted();
    const provider = await providerFor(mount, wanted);
    const intent = await addingRecords.record(mount, wanted);
    try {
      await provider.add(wanted.records, signal);
    } catch (error) {
      // Nothing was added, and the server would refuse the removal for ever.
      if (error instanceof RequestError && error.code === 'bad-request')
        await mount.transact((view) => intent.settle(view));
      else intent.abandon({ mayStillHappen: true });
      throw error;
    }
    await mount.transact(async (view) => {
      if (!(await isWanted(view))) return;
      laid.put(view, wanted.orderId, wanted);
      intent.settle(view);
    });
  });
}

/** Before the mount goes. A name server that is gone for good must not keep it: the log names what is left. */
export async function removeAll({ mount, zones }: Acme, ended: AbortSignal): Promise<void> {
  const signal = AbortSignal.any([ended, AbortSignal.timeout(CLEAN_UP_MS)]);
  const removeOne = async (orderId: string): Promise<void> => {
    const found = await laid.get(mount.view, orderId);
    try {
      if (found) await zones.run(placeOf(found.settings), () => remove(mount, found, signal));
    } catch (error) {
      const names = found?.records.map(({ name }) => name).join(', ');
      mount.log.error('failed to delete TXT records while disabling the mount: delete them manually', { names, error });
    }
  };
  await Promise.all((await laid.list(mount.view)).map(removeOne));
}
