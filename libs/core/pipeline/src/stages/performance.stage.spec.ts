import type { Request } from '@coffer/sdk';
import type { PerformanceSecondary } from '../node-status.ts';
import { replicatedWorld } from '../replicated-world.fixture.ts';

const secondary = (overrides: Partial<PerformanceSecondary> = {}) =>
  replicatedWorld({
    isSecondary: true,
    performance: {
      notServingReason: () => undefined,
      wal: () => 1,
      isDisconnected: () => false,
      servesLogins: () => false,
      primaryApiAddress: () => undefined,
      catchUp: () => Promise.resolve(true),
      forward: () => Promise.resolve({ status: 200, headers: {}, body: 'primary' }),
      ...overrides,
    },
  });

describe('a performance secondary', () => {
  it('serves nothing from a stale copy', async () => {
    expect((await secondary().ask()).text).toContain('"value"');
    const { ask } = secondary({ notServingReason: () => 'too old' });
    expect((await ask()).text).toBe('primary');
    expect((await ask({ path: 'kv/figures' })).status).toBe(503);
  });

  it.each<[string, Partial<Request>, number]>([
    ['a write', { operation: 'update' }, 0],
    ['an MFA code', { headers: { 'x-vault-mfa': ['totp:123456'] } }, 0],
    ['a token with a use limit', {}, 2],
  ])('forwards %s before any handler runs', async (_, request, uses) => {
    const { ask, state, seen } = secondary();
    state.uses = uses;
    expect([(await ask(request)).text, seen]).toEqual(['primary', []]);
  });

  it("forwards nothing that would act on the primary's seal or disks", async () => {
    for (const path of ['secondary/reject', 'secondary/serve-reads', 'effect/site'])
      expect((await secondary().ask({ operation: 'update', path })).text).toContain('does not forward');
    expect((await secondary().ask({ operation: 'update', path: 'secondary/forward' })).text).toBe('primary');
  });

  it('leaves an unknown token to the primary, and responds 503 without it', async () => {
    for (const isDisconnected of [false, true]) {
      const { ask, state } = secondary({ isDisconnected: () => isDisconnected });
      state.known = false;
      expect(await ask()).toMatchObject(isDisconnected ? { status: 503 } : { text: 'primary' });
    }
  });
});

describe('a disconnected performance secondary', () => {
  it.each([
    [1, 200],
    [2, 412],
  ])('at WAL 1 responds to a client that requires WAL %d with %d', async (wal, status) => {
    const { ask, services } = secondary({ isDisconnected: () => true });
    Object.assign(services.stateTokens, { indexOf: () => wal });
    expect(await ask({ requiredState: 'state', whenBehind: 'fail' })).toMatchObject({ status });
  });
});
