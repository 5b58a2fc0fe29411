import { badRequest } from '@coffer/sdk';
import { world } from '../pipeline-world.fixture.ts';

const NEWER = { operation: 'update', data: { new_field: 'x' } } as const;

function besideOlderMember(role: 'active' | 'standby') {
  const base = world();
  const require = (feature: string) => Promise.reject(badRequest(`node-old lacks ${feature}`));
  Object.assign(base.node, { formats: { isUpgrading: true, isSupported: () => false, require } });
  base.state.role = role;
  return base;
}

describe('beside an older member', () => {
  it.each(['active', 'standby'] as const)('the %s node rejects a newer field, unless it is empty', async (role) => {
    const { ask, seen, sentOn } = besideOlderMember(role);
    for (const operation of ['update', 'patch'] as const)
      expect(await ask({ ...NEWER, operation })).toMatchObject({
        status: 400,
        text: expect.stringMatching(/node-old/),
      });
    expect([seen, sentOn]).toEqual([[], []]);
    expect((await ask({ ...NEWER, data: { new_field: '' } })).status).toBe(200);
  });

  it('a standby rejects it for a mount that it has not loaded', async () => {
    const { ask, services, router, mountOf, order, sentOn } = besideOlderMember('standby');
    const mount = mountOf('x/y/', 'late', router.byAccessor('kv_1')?.type.paths ?? []);
    Object.assign(services.mounts, { reloaded: () => order.includes('barrier') && router.add(mount) });
    expect([(await ask({ ...NEWER, path: 'x/y/item/a' })).status, sentOn]).toEqual([400, []]);
  });

  it('a standby forwards a write to an unknown path only once its mounts are loaded', async () => {
    const { ask, services } = besideOlderMember('standby');
    expect((await ask({ ...NEWER, path: 'x/item/a' })).text).toBe('forwarded');
    Object.assign(services.mounts, { isReloading: true });
    expect((await ask({ ...NEWER, path: 'x/item/a' })).status).toBe(503);
  });

  it('a standby names that member only to a client that may write', async () => {
    const { ask, state } = besideOlderMember('standby');
    state.allowed = false;
    expect([(await ask(NEWER)).status, (await ask({ ...NEWER, token: undefined })).status]).toEqual([403, 403]);
  });

  it('a standby neither serves nor forwards data that awaits its migration', async () => {
    const { ask, node } = besideOlderMember('standby');
    Object.assign(node, { unservedReason: () => 'too old', haChange: () => Promise.resolve() });
    expect(await ask()).toMatchObject({ status: 503, text: expect.stringContaining('too old') as unknown });
  });
});
