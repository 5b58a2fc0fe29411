import type { Authorization, HeldRequest } from '@coffer/core-api';
import { describePeople } from './describe-people.ts';
import type { ApprovalDeps } from './valid-approvals.ts';

it('names the aliases of people, but no role ID', async () => {
  const aliases = [
    { name: 'ann', metadata: {} },
    { name: 'a-role-id', metadata: { role_name: 'ci' } },
    { name: '0a1b2c3d-0a1b-0a1b-0a1b-0a1b2c3d4e5f', metadata: {} },
  ];
  const deps = { identity: { entity: (id: string) => (id === 'a' ? { aliases } : undefined) } };
  const held = { entityId: 'a', entityName: 'entity_a' } as HeldRequest;
  const approval = { entityId: 'gone', entityName: 'bob' } as Authorization;
  expect(await describePeople(deps as unknown as ApprovalDeps, held, [approval])).toEqual({
    request_entity: { id: 'a', name: 'entity_a', aliases: ['ann'] },
    authorizations: [{ entity_id: 'gone', entity_name: 'bob', entity_aliases: [] }],
  });
});
