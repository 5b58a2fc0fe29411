import type { Acl, Principal, TokenEntry } from '@coffer/core-api';
import { NO_ENTITY } from '@coffer/core-authorizer';

export const principalWith = (
  acl: Acl,
  token = {} as TokenEntry,
  router: Principal['router'] = { route: () => undefined },
): Principal => ({ token, entity: NO_ENTITY, acl, router, connection: {} });
