import type { LiveMount, Router, TokenRenewal } from '@coffer/core-api';
import { nowhere } from '@coffer/core-router';
import { silentLog, systemRandom } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { EngineType, NamespaceRef } from '@coffer/sdk';
import { ManualClock, TestStore } from '@coffer/testing';
import { LeaseService } from './lease-service.ts';

/** The one namespace below the root. */
export const SHOP: NamespaceRef = { id: 'shop1', path: 'shop/' };

/** A mount whose secrets are only remembered when they are revoked. */
export function leaseWorld(store = new TestStore(), irrevocableSecondsMax?: number) {
  const clock = new ManualClock();
  const revoked: string[] = [];
  const endedTokens: string[] = [];
  const tokens = new Map<string, TokenRenewal>();
  const faults = { revoke: 0, hanging: false, isAway: false, unanswered: 0 };
  const type: EngineType<null> = {
    help: { synopsis: 'x', description: 'x' },
    paths: [],
    create: () => null,
    secretTypes: [
      {
        type: 'user',
        renew: (_, _internal, { incrementSeconds }) => ({ ttlSeconds: incrementSeconds }),
        revoke: (_, internal, { terminateSessions }) => {
          if (faults.hanging && String(internal.user).startsWith('stuck')) return new Promise(() => undefined);
          if (faults.isAway) {
            faults.unanswered += 1;
            throw new RequestError('outside-failed');
          }
          if (faults.revoke > 0) {
            faults.revoke -= 1;
            throw new Error('the database is down');
          }
          revoked.push(String(internal.user) + (terminateSessions ? ' with sessions' : ''));
          return undefined;
        },
      },
    ],
  };
  const mount = {
    entry: { accessor: 'db_1', namespace: ROOT_NAMESPACE },
    type,
    engine: null,
    prefix: 'database/',
    storagePrefix: 'logical/1/',
    context: {
      signal: new AbortController().signal,
      system: { defaultLeaseTtlSeconds: () => 3600, maxLeaseTtlSeconds: () => 86_400 },
    },
  } as unknown as LiveMount;
  const other = { ...mount, entry: { ...mount.entry, accessor: 'db_2' }, prefix: 'other/' };
  const mounts = [mount, other];
  const router = {
    byAccessor: (name: string) => mounts.find(({ entry }) => entry.accessor === name),
    mount: (_: unknown, path: string) => mounts.find(({ prefix }) => path.startsWith(prefix)),
    route: (_: unknown, path: string) => ({ spelledPath: path.toLowerCase() }),
  } as unknown as Router;
  const transactor = store.transactor();
  const counted = new Set<string>();
  const quotas = {
    addLease: (_: unknown, { id }: { readonly id: string }) => void counted.add(id),
    removeLease: (_: unknown, { id }: { readonly id: string }) => void counted.delete(id),
    isCounted: (_: unknown, { id }: { readonly id: string }) => counted.has(id),
  };
  const leases = new LeaseService({
    backend: store,
    quotas: () => quotas,
    transactor,
    router: () => router,
    namespaces: () => ({
      within: (top) => ReadableStream.from(new Set([top, SHOP])),
      byId: (id) => [ROOT_NAMESPACE, SHOP].find((namespace) => namespace.id === id),
      isThere: () => true,
      resolve: (path) => ({ namespace: path === SHOP.path ? SHOP : nowhere(path), path: '' }),
    }),
    awaken: () => undefined,
    irrevocableSecondsMax,
    clock,
    random: systemRandom,
    log: silentLog,
    treeOf: (id) => ReadableStream.from([id]),
    endToken: (id) => {
      endedTokens.push(id);
      return Promise.resolve();
    },
    lastRenewalOf: (_, saltedId) => tokens.get(saltedId),
    hasToken: () => Promise.resolve(false),
    tokenOf: () => undefined,
    rightOf: () => Promise.resolve({ status: 'granted', policies: [], entityId: '' }),
    saltedIdOf: (token) => `salted-${token.reveal()}`,
  });
  leases.start();
  const grant = (
    user: string,
    ttlSeconds = 3600,
    more: {
      tokenExpiresMs?: number;
      tokenType?: 'batch';
      other?: true;
      role?: string;
      type?: string;
      namespace?: NamespaceRef;
    } = {},
  ) =>
    transactor.run((tx) =>
      leases.registerSecret(
        tx,
        { type: more.type ?? 'user', ttlSeconds, maxTtlSeconds: 0, renewable: true, internal: { user } },
        {
          namespace: more.namespace ?? ROOT_NAMESPACE,
          mountAccessor: more.other ? 'db_2' : 'db_1',
          path: `${more.other ? 'other' : 'database'}/creds/${more.role ?? 'r'}`,
          saltedTokenId: 'abc',
          data: {},
          tokenExpiresMs: more.tokenExpiresMs ?? 0,
          ...(more.tokenType ? { tokenType: more.tokenType } : {}),
        },
      ),
    );
  return { store, clock, counted, revoked, tokens, endedTokens, faults, transactor, leases, grant, mount };
}
