import { hkdfSync } from 'node:crypto';
import { Secret, silentLog, systemRandom } from '@coffer/kernel';
import { NO_TOKEN_PARAMETERS, ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { EngineType, LoginAuth, NamespaceRef } from '@coffer/sdk';
import type {
  BatchLeaseScope,
  Identity,
  LeaseManager,
  LiveMount,
  NewToken,
  Router,
  SecondFactor,
  TokenEntry,
  TokenLease,
} from '@coffer/core-api';
import { NO_ENTITY } from '@coffer/core-authorizer';
import { OptimisticTransactor } from '@coffer/storage';
import type { ParsingBackend, Transaction } from '@coffer/storage';
import { ManualClock, TestStore } from '@coffer/testing';
import { TokenService } from './token-service.ts';

const DAY_SECONDS = 86_400;

export const login: LoginAuth = {
  displayName: 'ann',
  policies: ['app'],
  metadata: { username: 'ann' },
  parameters: NO_TOKEN_PARAMETERS,
  renewable: true,
};

export const newToken = (more: Partial<NewToken> = {}): NewToken => ({
  namespace: ROOT_NAMESPACE,
  policies: ['default'],
  path: 'auth/token/create',
  metadata: null,
  displayName: 'token',
  type: 'service',
  ttlSeconds: 3600,
  explicitMaxTtlSeconds: 0,
  periodSeconds: 0,
  renewable: true,
  numUses: 0,
  boundCidrs: [],
  role: '',
  entityId: '',
  ...more,
});

/** Remembers what it is asked for. */
class RecordedLeases implements Pick<LeaseManager, 'registerToken' | 'renewToken' | 'dropToken' | 'revokeByToken'> {
  readonly tokens = new Map<string, number>();
  readonly batchScopes: BatchLeaseScope[] = [];
  readonly revokedTokens = new Set<string>();

  registerToken(_tx: Transaction, lease: TokenLease): void {
    this.tokens.set(lease.saltedTokenId, lease.expiresMs);
  }

  renewToken(tx: Transaction, lease: TokenLease): void {
    this.registerToken(tx, lease);
  }

  prepareTokenEnd(): void {
    // These leases are never behind their tokens.
  }

  dropToken(_tx: Transaction, _namespace: NamespaceRef, _path: string, saltedTokenId: string): void {
    this.tokens.delete(saltedTokenId);
  }

  revokeOfBatchTokens(scope: BatchLeaseScope): Promise<void> {
    this.batchScopes.push(scope);
    return Promise.resolve();
  }

  confirmRevocation<T>(_tokens: unknown, revoke: () => Promise<T>): Promise<T> {
    return revoke();
  }

  /** Only the leases of tokens are recorded. */
  async *ofToken(): AsyncGenerator<never> {
    yield* await Promise.resolve([]);
  }

  revokeMatching(): Promise<void> {
    return Promise.resolve();
  }

  hasHolderIndex(): Promise<boolean> {
    return Promise.resolve(true);
  }

  revokeOfHolders(): Promise<void> {
    return Promise.resolve();
  }

  async *tokensBelow(): AsyncGenerator<readonly string[]> {
    yield await Promise.resolve([...this.tokens.keys()]);
  }

  revokeByToken(saltedTokenId: string): Promise<void> {
    this.revokedTokens.add(saltedTokenId);
    return Promise.resolve();
  }
}

function mountOf(prefix: string, accessor: string, typeName: string): LiveMount {
  const type: EngineType<null> = { help: { synopsis: 'x', description: 'x' }, paths: [], create: () => null };
  return {
    entry: { accessor, namespace: ROOT_NAMESPACE, path: prefix.replace(/^auth\//, ''), type: typeName, tuning: {} },
    type,
    engine: null,
    prefix,
    storagePrefix: `logical/${accessor}/`,
    context: {
      signal: new AbortController().signal,
      system: { defaultLeaseTtlSeconds: () => 32 * DAY_SECONDS, maxLeaseTtlSeconds: () => 32 * DAY_SECONDS },
    },
  } as unknown as LiveMount;
}

export const ACTIVE = { state: () => ({ role: 'active', epoch: 1, sinceMs: 0 }) as const };

/** A token store with fakes around it. */
export function world(store = new TestStore(), clock = new ManualClock()) {
  return worldOn(store, clock);
}

/** The same, on a store of any kind. */
export function worldOn<S extends ParsingBackend>(store: S, clock: ManualClock) {
  const mounts = [
    mountOf('auth/token/', 'auth_token_1', 'token'),
    mountOf('auth/userpass/', 'auth_userpass_1', 'userpass'),
    mountOf('cubbyhole/', 'cubbyhole_1', 'cubbyhole'),
  ];
  const router = {
    mount: (_: NamespaceRef, path: string) => mounts.find(({ prefix }) => path.startsWith(prefix)),
    byAccessor: (accessor: string) => mounts.find(({ entry }) => entry.accessor === accessor),
  } as unknown as Router;
  const leases = new RecordedLeases();
  const quotas = {
    /** There is room for no more leases. */
    isFull: false,
    refuseFull(): void {
      if (this.isFull) throw new RequestError('lease-quota-exceeded');
    },
  };
  const transactor = new OptimisticTransactor(store, ACTIVE);
  const followed: unknown[] = [];
  const identity = {
    agentToken: (): Promise<TokenEntry | undefined> => Promise.resolve(undefined),
    entity: () => undefined,
    isBarred: () => false,
    linkedIds: (id: string) => [id],
    entityForLogin: () => ({ id: 'entity-1', disabled: false }),
    followLogin: (...[, entityId, accessor, groups]: Parameters<Identity['followLogin']>): void => {
      if (!groups) return;
      followed.push([entityId, accessor, groups]);
    },
    resolve: () => NO_ENTITY,
    policiesOf: (): readonly string[] => [],
  };
  const secondFactor: SecondFactor = {
    judge: () => undefined,
    authorizeMerge: () => undefined,
    enforcedGroupIds: () => [],
    enrolledMethods: () => [],
    forget: () => undefined,
  };
  const site = { id: 'first', isDrill: false };
  const tokens = new TokenService({
    backend: store,
    transactor,
    derivationVersion: () => 1,
    derive: (purpose, length) => new Secret(new Uint8Array(hkdfSync('sha256', 'key', '', purpose, length))),
    clusterId: () => 'first',
    raftClusterId: () => site.id,
    effects: { hasPause: (reason) => reason === 'dr-drill' && site.isDrill },
    leases: () => leases,
    quotas: () => quotas,
    tenantQuotas: () => ({ admitLogin: () => Promise.resolve(undefined) }),
    awaken: () => undefined,
    identity: () => identity,
    namespaces: () => ({
      byId: () => ROOT_NAMESPACE,
      within: (top) => ReadableStream.from([top]),
    }),
    secondFactor: () => secondFactor,
    router: () => router,
    ownedMounts: ['cubbyhole/'],
    clock,
    random: systemRandom,
    log: silentLog,
  });
  tokens.start();
  const create = (more: Partial<NewToken> = {}) => transactor.run((tx) => tokens.create(tx, newToken(more)));
  return {
    store,
    clock,
    tokens,
    transactor,
    leases,
    quotas,
    router,
    mounts,
    identity,
    followed,
    secondFactor,
    site,
    create,
  };
}
