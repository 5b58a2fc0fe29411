import { caller, outcome } from './test-world.fixture.ts';
import { rawPaths } from './raw.path.ts';

describe('sys/raw', () => {
  it.each(['core/keyring', 'core/seal/root-key', 'core/cluster/tls', 'core/wrapping/jwt-key'])(
    'neither shows nor changes %s, which is a key',
    async (path) => {
      const { call } = caller(rawPaths);
      const transaction = { get: () => Buffer.from('key'), put: () => undefined, delete: () => undefined };
      for (const [operation, sent] of [
        ['read', {}],
        ['update', { value: 'x' }],
        ['delete', {}],
      ] as const)
        expect(await outcome(call(operation, `raw/${path}`, sent, { transaction }))).toEqual([
          400,
          `cannot access '${path}'`,
        ]);
      expect(await outcome(call('read', 'raw/core/mounts/a', { encoding: '' }, { transaction }))).toEqual({
        value: 'key',
      });
    },
  );

  it("shows the key of the cluster's authority to root tokens alone, and lets nobody change it", async () => {
    const { call } = caller(rawPaths);
    const transaction = { get: () => Buffer.from('key'), put: () => undefined };
    const ask = (operation: 'read' | 'update', root: boolean) =>
      outcome(
        call(operation, 'raw/core/cluster/tls', { value: 'x' }, { transaction, decision: { effect: 'permit', root } }),
      );
    expect(await ask('read', true)).toEqual({ value: 'key' });
    expect(await ask('read', false)).toEqual([400, "cannot access 'core/cluster/tls'"]);
    expect(await ask('update', true)).toEqual([400, "cannot access 'core/cluster/tls'"]);
  });
});
