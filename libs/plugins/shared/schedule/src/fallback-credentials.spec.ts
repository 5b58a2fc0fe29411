import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import { NEVER_ABORTED, badRequest, singleton } from '@coffer/sdk';
import type { MountContext, RequestContext, StorageView } from '@coffer/sdk';
import { FallbackCredentials, singleConfig } from './fallback-credentials.ts';

const MINUTE_MS = 60_000;
const ROTATED = { url: 'a', password: 'rotated' };

/** A mount with a rotated password, whose server still accepts the original one. */
function justRotated(acceptsFormer: boolean) {
  const stored = new Map<string, unknown>();
  const view = { getJson: stored.get.bind(stored), putJson: stored.set.bind(stored) } as unknown as StorageView;
  const server = { nowMs: 0, passwords: new Set(['original', 'rotated']) };
  const mount = {
    view,
    clock: { ...systemClock, nowMs: () => server.nowMs },
    random: systemRandom,
    log: silentLog,
    signal: NEVER_ABORTED,
    system: { isActive: () => true },
    transact: (work: (view: StorageView) => unknown) => work(view),
  } as unknown as MountContext;
  const configs = singleton<typeof ROTATED>('config');
  const fallbacks = new FallbackCredentials(mount, {
    field: 'password',
    configs: singleConfig(configs),
    acceptsFormer,
    secretOf: ({ password }) => password,
    withCredential: ({ url }, { password }) => ({ url, password }),
    isMoved: (before, after) => before.url !== after.url,
    authenticate: ({ password }) =>
      server.passwords.has(password) ? Promise.resolve() : Promise.reject(badRequest('no')),
  });
  let config = ROTATED;
  const write = async (after: typeof ROTATED, before = config) => {
    const context = { view, request: { headers: {} }, warn: () => undefined } as unknown as RequestContext;
    await fallbacks.record(context, { before, after });
    configs.put(view, (config = after));
  };
  const used = async () => (await fallbacks.resolve(config)).password;
  return { server, fallbacks, write, used, isKept: () => JSON.stringify([...stored]).includes('rotated') };
}

it.each([30, 600])('returns to the rotated password when the original has ended after %i minutes', async (minutes) => {
  const { server, write, used } = justRotated(true);
  await write({ url: 'a', password: 'original' });
  expect(await used()).toBe('original');
  server.nowMs += minutes * MINUTE_MS;
  server.passwords.delete('original');
  expect(await used()).toBe('rotated');
});

it('keeps it for its address when the original is written with a new one', async () => {
  const { server, write, used } = justRotated(false);
  await write({ url: 'b', password: 'original' });
  expect(await used()).toBe('original');
  server.passwords.delete('original');
  server.nowMs += 600 * MINUTE_MS;
  expect(await used()).toBe('original');
  await write({ url: 'a', password: 'original' });
  expect(await used()).toBe('rotated');
});

it('deletes it once the new password has outlasted the grace period', async () => {
  const { server, write, used, isKept } = justRotated(true);
  await write({ url: 'a', password: 'original' });
  expect([await used(), isKept()]).toEqual(['original', true]);
  server.nowMs += 121 * MINUTE_MS;
  expect([await used(), isKept()]).toEqual(['original', false]);
});

it("keeps another address's password through a rotation", async () => {
  const { server, fallbacks, write, used } = justRotated(false);
  await write({ url: 'b', password: 'original' });
  server.passwords = new Set(['rotated', 'of-b']);
  await write({ url: 'a', password: 'original' }, { url: 'b', password: 'of-b' });
  await fallbacks.restore();
  await write({ url: 'b', password: 'original' }, ROTATED);
  expect(await used()).toBe('of-b');
});
