import { Secret, silentLog, systemRandom } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { AuthMethodType, PathDeclaration, Request, RequestContext, Response } from '@coffer/sdk';
import type {
  Access,
  Acl,
  AuditEvent,
  Decision,
  LiveMount,
  MountEntry,
  SecondFactorDemand,
  TokenEntry,
} from '@coffer/core-api';
import { JudgedTransactor, NO_ENTITY, PolicyAuthorizer, deny } from '@coffer/core-authorizer';
import { ReceiptService } from '@coffer/core-receipts';
import { MountRouter } from '@coffer/core-router';
import type { HaState } from '@coffer/storage';
import { TestStore } from '@coffer/testing';
import { ForwardSlots } from './forward-slots.ts';
import type { CoreServices, NodeStatus } from './node-status.ts';
import type { Rendered } from './outcome.ts';
import { Pipeline } from './pipeline.ts';
import { RequestsInFlight } from './requests-in-flight.ts';
import { StateTokens } from './state-tokens.ts';
import { worldPaths } from './world-paths.fixture.ts';

/** In causes of failures; answers never show it. */
export const SECRET_CAUSE = 'secret-cause-91c2';

/** A node whose every part notes what it was asked, and can be told to fail. */
export function world() {
  const order: string[] = [];
  const timers: { readonly atMs: number; readonly run: () => void }[] = [];
  /** What runs again and again. */
  const looks = new Set<() => void>();
  const events: { readonly type: string; readonly event: AuditEvent }[] = [];
  const state = {
    role: 'active' as HaState['role'],
    sealed: false,
    initialized: true,
    allowed: true,
    sudo: false,
    locked: false,
    lockedMeanwhile: false,
    /** What the token says of its uses. */
    uses: 0,
    /** How many there are by now. */
    usesLeft: Number.POSITIVE_INFINITY,
    /** Whether the token is still good when something is to be written. */
    good: true,
    /** Whether it is found at all. */
    known: true,
    cidrs: [] as readonly string[],
    /** What logins have yet to show. */
    demand: undefined as SecondFactorDemand | undefined,
    nowMs: 0,
    applied: 7,
    leaderKnown: true,
    isCutOff: false,
    leader: 'n2',
    auditFails: new Set<string>(),
    knowsTime: true,
    /** What is known beforehand of the devices. */
    auditWorks: true,
    /** The read barrier brings an audit device that is not open yet. */
    gainsAuditDevice: false,
    handler: (() => ({ data: { value: 'v' } })) as (context: RequestContext) => MaybePromise<Response | undefined>,
    haChange: (waitMs: number): Promise<void> => Promise.resolve(void (state.nowMs += waitMs)),
    forward: (): Promise<Rendered> => Promise.resolve({ status: 200, headers: {}, body: 'forwarded' }),
  };
  const clock: Clock = {
    nowMs: () => 1_700_000_000_000,
    monotonicMs: () => state.nowMs,
    after: (delayMs, run) => {
      timers.push({ atMs: state.nowMs + delayMs, run });
      return () => void timers.splice(0);
    },
    every: (_, run) => {
      looks.add(run);
      return () => void looks.delete(run);
    },
  };
  /** The requests that handlers got. */
  const seen: Request[] = [];
  const run = (_engine: unknown, _fields: unknown, context: RequestContext): MaybePromise<Response | undefined> => {
    order.push('handler');
    seen.push(context.request);
    return state.handler(context);
  };
  const paths = worldPaths(run);
  const mountOf = (path: string, type: string, paths: readonly PathDeclaration<unknown>[]): LiveMount => {
    const engine: AuthMethodType = {
      help: { synopsis: type, description: type },
      paths,
      create: () => undefined,
      loginAlias: (_, data) => String(data.name),
    };
    const entry = {
      table: 'secret',
      namespace: ROOT_NAMESPACE,
      path,
      type,
      uuid: type,
      accessor: `${type}_1`,
      tuning: { auditNonHmacRequestKeys: ['value', 'hidden'] },
    } as unknown as MountEntry;
    return {
      entry,
      type: engine,
      engine: {},
      context: {
        clock,
        system: { defaultLeaseTtlSeconds: () => 60, maxLeaseTtlSeconds: () => 60 },
      } as unknown as LiveMount['context'],
      prefix: path,
      storagePrefix: `logical/${type}/`,
    };
  };
  const router = new MountRouter();
  router.add(mountOf('kv/', 'kv', paths.kv));
  const sys: LiveMount = { ...mountOf('sys/', 'system', paths.sys), builtIn: { changesNodes: true } };
  router.add(sys);
  const sealedRouter = new MountRouter();
  sealedRouter.add(sys);
  const store = new TestStore();
  const setMount = (entry: object): void =>
    void store.write({
      epoch: 1,
      ops: [{ kind: 'put', key: 'core/mounts/kv', value: Buffer.from(JSON.stringify(entry)) }],
    });
  setMount({ path: 'kv/', namespace: ROOT_NAMESPACE });
  const token = (): TokenEntry =>
    ({
      saltedId: 's1',
      accessor: 'a1',
      parent: '',
      policies: ['p'],
      metadata: null,
      displayName: 'token',
      namespace: ROOT_NAMESPACE,
      type: 'service',
      createdMs: 0,
      ttlSeconds: 0,
      expiresMs: 0,
      numUses: state.uses,
      boundCidrs: state.cidrs,
      entityId: '',
    }) as unknown as TokenEntry;
  const acl = {
    decide: ({ operation, sudo }: Access): Decision => {
      order.push('judged');
      if (operation !== 'help' && (!state.allowed || (sudo && !state.sudo))) return deny('deny', SECRET_CAUSE);
      return { effect: 'permit', sudo: state.sudo, root: false, grantingPolicies: [], reason: SECRET_CAUSE };
    },
    touches: () => state.allowed,
  } as unknown as Acl;
  const audited = (type: string) => (event: AuditEvent) => {
    order.push(`audit-${type}`);
    if (state.auditFails.has(type)) return Promise.reject(new Error(SECRET_CAUSE));
    events.push({ type, event });
    return Promise.resolve();
  };
  const spent: string[] = [];
  /** Tokens that answers name, by text or accessor. */
  const made = new Map<string, Partial<TokenEntry>>();
  const revokedLeases: string[] = [];
  const transactor = store.transactor();
  /** For what handlers write beside. */
  const judged = new JudgedTransactor(transactor);
  const services: CoreServices = {
    authorizer: new PolicyAuthorizer({
      tokens: () => services.tokens,
      policies: () => services.policies,
      identity: () => ({ resolve: () => NO_ENTITY }),
      namespaces: () => services.namespaces,
      router: () => router,
      transactor,
    }),
    barrier: {
      readBarrier: () => void order.push('barrier'),
      appliedIndex: () => state.applied,
    },
    stateTokens: new StateTokens(
      Buffer.from('key'),
      () => 'c1',
      () => 'c0',
    ),
    stages: {},
    transactor,
    receipts: new ReceiptService({ backend: store, transactor, clock, random: systemRandom, log: silentLog }),
    router,
    namespaces: { resolve: (_: string, path: string) => ({ namespace: ROOT_NAMESPACE, path }) },
    mounts: { awaken: () => undefined, requireComplete: () => undefined, reloaded: () => Promise.resolve() },
    tokens: {
      lookup: (raw: Secret<string>) => {
        order.push('identified');
        if (raw.reveal() === 'good') return state.known ? token() : undefined;
        return made.get(raw.reveal());
      },
      byAccessor: (accessor: string) => made.get(accessor),
      stillGood: () => state.good,
      spendUseFirst: () => {
        spent.push('use');
        const allowed = state.uses > 0 && spent.filter((what) => what === 'use').length <= state.usesLeft;
        return Promise.resolve({ allowed, last: state.uses === 1 });
      },
      revokeTree: (id: string) => {
        spent.push(`revoked ${id}`);
        return Promise.resolve();
      },
      login: (_: unknown, __: unknown, ___: unknown, from: { readonly remoteAddress: string }) => {
        order.push(`login from ${from.remoteAddress}`);
        if (state.demand) return Promise.resolve({ warnings: ['validate'], demand: state.demand });
        return Promise.resolve({
          warnings: ['capped'],
          auth: {
            clientToken: 'new',
            accessor: 'new-accessor',
            policies: ['p'],
            tokenPolicies: ['p'],
            metadata: null,
            ttlSeconds: 60,
            renewable: true,
            entityId: '',
            tokenType: 'service',
            orphan: true,
            numUses: 0,
          },
        });
      },
    },
    activity: { used: () => undefined },
    usage: {
      recorder: {
        authorized: () => undefined,
        served: () => undefined,
        accessed: () => undefined,
        loggedIn: () => undefined,
      },
    },
    policies: { aclFor: () => acl },
    leases: {
      get: (_: unknown, id: string) => ({ id, issuedMs: 1_700_000_000_000 }),
      revoke: (_: unknown, id: string) => void revokedLeases.push(id),
      registerSecret: () => {
        order.push('leased');
        return { leaseId: 'kv/item/a/l1', ttlSeconds: 60, renewable: true, warnings: ['shorter'] };
      },
    },
    quotas: { judgeFoundRole: () => undefined, roleForLease: () => undefined, refuseKnownFull: () => undefined },
    wrapping: {
      wrap: (_: unknown, response: Response) => {
        order.push(`wrapped ${JSON.stringify(response.data)}`);
        return { token: 'wrap-token', accessor: 'wa', ttlSeconds: 60, creationTime: 't', creationPath: 'kv/item/a' };
      },
    },
    audit: {
      enabled: true,
      get works() {
        return state.auditWorks;
      },
      get isReloading() {
        return state.gainsAuditDevice && order.includes('barrier');
      },
      request: audited('request'),
      response: audited('response'),
      again: (event: AuditEvent, asking: object) => audited('again')({ ...event, asking } as AuditEvent),
    },
    lockout: {
      begin: () => {
        if (state.locked) throw new RequestError('permission-denied');
        return {
          isLocked: () => state.lockedMeanwhile,
          succeeded: () => void order.push('cleared'),
          failed: () => {
            order.push('counted');
            return state.lockedMeanwhile;
          },
          givenUp: () => void order.push('over'),
        };
      },
    },
  } as unknown as CoreServices;
  const inFlight = new RequestsInFlight();
  /** To the active node. */
  const sentOn: Request[] = [];
  const node: NodeStatus = {
    initialized: () => state.initialized,
    services: () => (state.sealed ? undefined : services),
    sealedRouter,
    ha: () =>
      ({
        role: state.role,
        epoch: 1,
        sinceMs: 0,
        ...(state.isCutOff ? { isCutOff: true } : {}),
        ...(state.leaderKnown && !state.isCutOff
          ? { leader: { nodeId: state.leader, apiAddress: 'https://active:8200' } }
          : {}),
      }) as HaState,
    knowsTime: () => state.knowsTime,
    haChange: (waitMs) => {
      order.push('waited');
      return state.haChange(waitMs);
    },
  };
  const pipeline = new Pipeline({
    inFlight,
    node,
    forwarder: {
      forward: (sent) => {
        order.push('forwarded');
        sentOn.push(sent);
        return state.forward();
      },
    },
    slots: new ForwardSlots('n1', clock, systemRandom),
    clock,
    log: silentLog,
  });
  const request = (more: Partial<Request> = {}): Request => ({
    id: 'r1',
    operation: 'read',
    namespace: ROOT_NAMESPACE,
    path: 'kv/item/a',
    data: {},
    token: new Secret('good'),
    headers: {},
    connection: { remoteAddress: '10.0.0.1', remotePort: 1 },
    deadlineMs: 60_000,
    signal: new AbortController().signal,
    noForwarding: false,
    allowStale: false,
    ...more,
  });
  const ask = async (more: Partial<Request> = {}) => {
    const { status, body, headers } = await pipeline.handle(request(more));
    const text = body === undefined ? '' : Buffer.from(body as string).toString();
    expect(text).not.toContain(SECRET_CAUSE);
    return { status, headers, text };
  };
  return {
    acl,
    node,
    clock,
    ask,
    order,
    events,
    spent,
    made,
    revokedLeases,
    state,
    pipeline,
    inFlight,
    request,
    services,
    router,
    timers,
    looks,
    mountOf,
    setMount,
    seen,
    sentOn,
    judged,
  };
}
