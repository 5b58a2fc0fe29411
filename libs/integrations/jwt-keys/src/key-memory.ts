import { collection } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import type { KeyMemory, KeySet } from './remote-keys.ts';

/** A key set of an issuer, as it was fetched last, with the revision of the configuration that named the issuer. */
interface KnownKeys {
  readonly revision: string;
  readonly set: KeySet;
}

/** By the place of the set in the configuration. */
const knownKeys = collection<KnownKeys>('known-keys/');

/** Larger ones are fetched anew by each active node. In characters of JSON. */
const SET_MAX = 64 * 1024;

/** Keeps a key set in the store for the next active node. Strangers cause no writes: only a changed set is written. */
export function keyMemory(mount: MountContext, revision: string, place: number): KeyMemory {
  const name = String(place);
  const recall = async (): Promise<KeySet | undefined> => {
    const known = await knownKeys.get(mount.view, name);
    return known?.revision === revision ? known.set : undefined;
  };
  return {
    recall,
    async remember(set) {
      const text = JSON.stringify(set);
      if (text.length > SET_MAX || text === JSON.stringify(await recall())) return;
      await mount.transact((view) => knownKeys.put(view, name, { revision, set }));
    },
  };
}
