import { JudgedTransactor } from '@coffer/core-authorizer';
import type { Response } from '@coffer/sdk';
import { world } from './pipeline-world.fixture.ts';

describe('a token that ends while its request waits', () => {
  it('writes nothing any more; reads are over sooner than anybody can tell', async () => {
    const { ask, order, state } = world();
    state.good = false;
    expect((await ask({ operation: 'update' })).status).toBe(403);
    expect((await ask({ operation: 'delete' })).status).toBe(403);
    expect(order).not.toContain('handler');
    expect((await ask()).status).toBe(200);
  });

  it('gets no lease and no wrapped answer by a read, and nothing is made for it outside', async () => {
    const { ask, order, state } = world();
    state.good = false;
    const asked = [{ path: 'kv/creds' }, { wrapTtlSeconds: 60 }];
    for (const more of asked) expect((await ask(more)).status).toBe(403);
    expect(order).not.toContain('handler');
  });

  it.each([{}, { path: 'kv/creds' }])('gets no lease if it ends while a read is served (%j)', async (more) => {
    const { ask, order, state, services } = world();
    state.handler = async () => {
      // As in a transaction that runs again, since the revocation changed what it had read.
      state.good = false;
      if (more.path) await new JudgedTransactor(services.transactor).run((tx) => tx.put('new', new Uint8Array(1)));
      return { data: { value: 'v' }, secret: {} as NonNullable<Response['secret']> };
    };
    expect((await ask(more)).status).toBe(403);
    expect(order).not.toContain('leased');
  });

  it.each(['revoked', 'not allowed any more'])(
    'writes nothing beside its own transaction, either (%s)',
    async (why) => {
      const { ask, state, services } = world();
      const transactor = new JudgedTransactor(services.transactor);
      const end = why === 'revoked' ? { good: false } : { allowed: false };
      state.handler = async () => {
        Object.assign(state, end);
        await transactor.run((tx) => tx.put('core/mounts/new', new Uint8Array(1)));
        return undefined;
      };
      expect((await ask({ operation: 'update' })).status).toBe(403);
      expect(await services.transactor.run((tx) => tx.get('core/mounts/new'))).toBeUndefined();
    },
  );

  it.each(['revoked', 'not allowed any more'])('is judged again at the end of a long body (%s)', async (why) => {
    const w = world();
    const read = async (body: AsyncIterable<Uint8Array> | undefined): Promise<Response> => {
      const pieces: string[] = [];
      for await (const piece of body ?? []) pieces.push(Buffer.from(piece).toString());
      return { data: { pieces } };
    };
    const upload = async (end: () => void): Promise<{ status: number; text: string }> => {
      async function* body(): AsyncGenerator<Uint8Array> {
        yield Buffer.from('a');
        await Promise.resolve();
        end();
        yield Buffer.from('b');
      }
      const bodyStream = Object.assign(body(), { begun: false });
      const request = w.request({ operation: 'update', bodyStream });
      w.state.handler = () => ({ afterCommit: () => read(w.seen.at(-1)?.bodyStream) });
      const rendered = await w.pipeline.handle(request);
      return { status: rendered.status, text: Buffer.from(rendered.body as string).toString() };
    };
    expect(await upload(() => undefined)).toMatchObject({ status: 200 });
    const { status } = await upload(() => {
      if (why === 'revoked') w.state.good = false;
      else w.state.allowed = false;
    });
    expect(status).toBe(403);
  });
});
