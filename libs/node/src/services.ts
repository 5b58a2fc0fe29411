import type { AesGcmBarrier } from '@coffer/barrier';
import { DEFAULT_SIZE_LIMITS } from '@coffer/core-api';
import type {
  ActiveNode,
  BuiltInMount,
  ExternalEffects,
  Hooks,
  NodeLockout,
  OtherNodes,
  PluginSettings,
  PluginSource,
  Sites,
  SizeLimits,
} from '@coffer/core-api';
import { JudgedTransactor } from '@coffer/core-authorizer';
import { makeParts } from '@coffer/core-parts';
import type { PartSequence, PartServices } from '@coffer/core-parts';
import { StateTokens } from '@coffer/core-pipeline';
import type { CoreServices, StatePosition } from '@coffer/core-pipeline';
import { usingThenWipe } from '@coffer/kernel';
import type { Clock, Log, Random } from '@coffer/kernel';
import type { Meter } from '@coffer/metrics';
import type { ManagedKeyProviders, ReservedFolder } from '@coffer/sdk';
import { OptimisticTransactor } from '@coffer/storage';
import type { Backend, HaCoordinator } from '@coffer/storage';
import { cubbyholeLimit } from './limits/cubbyhole-limit.ts';
import { diskReserve } from './limits/disk-reserve.ts';
import { metadataLimit } from './limits/metadata-limit.ts';
import { wrappedLimit } from './limits/wrapped-limit.ts';
import type { OffLoopPools } from './off-loop-pools.ts';
import { VERSION } from './version.ts';

export interface ServiceDeps {
  readonly barrier: AesGcmBarrier;
  readonly backend: Pick<Backend, 'spaceShortage'>;
  readonly ha: Pick<HaCoordinator, 'state' | 'self'>;
  readonly effects?: ExternalEffects | undefined;
  readonly activeNode: ActiveNode;
  readonly otherNodes: OtherNodes;
  readonly sites: Sites;
  readonly plugins: PluginSource;
  /** Mounts that no part of the core declares. */
  readonly builtIn: readonly BuiltInMount[];
  readonly clusterId: () => string;
  /** See `PartContext`. */
  readonly ownClusterId: () => string | undefined;
  readonly positionAt?: ((index: number) => StatePosition) | undefined;
  readonly raftClusterId: () => string | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly meter: Meter;
  readonly offLoop: OffLoopPools;
  /** See `NodeParts.othersWrite`. */
  readonly othersWrite?: boolean;
  readonly systemTtl: { readonly defaultSeconds: number; readonly maxSeconds: number };
  readonly auditLogFolders: readonly string[];
  readonly reservedFolders?: readonly ReservedFolder[] | undefined;
  /** See `PartSettings.namespacesUseNodeIdentity`; left out: no. */
  readonly namespacesUseNodeIdentity?: boolean;
  /** The entries of `database_hosts_without_tls`. */
  readonly hostsWithoutTls?: readonly string[] | undefined;
  /** The time from the expiry of an irrevocable lease until it is removed; undefined: never. */
  readonly irrevocableLeaseSecondsMax?: number | undefined;
  /** Those that differ from the defaults. */
  readonly sizeLimits?: Partial<SizeLimits> | undefined;
  readonly userLockout?: NodeLockout;
  readonly externalPlugins?: PluginSettings | undefined;
  readonly managedKeyProviders?: ManagedKeyProviders | undefined;
}

/** The services of an unsealed node: those of the core's parts, and what they stand on. */
export interface NodeServices extends PartServices, Omit<CoreServices, keyof PartServices> {
  readonly transactor: OptimisticTransactor;
  readonly hooks: Hooks;
  /** Their life, from starting to ending. */
  readonly sequence: PartSequence;
}

const STATE_KEY_BYTES = 32;

/** Makes the services of a node that was just unsealed. Nothing runs yet. */
export function makeServices(deps: ServiceDeps): NodeServices {
  const { barrier, ha, offLoop, clusterId } = deps;
  const transactor = new OptimisticTransactor(barrier, ha, deps.clock);
  const sizeLimits = { ...DEFAULT_SIZE_LIMITS, ...deps.sizeLimits };
  transactor.guard(metadataLimit(sizeLimits, barrier));
  transactor.guard(cubbyholeLimit(sizeLimits.cubbyholeBytes, barrier, deps.clock));
  transactor.guard(wrappedLimit(sizeLimits.wrappedBytes, barrier, deps.clock));
  transactor.guard(diskReserve(deps));
  const stateTokens = usingThenWipe(
    barrier.derive('state-index', STATE_KEY_BYTES).reveal(),
    (key) => new StateTokens(key, clusterId, deps.ownClusterId, deps.positionAt),
  );
  const { services, stages, hooks, sequence } = makeParts({
    barrier,
    transactor: new JudgedTransactor(transactor),
    clock: deps.clock,
    random: deps.random,
    log: deps.log,
    meter: deps.meter,
    settings: {
      version: VERSION,
      systemTtl: deps.systemTtl,
      auditLogFolders: deps.auditLogFolders,
      reservedFolders: deps.reservedFolders,
      hostsWithoutTls: deps.hostsWithoutTls,
      namespacesUseNodeIdentity: deps.namespacesUseNodeIdentity ?? false,
      irrevocableLeaseSecondsMax: deps.irrevocableLeaseSecondsMax,
      sizeLimits,
      userLockout: deps.userLockout ?? {},
      othersWrite: deps.othersWrite ?? false,
      externalPlugins: deps.externalPlugins,
      managedKeyProviders: deps.managedKeyProviders,
    },
    plugins: deps.plugins,
    builtIn: deps.builtIn,
    offLoop: offLoop.mounts,
    fileReads: offLoop.fileReads,
    clusterId,
    ownClusterId: deps.ownClusterId,
    raftClusterId: deps.raftClusterId,
    stateToken: (index) => stateTokens.issue(index),
    apiAddress: ha.self.apiAddress,
    effects: deps.effects,
    activeNode: deps.activeNode,
    otherNodes: deps.otherNodes,
    sites: deps.sites,
    isActive: () => ha.state().role === 'active',
  });
  transactor.guard((tx) => services.tenantQuotas.guard.inspect(tx));
  return {
    ...services,
    stages,
    hooks,
    sequence,
    barrier,
    transactor,
    stateTokens,
    offLoop: offLoop.requests,
  };
}
