import { Secret } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { HeldRequest, NewToken } from '@coffer/core-api';
import { ManualClock, TestStore, checksAtOnce } from '@coffer/testing';
import { NO_HISTORY, plainTokens } from './plain-tokens.fixture.ts';
import { WrappingService } from './wrapping-service.ts';

const request = {
  operation: 'read',
  path: 'secret/app',
  namespace: ROOT_NAMESPACE,
  headers: {},
  connection: {},
} as unknown as Request;
const nobodysRules = (): never => {
  throw new Error('no rules are asked');
};
const API = 'https://node-1:8200';

/** Tokens under their own texts. */
function world() {
  const store = new TestStore();
  const clock = new ManualClock();
  const tokens = plainTokens();
  const transactor = store.transactor();
  const service = new WrappingService({
    ...NO_HISTORY,
    tokens,
    namespaces: nobodysRules,
    identity: { entity: () => undefined, isBarred: () => true },
    authorizer: {
      requireOpen: () => Promise.resolve(),
      authenticate: nobodysRules,
      authorize: nobodysRules,
      resolve: nobodysRules,
    },
    clock,
    ttlSecondsMax: 3600,
    apiAddress: API,
  });
  const wrap = (data: Record<string, unknown>) =>
    transactor.run((tx) => service.wrap(tx, { data }, request, 60, undefined));
  const unwrap = (token: string) =>
    transactor.run(async (tx) => service.unwrap(tx, await service.find(tx, new Secret(token), request)));
  return { store, tokens, transactor, service, wrap, unwrap };
}

