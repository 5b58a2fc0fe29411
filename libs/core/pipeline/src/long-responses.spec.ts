import { jest } from '@jest/globals';
import { world } from './pipeline-world.fixture.ts';

/** A response of three chunks, of which the client has read the first. */
async function download() {
  const w = world();
  const source = { isClosed: false };
  async function* chunks(): AsyncGenerator<Uint8Array> {
    try {
      for (const text of ['a', 'b', 'c']) yield await Promise.resolve(Buffer.from(text));
    } finally {
      source.isClosed = true;
    }
  }
  w.state.handler = () => ({ raw: { status: 200, contentType: 'text/plain', body: chunks() } });
  const { body } = await w.pipeline.handle(w.request());
  const reader = (body as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]();
  expect(String((await reader.next()).value)).toBe('a');
  return { ...w, reader, source };
}

describe('a streamed response', () => {
  it('fails at the first chunk after its token is revoked, which is audited once', async () => {
    const { reader, state, source, events, looks } = await download();
    state.good = false;
    await expect(reader.next()).rejects.toMatchObject({ code: 'invalid-token' });
    expect([source.isClosed, looks.size]).toEqual([true, 0]);
    const denial = { event: { error: 'permission denied', decision: { effect: 'deny' } } };
    expect(events.slice(2)).toMatchObject([denial, denial]);
  });

  it('leaves no timer behind when its client goes away', async () => {
    const { reader, source, looks } = await download();
    expect(looks.size).toBe(1);
    await reader.return?.();
    expect([source.isClosed, looks.size]).toEqual([true, 0]);
  });
});

describe('a response that took long', () => {
  it.each([
    ['read', 403],
    ['update', 200],
  ] as const)('to a %s whose policy changed meanwhile has the status %d', async (operation, status) => {
    const { ask, state, clock } = world();
    state.handler = () => {
      jest.spyOn(clock, 'nowMs').mockReturnValue(clock.nowMs() + 1000);
      state.allowed = false;
      return { data: { value: 'v' } };
    };
    expect((await ask({ operation })).status).toBe(status);
  });
});
