import { messageOf } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { resolveSRVRecord } from 'mongodb/lib/connection_string.js';
import { DatabaseFailure } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { hostAndPortOf } from '../driver/url-credentials.ts';
import { withoutSecrets } from '../driver/without-secrets.ts';
import { HOSTS_MAX, PORT, deploymentOf } from './deployment.ts';
import type { Address, Deployment } from './deployment.ts';
import { CODES, codeOf, textOf } from './server-failure.ts';
import { Session } from './session.ts';
import type { Route } from './session.ts';

const ELECTION_POLL_MS = 500;

/**
 * A session on the server that takes writes: a standalone server, a router, or the primary of a replica set.
 *
 * @param settings with a `nextPassword` both are tried
 * @throws DatabaseFailure; the reason of the signal
 */
export async function openPrimary(settings: ConnectionSettings, clock: Clock, signal: AbortSignal): Promise<Session> {
  const { nextPassword } = settings;
  const written = deploymentOf(settings);
  try {
    const route = { deployment: await resolved(written, signal), settings, clock };
    const primary = await selectPrimary(route, signal);
    const logIn = (password: string): Promise<Session> =>
      Session.open(
        primary,
        { ...route, deployment: { ...route.deployment, password } },
        { logsIn: true, signal },
        (session) => Promise.resolve(session),
      );
    return await logIn(written.password).catch((error: unknown) => {
      if (nextPassword === undefined || codeOf(error) !== CODES.authenticationFailed) throw error;
      return logIn(deploymentOf({ ...settings, password: nextPassword }).password);
    });
  } catch (error) {
    signal.throwIfAborted();
    const kind = codeOf(error) === CODES.authenticationFailed ? 'not-let-in' : 'unreachable';
    const text = withoutSecrets(textOf(error), [written.password, nextPassword ?? '']);
    throw new DatabaseFailure(kind, `failed to connect: ${text}`);
  }
}

/** With the hosts and options that DNS has for `mongodb+srv://`. */
async function resolved(deployment: Deployment, signal: AbortSignal): Promise<Deployment> {
  const { seeds, srvServiceName, authSource, replicaSet, isLoadBalanced } = deployment;
  const [seed] = seeds;
  if (srvServiceName === undefined || !seed || !('host' in seed)) return deployment;
  const options = {
    srvHost: seed.host,
    srvServiceName,
    replicaSet,
    loadBalanced: isLoadBalanced,
    credentials: { username: '', password: '', source: authSource },
    userSpecifiedReplicaSet: replicaSet !== undefined,
    userSpecifiedAuthSource: authSource !== undefined,
  };
  const hosts = await unlessAborted(signal, resolveSRVRecord(options));
  return {
    ...deployment,
    seeds: hosts.map(({ host, port }) => ({ host, port })),
    replicaSet: options.replicaSet,
    isLoadBalanced: options.loadBalanced,
    authSource: options.credentials.source,
  };
}

function unlessAborted<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal.reason as Error);
    signal.addEventListener('abort', stop, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', stop));
  });
}

/** Waits for an election while members respond, and fails at once if none does. */
async function selectPrimary(route: Route, signal: AbortSignal): Promise<Address> {
  const { deployment, clock } = route;
  const [first] = deployment.seeds;
  if (first && (deployment.isDirect || deployment.isLoadBalanced)) return first;
  const endMs = clock.monotonicMs() + deployment.serverSelectionTimeoutMs;
  for (;;) {
    const { primary, hasMembers, failures } = await askMembers(route, signal);
    if (primary) return primary;
    const reasons = [...(hasMembers ? ['the replica set has no reachable primary'] : []), ...failures];
    if (!hasMembers || clock.monotonicMs() >= endMs) throw new Error(reasons.join('; '));
    await unlessAborted(signal, new Promise<void>((resolve) => clock.after(ELECTION_POLL_MS, resolve)));
  }
}

interface Search {
  primary?: Address;
  hasMembers: boolean;
  readonly failures: Set<string>;
}

/** Asks the seeds, and the members that they name, all at once and without credentials. */
async function askMembers(route: Route, signal: AbortSignal): Promise<Search> {
  const { seeds, replicaSet } = route.deployment;
  const search: Search = { hasMembers: false, failures: new Set() };
  const asked = new Set<string>();
  const found = new AbortController();
  const options = { logsIn: false, signal: AbortSignal.any([signal, found.signal]) };
  const ask = async (address: Address): Promise<void> => {
    if (asked.has(JSON.stringify(address)) || asked.size >= HOSTS_MAX) return;
    asked.add(JSON.stringify(address));
    try {
      const { ismaster, setName, hosts } = await Session.open(address, route, options, (session) =>
        session.run('admin', { isMaster: 1 }).finally(() => session.close()),
      );
      if (replicaSet !== undefined && setName !== replicaSet)
        throw new Error(`the server is not a member of the replica set "${replicaSet}"`);
      if (ismaster === true) {
        search.primary ??= address;
        found.abort();
        return;
      }
      search.hasMembers = true;
      const names: readonly unknown[] = Array.isArray(hosts) ? hosts.slice(0, HOSTS_MAX) : [];
      await Promise.all(names.flatMap((name) => hostAndPortOf(String(name), PORT) ?? []).map(ask));
    } catch (error) {
      search.failures.add(messageOf(error));
    }
  };
  await Promise.all(seeds.map(ask));
  signal.throwIfAborted();
  return search;
}