describe('wrapping', () => {
  it('gives an answer out once', async () => {
    const { wrap, unwrap, store } = world();
    const { token, creationPath, ttlSeconds } = await wrap({ k: 'v' });
    expect({ creationPath, ttlSeconds }).toEqual({ creationPath: 'secret/app', ttlSeconds: 60 });
    expect(await unwrap(token)).toEqual({ data: { k: 'v' } });
    await expect(unwrap(token)).rejects.toThrow('wrapping token is not valid or does not exist');
    expect(store.keys({ from: '', to: '~' })).toEqual([]);
  });

  it('tells the path of a folder with a slash, also of a request that waits', async () => {
    const { transactor, service } = world();
    const held = { controlGroup: { factors: [] } } as unknown as HeldRequest;
    for (const operation of ['list', 'scan'] as const)
      for (const path of ['secret/app', 'secret/app/']) {
        const asked = { ...request, operation, path };
        const wrapped = await transactor.run((tx) => service.wrap(tx, { data: {} }, asked, 60, undefined));
        const waiting = await transactor.run((tx) => service.hold(tx, held, asked));
        expect([wrapped.creationPath, waiting.creationPath]).toEqual(['secret/app/', 'secret/app/']);
      }
  });

  it('gives it to one of many who ask at the same time', async () => {
    const { wrap, unwrap } = world();
    const { token } = await wrap({ k: 'v' });
    const outcomes = await Promise.allSettled(Array.from({ length: 20 }, () => unwrap(token)));
    expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('keeps an answer no longer than any lease may last', async () => {
    const { transactor, service, tokens } = world();
    const wrapped = await transactor.run((tx) => service.wrap(tx, { data: {} }, request, 9_000_000_000, undefined));
    expect(wrapped.ttlSeconds).toBe(3600);
    expect(await transactor.run((tx) => tokens.inTransaction(tx, wrapped.token))).toMatchObject({ ttlSeconds: 3600 });
  });

  it('makes a token that is good for nothing else', async () => {
    const { wrap, tokens, transactor } = world();
    const { token } = await wrap({ k: 'v' });
    const entry = await transactor.run((tx) => tokens.inTransaction(tx, token));
    expect(entry).toMatchObject({ policies: ['response-wrapping'], numUses: 1, wrapping: true, renewable: false });
  });

  it('keeps numbers that JavaScript cannot hold', async () => {
    const { wrap, unwrap } = world();
    const big = (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON('12345678901234567890');
    const { token } = await wrap({ big });
    expect(JSON.stringify(await unwrap(token))).toBe('{"data":{"big":12345678901234567890}}');
  });

  it('moves an answer to a new token', async () => {
    const { wrap, unwrap, transactor, service } = world();
    const { token } = await wrap({ k: 'v' });
    const moved = await transactor.run(async (tx) =>
      service.rewrap(tx, await service.find(tx, new Secret(token), request), request),
    );
    expect(moved).toMatchObject({ creationPath: 'secret/app', ttlSeconds: 60 });
    await expect(unwrap(token)).rejects.toThrow('wrapping token is not valid');
    expect(await unwrap(moved.token)).toEqual({ data: { k: 'v' } });
  });

  it.each([
    [10, 10],
    [600, 60],
  ])('takes a new life of %i s for one of %i s: it never gets longer', async (wrapTtlSeconds, ttlSeconds) => {
    const { wrap, transactor, service } = world();
    const { token } = await wrap({ k: 'v' });
    const asked = { ...request, wrapTtlSeconds };
    expect(
      await transactor.run(async (tx) => service.rewrap(tx, await service.find(tx, new Secret(token), request), asked)),
    ).toMatchObject({ ttlSeconds });
  });

  it('describes without spending', async () => {
    const { wrap, unwrap, transactor, service } = world();
    const { token } = await wrap({ k: 'v' });
    for (let n = 0; n < 2; n++) {
      const told = await transactor.run(async (tx) => (await service.find(tx, new Secret(token), request)).wrapped);
      expect(told).toMatchObject({ creationPath: 'secret/app', ttlSeconds: 60 });
    }
    await expect(unwrap(token)).resolves.toBeDefined();
  });

  describe('as a JWT', () => {
    const asked = { ...request, wrapFormat: 'jwt' } as const;
    const partOf = (jwt: string, at: number): unknown =>
      JSON.parse(Buffer.from(jwt.split('.')[at] ?? '', 'base64url').toString());

    it('says where it is good and for how long, and is as good as the token in it', async () => {
      const { transactor, service, unwrap } = world();
      const { token, accessor } = await transactor.run((tx) =>
        service.wrap(tx, { data: { k: 'v' } }, asked, 60, 'inner'),
      );
      expect(partOf(token, 0)).toEqual({ alg: 'ES512', typ: 'JWT' });
      const iat = 1_700_000_000;
      const times = { iat, nbf: iat - 5, exp: iat + 60 };
      const jti = accessor.slice(1);
      expect(partOf(token, 1)).toEqual({ jti, accessor: 'inner', type: 'wrapping', addr: API, ...times });
      expect(
        await transactor.run(async (tx) => (await service.find(tx, new Secret(token), request)).wrapped),
      ).toMatchObject({ ttlSeconds: 60 });
      expect(await unwrap(token)).toEqual({ data: { k: 'v' } });
      await expect(unwrap(token)).rejects.toThrow('wrapping token is not valid');
      await expect(unwrap(jti)).rejects.toThrow('wrapping token is not valid');
    });

    it('is checked one at a time, however many strangers send one', async () => {
      const { transactor, service } = world();
      const { token } = await transactor.run((tx) => service.wrap(tx, { data: {} }, asked, 60, undefined));
      const lookUp = (): Promise<unknown> =>
        transactor.run(async (tx) => (await service.find(tx, new Secret(token), request)).wrapped);
      expect(await checksAtOnce(() => Promise.all(Array.from({ length: 8 }, lookUp)))).toBe(1);
    });

    it('has no signature checked for who knows no wrapping token', async () => {
      const { transactor, service, unwrap } = world();
      const { token } = await transactor.run((tx) => service.wrap(tx, { data: {} }, asked, 60, undefined));
      const claims = Buffer.from('{"jti":"hvs.99","type":"wrapping"}').toString('base64url');
      const forged = token.replace(/\..*\./, `.${claims}.`);
      expect(await checksAtOnce(() => expect(unwrap(forged)).rejects.toThrow('is not valid'))).toBe(0);
    });

    it('is refused where its cluster did not sign it', async () => {
      const own = world();
      const { token } = await own.transactor.run((tx) => own.service.wrap(tx, { data: {} }, asked, 60, undefined));
      const [head = '', , signature = ''] = token.split('.');
      const claims = Buffer.from('{"jti":"hvs.1","type":"wrapping"}').toString('base64url');
      const unsigned = `${Buffer.from('{"alg":"none"}').toString('base64url')}.${claims}.`;
      for (const forged of [`${head}.${claims}.${signature}`, unsigned, 'eyJ', 'eyJ.eyJ.eyJ'])
        await expect(own.unwrap(forged)).rejects.toThrow('wrapping token is not valid or does not exist');
      await expect(world().unwrap(token)).rejects.toThrow('wrapping token is not valid or does not exist');
      const other = world();
      await other.transactor.run((tx) => other.service.wrap(tx, { data: {} }, asked, 60, undefined));
      await expect(other.unwrap(token)).rejects.toThrow('wrapping token is not valid or does not exist');
    });
  });

  it.each(['', 'root', 'hvs.99'])('refuses %j', async (text) => {
    await expect(world().unwrap(text)).rejects.toThrow('wrapping token is not valid or does not exist');
  });

  it('refuses a token that wraps nothing', async () => {
    const { tokens, transactor, unwrap } = world();
    const { token } = await transactor.run((tx) => tokens.create(tx, { numUses: 1 } as unknown as NewToken));
    await expect(unwrap(token.reveal())).rejects.toThrow('wrapping token is not valid');
  });
});

describe('a wrapping token', () => {
  it('of a pending control group request cannot be rewrapped', async () => {
    const { transactor, service } = world();
    const held = { controlGroup: { factors: [] } } as unknown as HeldRequest;
    const { token } = await transactor.run((tx) => service.hold(tx, held, request));
    await expect(
      transactor.run(async (tx) => service.rewrap(tx, await service.find(tx, new Secret(token), request), request)),
    ).rejects.toThrow('a pending control group request cannot be rewrapped');
  });

  it("is invalid if it is from outside the listener's chroot_namespace", async () => {
    const { transactor, service, wrap, unwrap } = world();
    const { token } = await wrap({ k: 'v' });
    const confined = { ...request, connection: { ...request.connection, chrootNamespace: 'team/' } };
    await expect(transactor.run((tx) => service.find(tx, new Secret(token), confined))).rejects.toThrow(
      'wrapping token is not valid',
    );
    expect(await unwrap(token)).toEqual({ data: { k: 'v' } });
  });
});
