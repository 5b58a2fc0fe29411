import type { SimulatedIdentity, TokenRoles } from './access-review.ts';
import type { AuditBroker, AuditLogs } from './audit.ts';
import type { Authorizer } from './authorization.ts';
import type { Clients } from './clients.ts';
import type { Dependents } from './dependents.ts';
import type { EventSender } from './events.ts';
import type { ExternalPlugins } from './external-plugins.ts';
import type {
  BatchTokenLeases,
  LeaseConfirmation,
  LeaseManager,
  LeasesByHolder,
  LeasesByPath,
  LeasesByToken,
  SessionTermination,
  TokensByPath,
} from './leases.ts';
import type { Mounts, RoutingTable } from './mount-table.ts';
import type { NamespaceTree } from './namespaces.ts';
import type { Owners } from './owners.ts';
import type { PolicyStore } from './policies.ts';
import type { SecondFactor } from './second-factor.ts';
import type { StepUpMfa } from './step-up-mfa.ts';
import type { Activity, Identity, Passwords, Quotas, Wrapping } from './services.ts';
import type { TenantQuotas } from './tenant-quotas.ts';
import type {
  TokenBelongings,
  TokenLineage,
  TokenTrees,
  TokenRenewals,
  TokenRenewer,
  TokenStore,
  TokenTaker,
  TokenWithdrawals,
  WrappingImport,
} from './tokens.ts';
import type { ManagedKeyRegistry } from './managed-keys.ts';

/**
 * The parts that other parts call, by name, as these know them. A feature that others call adds itself with `declare
 * module`, so only packages that import it can name it.
 */
export interface KnownParts {
  readonly activity: Activity & TokenBelongings;
  readonly audit: AuditLogs & AuditBroker;
  readonly authorizer: Authorizer;
  readonly clients: Clients;
  readonly dependents: Dependents;
  readonly router: RoutingTable;
  readonly events: EventSender;
  readonly externalPlugins: ExternalPlugins;
  readonly identity: { simulated(): SimulatedIdentity } & Identity;
  readonly managedKeys: ManagedKeyRegistry;
  readonly mfa: SecondFactor & StepUpMfa;
  readonly namespaces: NamespaceTree;
  readonly owners: Owners;
  readonly passwords: Passwords;
  readonly policies: PolicyStore;
  readonly quotas: Quotas;
  readonly mounts: Mounts;
  readonly leases: LeaseManager &
    LeaseConfirmation &
    LeasesByToken &
    LeasesByPath &
    LeasesByHolder &
    BatchTokenLeases &
    TokensByPath &
    SessionTermination;
  readonly tenantQuotas: TenantQuotas;
  readonly tokens: TokenStore &
    TokenTaker &
    TokenLineage &
    TokenTrees &
    TokenRenewals &
    TokenRenewer &
    TokenRoles &
    TokenWithdrawals;
  readonly wrapping: Wrapping & WrappingImport & TokenBelongings;
}
