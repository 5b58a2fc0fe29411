import { RequestError } from '@coffer/sdk';
import { replicatedWorld } from '../replicated-world.fixture.ts';

const unconfirmed = () => Promise.reject(new RequestError('in-doubt', 'unconfirmed'));
const notFound = () => Promise.reject(new RequestError('bad-request', 'not found'));

describe('a write on a primary', () => {
  it.each(['ordinary', 'withdrawal', 'revocation', 'irreversible'] as const)(
    'is admitted and confirmed as %s if its path says so',
    async (effect) => {
      const { write, admitted, confirmed } = replicatedWorld();
      expect([(await write(effect)).status, admitted, confirmed]).toEqual([200, [effect], [effect]]);
    },
  );

  it('is irreversible if it spends a use of its token', async () => {
    const { write, state, admitted, confirmed } = replicatedWorld();
    state.uses = 2;
    await write('ordinary');
    expect([admitted, confirmed]).toEqual([['irreversible'], ['withdrawal']]);
  });

  it('waits if its handler declares an effect', async () => {
    const { write, state, admitted, confirmed } = replicatedWorld();
    state.handler = ({ declareEffect }) => void declareEffect?.('irreversible');
    await write('ordinary');
    expect([admitted, confirmed]).toEqual([['ordinary', 'irreversible'], ['withdrawal']]);
  });

  it('neither runs nor spends a use unless it is admitted', async () => {
    const { write, state, order, spent } = replicatedWorld({
      admit() {
        throw new RequestError('unavailable', 'no secondary');
      },
    });
    state.uses = 1;
    expect([(await write('ordinary')).status, order.includes('handler'), spent]).toEqual([503, false, []]);
  });

  it('does not acknowledge the retry of an unconfirmed removal', async () => {
    const { ask, write, state } = replicatedWorld({ confirm: unconfirmed });
    state.handler = notFound;
    expect((await write('revocation')).status).toBe(503);
    expect((await ask({ operation: 'delete', path: 'effect/withdrawal' })).status).toBe(503);
    expect((await write('withdrawal')).status).toBe(400);
  });

  it('withholds unconfirmed data, except the report of a revocation', async () => {
    const { write } = replicatedWorld({ confirm: unconfirmed });
    expect(await write('irreversible')).toMatchObject({ status: 503, text: expect.not.stringContaining('"value"') });
    expect(await write('revocation')).toMatchObject({ status: 503, text: expect.stringContaining('"value"') });
  });

  it.each(['revocation', 'irreversible', 'withdrawal'] as const)(
    'keeps the 204 of an unconfirmed %s',
    async (effect) => {
      const { write, state } = replicatedWorld({ confirm: () => Promise.resolve('unconfirmed') });
      state.handler = () => undefined;
      expect(await write(effect)).toMatchObject({ status: 204, headers: { 'x-coffer-warning': 'unconfirmed' } });
    },
  );

  it('says in headers that another site may honor withdrawn access', async () => {
    const { write, state } = replicatedWorld({ confirmServingSites: () => Promise.resolve(['site b']) });
    state.handler = () => undefined;
    const headers = { 'x-coffer-warning': 'site b', 'x-coffer-codes': 'access-may-remain' };
    expect(await write('revocation')).toMatchObject({ status: 204, headers });
  });

  it('names the performance secondaries that lack a change of access', async () => {
    const { write, state } = replicatedWorld({
      confirmServingSites: () => Promise.resolve(['site b']),
    });
    for (const effect of ['withdrawal', 'revocation'] as const) expect((await write(effect)).text).toContain('site b');
    for (const effect of ['ordinary', 'site'] as const) expect((await write(effect)).text).not.toContain('site b');
    state.handler = notFound;
    expect((await write('revocation')).text).toContain('site b');
  });
});

it("a read on a primary waits for its mount's new keys", async () => {
  const { ask } = replicatedWorld({ confirm: (_, uuid) => (uuid === 'kv' ? unconfirmed() : undefined) });
  expect((await ask()).status).toBe(503);
});
