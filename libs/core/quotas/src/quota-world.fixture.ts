import { Secret, silentLog, systemRandom } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { servedPaths } from '@coffer/core-define-part';
import type { LiveMount, NewLease, PartVerdict, Route, Router, ShownBy, TokenEntry } from '@coffer/core-api';
import { ROOT_NAMESPACE, RequestError, field } from '@coffer/sdk';
import type { EngineType, NamespaceRef, Request, Response } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { ManualClock, TestStore, askPaths, outcomeOf } from '@coffer/testing';
import { QuotaService } from './quota-service.ts';
import { leaseCountPaths } from './lease-count.path.ts';
import { quotaConfigPath } from './quota-config.path.ts';
import { rateLimitPaths } from './rate-limit.path.ts';

const TEAM: NamespaceRef = { id: 'ns1', path: 'team/' };
const PART_OF_TEAM: NamespaceRef = { id: 'ns2', path: 'team/part/' };

/** A mount whose logins, if it has any, have the role that they send. */
function mountAt(prefix: string, hasRoles = false): LiveMount {
  const isAuth = prefix.startsWith('auth/');
  const type = hasRoles ? { loginRole: (_: unknown, { role }: { readonly role?: string }) => role } : {};
  return {
    prefix,
    entry: { accessor: `a-${prefix}`, table: isAuth ? 'auth' : 'secret' },
    type: type as unknown as EngineType,
    engine: null,
    context: {},
  } as unknown as LiveMount;
}

/**
 * The quotas of a node with the mounts `kv/`, `auth/approle/` (with roles) and `auth/userpass/`, in two namespaces
 * below the root as well.
 */
export async function world() {
  const store = new TestStore();
  const clock = new ManualClock();
  const mounts = new Map(
    [mountAt('kv/'), mountAt('auth/approle/', true), mountAt('auth/userpass/')].map((m) => [m.prefix, m]),
  );
  const mount = (_: NamespaceRef, path: string): LiveMount | undefined =>
    [...mounts.values()].find(({ prefix }) => path.startsWith(prefix) || `${path}/` === prefix);
  const router = {
    mount,
    // Names of users have no case.
    route: (_: NamespaceRef, path: string) => ({
      spelledPath: path.replace(/\/login\/.*/, (end) => end.toLowerCase()),
    }),
    byAccessor: (accessor: string) => [...mounts.values()].find(({ entry }) => entry.accessor === accessor),
  } as unknown as Router;
  const namespaces = {
    lineage: () => Promise.resolve([]),
    resolve: (_: string, path: string) => {
      const found = [PART_OF_TEAM, TEAM].find((each) => `${path}/`.startsWith(each.path));
      const namespace = found ?? ROOT_NAMESPACE;
      return { namespace, path: path.slice(namespace.path.length) };
    },
  };
  const leases: NewLease[] = [];
  const transactor = store.transactor();
  /** Shows the leases that there are, one in each transaction. */
  const each = async (visit: (tx: Transaction, lease: NewLease) => MaybePromise<void>): Promise<void> => {
    for (const lease of leases) await transactor.run((tx) => visit(tx, lease));
  };
  /** The text of a token is the id of its entity. Those of agents (`eyJ…`) are good in their namespace alone. */
  const lookup = (token: Secret<string>, request?: ShownBy): MaybePromise<TokenEntry | undefined> => {
    const entry = { entityId: token.reveal() } as TokenEntry;
    if (!entry.entityId.startsWith('eyJ')) return entry;
    if (entry.entityId === 'eyJ.refused') return Promise.reject(new RequestError('permission-denied'));
    return Promise.resolve(request?.namespace === TEAM ? entry : undefined);
  };
  const quotas = new QuotaService({
    backend: store,
    transactor,
    random: systemRandom,
    leases: () => ({
      each,
      countExpired: () => ({
        refresh: () => Promise.resolve(),
        of: () => 0,
        applied: () => undefined,
        reset: () => undefined,
      }),
    }),
    identity: () => ({ entity: () => undefined }),
    tokens: () => ({ lookup }),
    router,
    mounts: () => ({ awaken: () => undefined, requireComplete: () => undefined }),
    namespaces: () => namespaces,
    clock,
    log: silentLog,
  });
  await quotas.start();
  const { ask } = askPaths(
    servedPaths([quotaConfigPath, ...rateLimitPaths, ...leaseCountPaths], () => quotas),
    transactor,
  );
  const routeOf = (namespace: NamespaceRef, path: string): Route | undefined => {
    const found = mount(namespace, path);
    const relativePath = found ? path.slice(found.prefix.length) : '';
    const login = relativePath.startsWith('login') ? { login: true, fields: { role: field.string('The role.') } } : {};
    return found && ({ mount: found, relativePath, captures: {}, path: login } as unknown as Route);
  };
  /** What a request of a client is told. */
  const judge = async (
    path: string,
    { from = '10.0.0.1', namespace = ROOT_NAMESPACE, data = {}, entity = '' } = {},
  ): Promise<PartVerdict | undefined> => {
    const route = routeOf(namespace, path);
    const connection = { remoteAddress: from, remotePort: 1 };
    const token = entity === '' ? undefined : new Secret(entity);
    const request = { path, namespace, data, connection, token } as unknown as Request;
    return quotas.judge({ request, ...(route ? { route } : {}) });
  };
  /** How many of some requests are let through. */
  const passed = async (path: string, count: number, more?: Parameters<typeof judge>[1]): Promise<number> => {
    let good = 0;
    for (let asked = 0; asked < count; asked++) if (!(await judge(path, more))?.refusal) good++;
    return good;
  };
  const write = (name: string, data: Record<string, unknown>) =>
    outcomeOf(ask('update', `quotas/rate-limit/${name}`, data));
  const done = async (answer: Promise<Response | undefined>): Promise<Response | undefined> =>
    (await (await answer)?.afterCommit?.()) ?? undefined;
  const limitLeases = (name: string, data: Record<string, unknown>): Promise<unknown> =>
    outcomeOf(done(ask('update', `quotas/lease-count/${name}`, data)));
  const unlimitLeases = (name: string): Promise<unknown> =>
    outcomeOf(done(ask('delete', `quotas/lease-count/${name}`)));
  let begun = 0;
  const lease = (path: string, { namespace = ROOT_NAMESPACE, ...more }: Partial<NewLease> = {}): NewLease => {
    const mountAccessor = mount(namespace, path)?.entry.accessor ?? '';
    return { namespace, path, mountAccessor, id: `${path}/${String(begun++)}`, ...more };
  };
  /** Begins a lease. @returns what is told of a refusal */
  const begin = async (path: string, more?: Partial<NewLease>): Promise<unknown> => {
    const begins = lease(path, more);
    const refusal = await outcomeOf(transactor.run((tx) => quotas.addLease(tx, begins)).then(() => undefined));
    if (refusal === undefined) leases.push(begins);
    return refusal;
  };
  /** Ends the lease that began last. */
  const end = async (): Promise<void> => {
    const last = leases.pop();
    if (last) await transactor.run((tx) => quotas.removeLease(tx, last));
  };
  const counter = async (name: string): Promise<unknown> => (await ask('read', `quotas/lease-count/${name}`))?.data;
  return {
    ask,
    begin,
    clock,
    counter,
    end,
    judge,
    leases,
    limitLeases,
    mounts,
    passed,
    quotas,
    store,
    transactor,
    unlimitLeases,
    write,
    TEAM,
    PART_OF_TEAM,
  };
}
