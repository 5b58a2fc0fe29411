import { ROOT_NAMESPACE } from '@coffer/sdk';
import { encodeEntity, encodeId, entityKey } from './records.ts';
import { world } from './identity-world.fixture.ts';

describe('entities of data format 1', () => {
  it('are found, listed and counted, and keep no old index', async () => {
    const { service, transactor, tell, logIn, keys } = world();
    const old = (id: string, name: string) => {
      const alias = { id: `a-${id}`, mountAccessor: 'userpass_1', name, metadata: null, customMetadata: null };
      return {
        ...service.newEntity({ id: 'root', path: '' }),
        id,
        name,
        version: 7,
        aliases: [{ ...alias, local: false, createdMs: 0, updatedMs: 0 }],
      };
    };
    const ids = Array.from({ length: 200 }, (_, number) => `e-${String(number)}`);
    await transactor.run((tx) => {
      for (const id of ids) {
        const entity = { ...old(id, `user-${id}`), groupIds: undefined };
        const name = Buffer.from(entity.name).toString('base64url');
        tx.put(entityKey(id), encodeEntity(entity as unknown as ReturnType<typeof old>));
        tx.put(`sys/identity/name/root/${name}`, encodeId(id));
        tx.put(`sys/identity/alias/a-${id}`, encodeId(id));
        tx.put(`sys/identity/alias-name/userpass_1/${name}`, encodeId(id));
      }
    });
    await service.upgradeEntities();
    expect(await service.count(ROOT_NAMESPACE)).toBe(200);
    expect(await logIn('user-e-3')).toBe('e-3');
    expect(await tell('list', 'entity-alias/id', { limit: 1 })).toMatchObject({ keys: ['a-e-0'] });
    expect(await tell('read', 'entity/name/USER-e-7')).toMatchObject({ id: 'e-7', group_ids: [] });
    expect(await service.versionOf('e-7', ROOT_NAMESPACE)).toContain(':8:');
    expect([...keys('name/'), ...keys('alias/'), ...keys('alias-name/')]).toEqual([]);
  });
});
