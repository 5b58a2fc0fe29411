import { BarrierError } from '@coffer/barrier';
import { RequestError } from '@coffer/sdk';
import { world } from './pipeline-world.fixture.ts';

describe('a request that is in flight when the services stop', () => {
  it('is served from the restored state', async () => {
    const { ask, node, services } = world();
    const restored = world();
    const response = ask();
    services.authorizer.stop();
    Object.assign(node, { services: () => restored.services });
    expect((await response).status).toBe(200);
    expect(restored.order).toContain('handler');
  });

  it('waits for a restore that is still in progress', async () => {
    const { ask, node, services, state } = world();
    const restored = world();
    const response = ask();
    services.authorizer.stop();
    Object.assign(node, { services: () => undefined, replacing: () => true });
    state.haChange = async () => void Object.assign(node, { services: () => restored.services, replacing: undefined });
    expect((await response).status).toBe(200);
  });

  it('is served from the restored state if it met the former keys', async () => {
    const { ask, node, state } = world();
    const restored = world();
    state.handler = () => {
      Object.assign(node, { services: () => restored.services });
      throw new BarrierError('sealed', 'the keyring has been wiped');
    };
    expect((await ask({ operation: 'update' })).status).toBe(200);
  });

  it('does not run again once it has committed', async () => {
    const { ask, node, state } = world();
    const restored = world();
    state.handler = () => ({
      afterCommit: () => {
        Object.assign(node, { services: () => restored.services });
        return Promise.reject(new RequestError('sealed'));
      },
    });
    expect((await ask({ operation: 'update' })).status).toBe(503);
    expect(restored.order).not.toContain('handler');
  });

  it('is rejected if the node was sealed', async () => {
    const { ask, services, state, order } = world();
    const response = ask();
    services.authorizer.stop();
    state.sealed = true;
    expect(await response).toMatchObject({ status: 503, text: expect.stringContaining('Vault is sealed') });
    expect(order).not.toContain('handler');
  });
});
