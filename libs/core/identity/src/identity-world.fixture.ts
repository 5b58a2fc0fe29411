import { Readable } from 'node:stream';
import type { LiveMount, OffLoop, Router } from '@coffer/core-api';
import { silentLog, systemRandom } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef, PathDeclaration, Request } from '@coffer/sdk';
import { ManualClock, TestStore, askPaths, outcomeOf } from '@coffer/testing';
import { createIdentityEngine } from './identity-engine.ts';
import { IdentityService } from './identity-service.ts';

/** Accessors of mounts; userpass takes names in any case for the same. */
const MOUNTS = ['userpass_1', 'approle_1', 'ldap_1', 'jwt_1'] as const;

/** A request in the root namespace that nobody cancels, unless `fields` say otherwise. */
export const requestOf = (fields: Partial<Request>): Request =>
  ({
    namespace: ROOT_NAMESPACE,
    connection: { remoteAddress: '127.0.0.1' },
    signal: new AbortController().signal,
    ...fields,
  }) as Request;

/** The whole of identity on a store in memory, on the active node, with an auth method of each of some types. */
export function world(log = silentLog) {
  const store = new TestStore();
  const transactor = store.transactor();
  const clock = new ManualClock();
  const mounts = new Set<string>(MOUNTS);
  /** `identity_token_key` of mounts, by their paths. */
  const tokenKeys = new Map<string, string>();
  const router = {
    all: () =>
      [...tokenKeys].map(([prefix, identityTokenKey]) => ({ prefix, entry: { tuning: { identityTokenKey } } })),
    byAccessor: (accessor: string) =>
      mounts.has(accessor)
        ? ({
            prefix: `auth/${accessor}/`,
            type: accessor === 'userpass_1' ? { aliasName: (name: string) => name.normalize('NFC').toLowerCase() } : {},
            entry: { path: `${accessor}/`, type: accessor.replace(/_1$/, ''), local: false, namespace: ROOT_NAMESPACE },
          } as unknown as LiveMount)
        : undefined,
  } as unknown as Router;
  /** Ids whose second factors were removed. */
  const forgotten: string[] = [];
  /** The MFA method of which an entity has a key, by its id. */
  const enrolled = new Map<string, string>();
  /** Functions that ran on other threads, by their names, with their arguments. */
  const offLoopWork: (readonly [string, ...(readonly unknown[])])[] = [];
  const offLoop: OffLoop = {
    run: async (work, args) => {
      offLoopWork.push([work.name, ...args]);
      return work.run(...args);
    },
    close: () => Promise.resolve(),
  };
  const service = new IdentityService({
    secondFactor: () => ({
      forget: (_, __, ids) => void forgotten.push(...ids),
      authorizeMerge: () => undefined,
      enrolledMethods: (_, __, ids) => ids.flatMap((id) => enrolled.get(id) ?? []),
    }),
    namespaces: () => ({
      byId: () => undefined,
      lineage: () => Promise.resolve([]),
      refuseEnding: () => undefined,
      below: () => Readable.from([]),
      within: (top: NamespaceRef) => Readable.from([top]),
    }),
    tokens: () => ({
      all: () => Readable.from([]),
      byAccessor: () => Promise.resolve(undefined),
      withdrawals: { withdrawEntity: () => undefined, isWithdrawn: () => false },
      isEntityRevoked: () => Promise.resolve(false),
      renewPeriodic: () => Promise.reject(new Error('there are no tokens')),
    }),
    backend: store,
    transactor,
    router: () => router,
    clock,
    random: systemRandom,
    log,
    offLoop,
  });
  void service.activate();
  const { paths } = createIdentityEngine({
    service: () => service,
    clients: () => ({ grants: () => Promise.resolve({ grants: [], unknown: [] }) }),
    policies: () => ({
      get: () => undefined,
      isRestricting: () => Promise.resolve(false),
      narrows: () => Promise.resolve(false),
      pathRestrictedByTemplate: () => Promise.resolve(undefined),
    }),
    router: () => router,
    tokens: () => ({ bySaltedId: () => undefined, sourcesForDerived: () => Promise.resolve([]) }),
    apiAddress: 'http://here:8200',
  });
  const asker = askPaths(paths as readonly PathDeclaration<unknown>[], transactor);
  const ask: typeof asker.ask = (operation, path, data = {}, more) =>
    asker.ask(operation, path, data, {
      request: requestOf({ operation, path: `sys/${path}`, data }),
      offLoop: (work, ...args) => offLoop.run(work, args),
      ...more,
    });
  /** What came of a request: data, or status and text of an error. */
  const tell = (...args: Parameters<typeof ask>): Promise<unknown> => outcomeOf(ask(...args));
  /** Writes, and answers the id that came back. */
  const make = async (path: string, data: Record<string, unknown> = {}): Promise<string> =>
    String((await ask('update', path, data))?.data?.id);
  const claim = (name: string, accessor = 'userpass_1', metadata?: Readonly<Record<string, string>>) =>
    transactor.run((tx) =>
      service.entityForLogin(tx, accessor, { name, ...(metadata ? { metadata } : {}) }, ROOT_NAMESPACE),
    );
  const logIn = async (name: string, accessor?: string): Promise<string> => (await claim(name, accessor)).id;
  /** Keys below a prefix of identity's, without it; all there are if left out. */
  const keys = (below = ''): readonly string[] => {
    const prefix = `sys/identity/${below}`;
    return store.keys({ from: prefix, to: `${prefix}~` }).map((key) => key.slice(prefix.length));
  };
  return {
    store,
    service,
    transactor,
    mounts,
    tokenKeys,
    clock,
    ask,
    tell,
    make,
    claim,
    logIn,
    keys,
    forgotten,
    enrolled,
    offLoopWork,
  };
}
