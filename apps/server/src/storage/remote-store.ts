import { hostname } from 'node:os';
import { ClockWatch, ForwardPort, isNodeId } from '@coffer/cluster';
import type { Clock, Log, Random } from '@coffer/kernel';
import type { Meter } from '@coffer/metrics';
import { ProofKey, RemoteMember, StandbyList } from '@coffer/node';
import { VERSION } from '@coffer/node/version';
import { StorageError } from '@coffer/storage';
import type { RemoteBackend } from '@coffer/storage-remote';
import { refuseMigrating } from '../migrate/marker.ts';
import { connectionCautions } from '../settings/connection-caution.ts';
import type { RemoteSettings } from '../settings/remote-settings.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { programGuard } from './newest-program.ts';
import type { ProgramGuard } from './newest-program.ts';
import { openRemoteBackend } from './remote-backend.ts';
import type { Store } from './store.ts';
import { PROGRAM } from './version-guard.ts';
import { admitProtectionsOfDatabaseNode } from './ignored-protections.ts';

/** A machine that starts with its database may be the faster one. */
const START_RETRIES = 10;

/** @throws StorageError where the database cannot be used */
export async function openRemoteStore(
  databases: RemoteSettings,
  settings: ServerSettings,
  { clock, random }: ServerRuntime,
  log: Log,
  meter: Meter,
): Promise<Store> {
  const { apiAddress, clusterAddress, clusterListenAddress, authorityTimes } = settings;
  const storageLog = log.named('storage').named(databases.data.kind);
  for (const caution of connectionCautions(databases, process.env)) storageLog.warn(caution);
  const means = { clock, random, log: storageLog };
  const self = { nodeId: newNodeId(random), apiAddress, clusterAddress };
  const port =
    databases.lock &&
    new ForwardPort({
      ...means,
      self,
      listenAddress: clusterListenAddress,
      log: storageLog.named('transport'),
      leafLifeMs: authorityTimes.leafLifeMs,
    });
  const clocks: ClockWatch = watchClocks(() => backend, port, clock, storageLog);
  const proofs = new ProofKey();
  const guard = programGuard(PROGRAM, { proofOf: (text) => proofs.of(text), log: storageLog });
  const backend = await openRemoteBackend(
    databases,
    {
      ...means,
      self,
      meter,
      beforeLeading: guard,
      knowsTime: () => clocks.knowsTime,
      releaseOf: (epoch) => proofs.ofNewest(`release of epoch ${String(epoch)}`),
      ...(port ? { meet: (node, signal) => port.forward.meet(node, signal) } : {}),
    },
    START_RETRIES,
  );
  try {
    await refuseMigrating(backend);
    await admitProtectionsOfDatabaseNode(settings.ignoredProtections ?? [], backend);
  } catch (error) {
    await backend.close();
    throw error;
  }
  const own = { apiAddress, clusterAddress, hostname: hostname(), version: VERSION, format: PROGRAM.format };
  const standbys = port && new StandbyList(backend.ha, port.forward, own, clock, storageLog);
  const member = new RemoteMember({ ...means, backend, port, standbys, clocks, proofs, authorityTimes });
  return {
    backend,
    ha: backend.ha,
    cluster: member,
    othersWrite: true,
    markStorage: (format) => markDatabase(backend, guard, format),
    ...(port ? { forward: port.forward } : {}),
  };
}

async function markDatabase(backend: RemoteBackend, guard: ProgramGuard, format: number): Promise<void> {
  const state = backend.ha.state();
  if (state.role !== 'active') throw new StorageError('not-active', 'only the active node can raise the data format');
  const ops = await guard.markOps(backend, format);
  if (ops.length > 0) await backend.write({ ops, epoch: state.epoch });
}

/** @param backend is there when the clocks are first compared */
function watchClocks(backend: () => RemoteBackend, port: ForwardPort | undefined, clock: Clock, log: Log): ClockWatch {
  const leader = (): ReturnType<RemoteBackend['ha']['state']> => backend().ha.state();
  return new ClockWatch(
    {
      leads: () => leader().role === 'active',
      leaderAddress: () => {
        const state = leader();
        return state.role === 'standby' ? state.leader : undefined;
      },
      // A node with a certificate of the cluster has read the key behind the barrier.
      isMember: () => true,
      alone: () => false,
      handOver: () => backend().ha.stepDown(),
      databaseMs: () => backend().databaseMs(),
    },
    port?.forward,
    clock,
    log.named('clock'),
  );
}

/** Nodes keep nothing, so they are named anew with each start: after the machine, for people. */
function newNodeId(random: Random): string {
  const machine = hostname()
    .replace(/[^A-Za-z0-9_-]/g, '-')
    .slice(0, 64);
  const name = `${machine}-${Buffer.from(random.bytes(4)).toString('hex')}`;
  return isNodeId(name) ? name : `node-${Buffer.from(random.bytes(4)).toString('hex')}`;
}
