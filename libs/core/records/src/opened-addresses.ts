import { singleton } from '@coffer/sdk';

/** Its place in the store: one for all namespaces, beside the keys of any mount. */
export const OPENED_ADDRESSES_PREFIX = 'sys/';

/** Blocks of private addresses that mounts of namespaces may allow themselves. */
export const openedAddresses = singleton<{ readonly blocks: readonly string[] }>('config/internal-addresses');
