import type { NewToken, RootOrigin } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';

/** A token that may do everything, for ever. @param id undefined: a random one */
export const rootToken = (id: string | undefined, origin: RootOrigin): NewToken => ({
  namespace: ROOT_NAMESPACE,
  ...(id === undefined ? {} : { id }),
  policies: ['root'],
  path: `auth/token/${origin}`,
  metadata: null,
  displayName: origin === 'root' ? 'root' : 'token',
  type: 'service',
  ttlSeconds: 0,
  explicitMaxTtlSeconds: 0,
  periodSeconds: 0,
  renewable: false,
  numUses: 0,
  boundCidrs: [],
  role: '',
  entityId: '',
});
