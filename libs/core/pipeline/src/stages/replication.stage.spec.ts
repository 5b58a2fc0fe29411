import { Secret } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { replicatedWorld } from '../replicated-world.fixture.ts';

const OWN = { path: 'secondary/serve' };
const DISABLED = { status: 400, text: expect.stringContaining('path disabled in replication DR secondary mode') };

const secondary = () => replicatedWorld({ isSecondary: true });

describe('a DR secondary', () => {
  it.each<Partial<Request>>([
    { path: 'kv/item/a' },
    { path: 'sys/unknown' },
    { path: 'secondary/reject' },
    { path: 'secondary/forward' },
    { path: 'secondary/serve-reads', operation: 'update' },
    { path: 'effect/site', operation: 'update' },
  ])('rejects $path', async (request) => {
    expect(await secondary().ask(request)).toMatchObject(DISABLED);
  });

  it('serves its own paths only in the root namespace', async () => {
    const { ask, router } = secondary();
    expect((await ask(OWN)).status).toBe(200);
    expect((await ask({ path: 'secondary/serve-reads' })).status).toBe(200);
    const namespace = { ...ROOT_NAMESPACE, id: 'n1', path: 'team/' };
    for (const mount of router.all(ROOT_NAMESPACE)) router.add({ ...mount, entry: { ...mount.entry, namespace } });
    expect(await ask({ ...OWN, namespace })).toMatchObject(DISABLED);
  });

  it('rejects a token with a use limit', async () => {
    const { ask, state, spent } = secondary();
    state.uses = 1;
    expect([(await ask(OWN)).status, spent]).toEqual([403, []]);
  });

  it('authenticates dr_operation_token in place of the header, and applies its policies', async () => {
    const { ask, state } = secondary();
    const request = { ...OWN, token: new Secret('unknown'), data: { dr_operation_token: 'good' } };
    expect((await ask(request)).status).toBe(200);
    expect((await ask({ ...OWN, data: { dr_operation_token: 'unknown' } })).status).toBe(403);
    state.allowed = false;
    expect((await ask(request)).status).toBe(403);
  });

  it('wraps no response', async () => {
    expect((await secondary().ask({ ...OWN, wrapTtlSeconds: 60 })).text).toContain('cannot wrap');
  });
});
