import { badRequest } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { world } from './pipeline-world.fixture.ts';

describe('work after the commit', () => {
  it('is done once, after everything was committed, and its answer is the answer', async () => {
    const { ask, state, order } = world();
    state.handler = () => ({
      data: { value: 'before' },
      afterCommit: () => {
        order.push('afterwards');
        return Promise.resolve({ data: { value: 'after' }, warnings: ['found afterwards'] });
      },
    });
    const { status, text } = await ask({ operation: 'update' });
    expect(status).toBe(200);
    expect(text).toContain('"value":"after"');
    expect(text).toContain('"warnings":["found afterwards"]');
    expect(order.slice(order.indexOf('handler'))).toEqual(['handler', 'afterwards', 'audit-response']);
  });

  it('is wrapped like any other answer', async () => {
    const { ask, state, order } = world();
    const late = { keys: ['k'] };
    state.handler = () => ({ data: { value: 'before' }, afterCommit: () => Promise.resolve({ data: late }) });
    const { text } = await ask({ operation: 'update', wrapTtlSeconds: 60 });
    expect(text).toContain('wrap-token');
    expect(text).not.toContain('keys');
    expect(order.filter((step) => step.startsWith('wrapped'))).toEqual([`wrapped ${JSON.stringify(late)}`]);
  });

  it.each([undefined, 60])(
    'has the codes of its warnings in a header, with the wrap TTL %s',
    async (wrapTtlSeconds) => {
      const { ask, state } = world();
      const late = { data: { keys: ['k'] }, warnings: ['no backup'], details: [{ type: 'backup-not-stored' }] };
      state.handler = () => ({ afterCommit: () => Promise.resolve(late) });
      const { headers } = await ask({ operation: 'update', ...(wrapTtlSeconds && { wrapTtlSeconds }) });
      expect(headers).toMatchObject({ 'x-coffer-codes': 'backup-not-stored' });
    },
  );

  it('is given in clear where wrapping fails only if it must not be lost, and says so', async () => {
    const { ask, state, services } = world();
    state.handler = () => ({ afterCommit: () => Promise.resolve({ data: { keys: ['k'] } }) });
    services.wrapping.wrap = () => Promise.reject(new StorageError('disk', 'full'));
    const asked = { operation: 'update', wrapTtlSeconds: 60 } as const;
    expect((await ask(asked)).status).toBe(503);
    const { status, text } = await ask({ ...asked, path: 'kv/shares' });
    expect(status).toBe(200);
    expect(text).toContain('"keys":["k"]');
    expect(text).toContain('could not be wrapped');
  });

  it('may leave the node sealed: then there is nobody to record the answer, and it is given', async () => {
    const { ask, state, order } = world();
    state.handler = () => ({
      afterCommit: () => {
        state.sealed = true;
        return Promise.resolve(undefined);
      },
    });
    expect((await ask({ operation: 'update' })).status).toBe(204);
    expect(order).not.toContain('audit-response');
  });

  it('fails as a handler does', async () => {
    const { ask, state } = world();
    state.handler = () => ({ afterCommit: () => Promise.reject(badRequest('no such archive')) });
    const { status, text } = await ask({ operation: 'update' });
    expect([status, text]).toEqual([400, '{"errors":["no such archive"]}\n']);
  });
});
