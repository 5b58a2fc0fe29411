import type { Approvers } from './approvals.ts';
import type { SimulatedIdentity, TokenRoles } from './access-review.ts';
import type { AuditBroker, AuditLogs } from './audit.ts';
import type { Authorizer } from './authorization.ts';
import type { Clients } from './clients.ts';
import type { CopyFinder } from './copies.ts';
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
import type { SecretRotations } from './secret-rotations.ts';
import type { StepUpMfa } from './step-up-mfa.ts';
import type { Activity, Identity, Passwords, Quotas, Wrapping } from './services.ts';
import type { SecretsSync } from './sync.ts';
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
import type { UsageRecorder, UsageReports } from './usage.ts';
import type { ManagedKeyRegistry } from './managed-keys.ts';

/** Parts of the core that other parts call, by name, as these know them. A part that no other calls is not listed. */
export interface KnownParts {
  readonly activity: Activity & TokenBelongings;
  readonly approvers: Approvers;
  readonly audit: AuditLogs & AuditBroker;
  readonly authorizer: Authorizer;
  readonly clients: Clients;
  readonly dependents: Dependents;
  readonly router: RoutingTable;
  readonly events: EventSender;
  readonly externalPlugins: ExternalPlugins;
  readonly identity: { simulated(): SimulatedIdentity } & Identity;
  readonly incidents: CopyFinder;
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
  readonly secretRotations: SecretRotations;
  readonly sync: SecretsSync;
  readonly tenantQuotas: TenantQuotas;
  readonly tokens: TokenStore &
    TokenTaker &
    TokenLineage &
    TokenTrees &
    TokenRenewals &
    TokenRenewer &
    TokenRoles &
    TokenWithdrawals;
  readonly usage: UsageReports & { readonly recorder: UsageRecorder };
  readonly wrapping: Wrapping & WrappingImport & TokenBelongings;
}
