import { badRequest } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { world } from './pipeline-world.fixture.ts';

const errorsOf = (text: string): unknown => (JSON.parse(text) as { errors: unknown }).errors;

describe('the pipeline spends a use of the token', () => {
  it.each([true, false])('where the request is allowed: %s', async (allowed) => {
    const { ask, spent, state } = world();
    state.uses = 2;
    state.allowed = allowed;
    expect((await ask()).status).toBe(allowed ? 200 : 403);
    expect(spent).toEqual(['use']);
    state.uses = 1;
    await ask();
    expect(spent).toEqual(['use', 'use', 'revoked s1']);
  });

  it('where it fails, whatever is wrong', async () => {
    const { ask, spent, state } = world();
    state.uses = 2;
    state.handler = () => {
      throw badRequest('no such thing');
    };
    expect((await ask()).status).toBe(400);
    expect((await ask({ operation: 'update', data: { count: 'many' } })).status).toBe(400);
    expect((await ask({ path: 'kv/none/a' })).status).toBe(404);
    expect(spent).toEqual(['use', 'use', 'use']);
    state.uses = 1;
    await ask();
    expect(spent.at(-1)).toBe('revoked s1');
  });

  it('before anything is done for it: of many requests at once no more are served than there are uses', async () => {
    const { ask, order, state } = world();
    state.uses = 2;
    state.usesLeft = 2;
    const answers = await Promise.all(Array.from({ length: 12 }, () => ask({ operation: 'update' })));
    expect(answers.filter(({ status }) => status === 403)).toHaveLength(10);
    expect(order.filter((step) => step === 'handler')).toHaveLength(2);
  });

  it.each([
    ['before anything is made for it', true],
    ['or undoes what was made', false],
  ])('and gives no lease for the last one, which would end with it: says so %s', async (_, asksForTerms) => {
    const { ask, order, state } = world();
    const secret = {} as NonNullable<Response['secret']>;
    state.handler = (context) => {
      if (asksForTerms) context.leaseTerms({ ttlSeconds: 60 });
      order.push('made');
      return { data: { value: 'v' }, secret };
    };
    state.uses = 1;
    const { status, text } = await ask({ path: 'kv/creds' });
    expect([status, errorsOf(text)]).toEqual([
      400,
      ['Secret cannot be returned; token had one use left, so leased credentials were immediately revoked.'],
    ]);
    expect(order).not.toContain('leased');
    expect(order.includes('made')).toBe(!asksForTerms);
    state.uses = 2;
    expect((await ask({ path: 'kv/creds' })).status).toBe(200);
  });

  it('for which nobody is sent to another node, where the token would be unknown', async () => {
    const { ask, order, state } = world();
    state.uses = 1;
    state.handler = () => {
      state.role = 'standby';
      throw new StorageError('not-active', 'gone');
    };
    const { status, text } = await ask({ operation: 'update' });
    expect([status, errorsOf(text)]).toEqual([
      503,
      ["the active node changed after the token's last use was consumed"],
    ]);
    expect(order).not.toContain('forwarded');
  });

  it('on the active node only', async () => {
    const { ask, order, state } = world();
    state.uses = 1;
    state.role = 'standby';
    expect((await ask()).text).toBe('forwarded');
    expect(order).not.toContain('handler');
  });
});
