import type { Log } from '@coffer/kernel';
import type { Activity, Identity, LeaseConfirmation, PolicyStore, Router, WrappingImport } from '@coffer/core-api';
import type { TokenService } from '../token-service.ts';

/** What the paths below `auth/token/` ask of the core; functions, since the engine is declared before they are made. */
export interface TokenEngineDeps {
  readonly tokens: () => TokenService;
  readonly activity: () => Pick<Activity, 'lastUseMs'>;
  readonly policies: () => Pick<PolicyStore, 'get' | 'narrows' | 'snapshotOf'>;
  readonly identity: () => Pick<
    Identity,
    'entity' | 'linkedIds' | 'entityForLogin' | 'followLogin' | 'isBarred' | 'policiesOf' | 'resolve'
  >;
  readonly leases: () => Pick<LeaseConfirmation, 'confirmRevocation'>;
  readonly router: () => Router;
  readonly wrapping: () => WrappingImport;
  readonly log: Log;
}
