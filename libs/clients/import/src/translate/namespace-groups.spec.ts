import { AccessGuard } from '../run/access-guard.ts';
import { message } from '../source/old-server.fixture.ts';
import { Entries } from './entries.ts';
import type { Step } from './found.ts';
import { Moved } from './moved.ts';
import { namespaceGroups } from './namespace-groups.ts';
import { namespaceRestrictions } from './namespace-restrictions.ts';

type Item = Parameters<typeof message>[0];

function namespace(entityId: string, groups: readonly Item[]): Entries {
  const bucket = (items: readonly Item[]) =>
    message({ 2: items.map((item) => message({ 2: message({ 2: message(item) }) })) });
  const json = (value: object) => Buffer.from(JSON.stringify(value));
  const stored: Record<string, Uint8Array> = {
    'core/mounts': json({ entries: [{ type: 'identity', path: 'identity/', uuid: 'i', accessor: 'i', config: {} }] }),
    'logical/i/packer/buckets/1': bucket([{ 2: entityId }]),
    'logical/i/packer/group/buckets/1': bucket(groups),
    'sys/policy/limited': json({ Raw: 'path "a" { capabilities = ["deny"] }' }),
  };
  return new Entries({
    keys: Object.keys(stored),
    get: (key) => Promise.resolve(stored[key]),
    close: () => Promise.resolve(),
  });
}

const root = namespace('ann', [{ 1: 'staff', 2: 'admins', 4: ['admins.red', 'admins.blue'], 12: 'external' }]);
const red = namespace('bob.red', [
  { 1: 'admins.red', 2: 'admins', 3: 'limited', 5: 'ann', 12: 'internal' },
  { 1: 'outer.red', 2: 'outer', 3: 'limited', 12: 'internal' },
  { 1: 'inner.red', 2: 'inner', 4: 'outer.red', 5: ['ann', 'bob.red', 'eve.blue'], 12: 'internal' },
]);

const found = (translator: typeof namespaceGroups) => {
  const { prefix, translate } = translator([
    { id: 'root', entries: root },
    { id: 'red', entries: red },
  ]);
  return Array.fromAsync(translate(red.within(prefix), new Moved(), red));
};

describe('groups of a child namespace', () => {
  it('follow their subgroups, and keep their own members and those from the root', async () => {
    expect(await found(namespaceGroups)).toMatchObject([
      { body: { id: 'admins', member_entity_ids: ['ann'], member_group_ids: ['staff'] } },
      { left: 'members of the group inner' },
      { body: { id: 'inner', member_entity_ids: ['ann', 'bob'] } },
      { body: { id: 'outer', member_group_ids: ['inner'] } },
    ]);
  });

  it('hold logins back only if one that denies loses a member', async () => {
    expect(await found(namespaceRestrictions)).toMatchObject([{ path: 'identity/group/name/outer' }]);
  });

  it("are held back if the policy of the members' other group is missing", async () => {
    const [guard, part] = [new AccessGuard(), { name: 'groups', namespace: 'red/', access: 'restricts' } as const];
    guard.noteFailure(part, { what: 'policies', path: '', body: {}, policyName: 'limited' });
    expect(guard.check(part, (await found(namespaceGroups))[2] as Step)).toContain('the policy "limited"');
  });
});
