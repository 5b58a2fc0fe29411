import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { Random } from '@coffer/kernel';
import type { Transactor } from '@coffer/storage';

const STATE_KEY = 'core/state';

/** What the core keeps for a built-in mount, and a plugin has to keep itself. */
export interface MountState {
  /** For `MountContext.derive`, in base64. */
  readonly derivationKey: string;
  /** See `EngineType.dataVersion`. */
  readonly dataVersion: number | undefined;
}

/** Creates it at the first start of a mount. */
export const loadState = (transactor: Transactor, random: Random, dataVersion?: number): Promise<MountState> =>
  transactor.run(async (transaction) => {
    const stored = (await transaction.getParsed(STATE_KEY, parseFrozen)) as MountState | undefined;
    if (stored) return stored;
    const state = { derivationKey: Buffer.from(random.bytes(32)).toString('base64'), dataVersion };
    transaction.put(STATE_KEY, encodeJson(state));
    return state;
  });

export const storeState = (transactor: Transactor, state: MountState): Promise<void> =>
  transactor.run((transaction) => transaction.put(STATE_KEY, encodeJson(state)));
