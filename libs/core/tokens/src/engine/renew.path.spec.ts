import { jest } from '@jest/globals';
import { silentLog } from '@coffer/kernel';
import type { Secret } from '@coffer/kernel';
import { NO_TOKEN_PARAMETERS, PathTable, coerceFields } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { MountView } from '@coffer/core-records';
import type { CoreRequestContext, LiveMount, TokenEntry } from '@coffer/core-api';
import { createTokenEngine } from './token-engine.ts';
import { world } from '../world.fixture.ts';

interface Holder {
  readonly token: Secret<string>;
  readonly entry: TokenEntry;
}

/** Renews a holder's own token, as the pipeline asks for it. */
function renewalWorld() {
  const w = world();
  const engine = createTokenEngine({
    wrapping: () => ({ adopt: () => undefined }),
    tokens: () => w.tokens,
    leases: () => ({ confirmRevocation: (_, revoke) => revoke() }),
    activity: () => ({ lastUseMs: () => undefined }),
    policies: () => ({
      narrows: () => Promise.resolve(false),
      snapshotOf: () => Promise.resolve(undefined),
      get: () => undefined,
    }),
    identity: () => w.identity,
    router: () => w.router,
    log: silentLog,
  });
  const steps: string[] = [];
  const table = new PathTable(engine.paths);
  const mount = w.mounts[0] as LiveMount;
  const renew = (path: string, holder: Holder, data: Record<string, unknown> = {}): Promise<Response | undefined> => {
    const match = table.match(path);
    const declared = match?.path.operations.update;
    if (!match || !declared) throw new Error(`no such path: ${path}`);
    const { values } = coerceFields(match.path.fields, match.captures, data, false);
    return w.transactor.run(async (transaction) => {
      const context = {
        request: { namespace: holder.entry.namespace, path: `auth/token/${path}`, data, token: holder.token },
        operation: 'update',
        view: new MountView(transaction, mount.storagePrefix),
        relativePath: path,
        nowMs: w.clock.nowMs(),
        warn: () => undefined,
        transaction,
        mount,
        token: holder.entry,
        confirmLeadership: async () => void steps.push('leadership'),
      } as unknown as CoreRequestContext;
      return declared.handler(null, values as never, context);
    });
  };
  const taint = (tainted: boolean): void => {
    const [, userpass] = w.mounts;
    Object.assign((userpass as LiveMount).entry, { tainted });
  };
  return { ...w, renew, taint, steps };
}

describe('auth/token/renew', () => {
  const made = { path: 'auth/userpass/login/ann', renewable: true, ttlSeconds: 3600 };

  it('does not look up the caller again, and still sees its revocation', async () => {
    const { create, renew, tokens } = renewalWorld();
    const holder = await create(made);
    const lookup = jest.spyOn(tokens, 'lookup');
    expect((await renew('renew-self', holder))?.auth?.accessor).toBe(holder.entry.accessor);
    expect(lookup).not.toHaveBeenCalled();
    await tokens.revokeTree(holder.entry.saltedId);
    await expect(renew('renew-self', holder)).rejects.toThrow('token not found');
  });

  it.each([
    [undefined, ['leadership', 'method']],
    [true, ['method']],
  ])(
    'confirms leadership before an auth method may call a service: renewsLocally is %s',
    async (renewsLocally, order) => {
      const { create, renew, mounts, steps } = renewalWorld();
      const renewLogin = () => {
        steps.push('method');
        return { parameters: NO_TOKEN_PARAMETERS };
      };
      Object.assign(mounts[1] as LiveMount, { type: { renewLogin, renewsLocally } });
      await renew('renew-self', await create(made));
      expect(steps).toEqual(order);
    },
  );

  it('renews no token of an auth method that is being removed or moved, however it is asked for', async () => {
    const { create, renew, taint } = renewalWorld();
    const holder = await create(made);
    const text = holder.token.reveal();
    const ways = [
      () => renew('renew-self', holder),
      () => renew('renew', holder, { token: text }),
      () => renew('renew-accessor', holder, { accessor: holder.entry.accessor }),
    ];
    taint(true);
    for (const way of ways)
      await expect(way()).rejects.toMatchObject({
        status: 404,
        message: 'no handler for route "auth/userpass/login/ann". route entry is tainted.',
      });
    taint(false);
    for (const way of ways) expect((await way())?.auth).toMatchObject({ renewable: true });
  });

  it('renews tokens of other methods meanwhile', async () => {
    const { create, renew, taint } = renewalWorld();
    taint(true);
    expect((await renew('renew-self', await create({ ...made, path: 'auth/token/create' })))?.auth).toBeDefined();
  });

  it('follows the groups that the source of the login names now', async () => {
    const { create, renew, mounts, followed } = renewalWorld();
    const renewal = { parameters: NO_TOKEN_PARAMETERS, groupAliases: ['ops'] };
    Object.assign((mounts[1] as LiveMount).type, { renewLogin: () => renewal });
    expect((await renew('renew-self', await create({ ...made, entityId: 'entity-1' })))?.auth).toBeDefined();
    expect(followed).toEqual([['entity-1', 'auth_userpass_1', ['ops']]]);
    await renew('renew-self', await create(made));
    expect(followed).toHaveLength(1);
  });
});

describe('the token of a login is not renewed', () => {
  it.each([
    ['with other policies', { policies: ['other'] }, 'policies have changed'],
    ['past a lowered max TTL', { parameters: { ...NO_TOKEN_PARAMETERS, maxTtlSeconds: 30 } }, 'past the max TTL'],
  ])('%s', async (_, change, message) => {
    const { create, renew, mounts, clock } = renewalWorld();
    const renewal = { parameters: NO_TOKEN_PARAMETERS, policies: ['app'] };
    Object.assign(mounts[1] as LiveMount, { type: { renewLogin: () => ({ ...renewal }) } });
    const holder = await create({ path: 'auth/userpass/login/ann', policies: ['app', 'default'] });
    await clock.advance(60_000);
    await renew('renew-self', holder);
    Object.assign(renewal, change);
    await expect(renew('renew-self', holder)).rejects.toThrow(message);
  });

  it('without its auth method', async () => {
    const { create, renew } = renewalWorld();
    await expect(renew('renew-self', await create({ path: 'auth/gone/login' }))).rejects.toThrow('no longer mounted');
  });
});
