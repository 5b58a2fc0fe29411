import { testNode } from '../upgrade/test-node.fixture.ts';
import type { TestNode } from '../upgrade/test-node.fixture.ts';

type Conditions = readonly { operations: string[]; indirect: boolean; description: string }[];
interface Change {
  readonly path: string;
  readonly restrictions?: boolean;
  readonly loosened?: Conditions;
  readonly tightened?: Conditions;
}
type Trial = { changes: Change[]; holders: { name: string; changes: Change[] }[]; unknown: string[] };

let node: TestNode;
beforeAll(async () => {
  node = await testNode();
  await node.write('sys/namespaces/pay');
  await node.write('sys/mounts/kv', { type: 'kv' });
});
afterAll(() => node.close());

const rule = (more = '', path = 'kv/a', capabilities = '"read"'): string =>
  `path "${path}" {\n capabilities = [${capabilities}]\n ${more}\n}\n`;
const approval = (count = 1, more = ''): string =>
  `control_group { factor "f" { ${more}\n identity { group_names = ["g"]\n approvals = ${String(count)} } } }`;
const cidr = (block: string): string => `allowed_client_cidrs = ["${block}"]`;
const until = (year: number): string => `expiration = "${String(year)}-01-01T00:00:00Z"`;
const store = (name: string, policy: string) => node.write(`sys/policies/acl/${name}`, { policy });

async function preview(before: string, policy: string, name = 'p'): Promise<Trial> {
  await store(name, before);
  return (await node.write(`sys/policies/trial/acl/${name}`, { policy })).data as Trial;
}

function summary(changes: readonly Change[] = [], indirect = false): string[] {
  const lines = (sign: string, all: Conditions = []): string[] =>
    all.filter((one) => one.indirect === indirect).map((one) => `${sign}${one.operations.join()} ${one.description}`);
  return changes.flatMap(({ loosened, tightened }) => [...lines('+', loosened), ...lines('-', tightened)]);
}

async function login(name: string, policies: string[]): Promise<{ client_token: string; entity_id: string }> {
  await node.write('auth/token/roles/person', { allowed_entity_aliases: '*', orphan: true });
  return (await node.write('auth/token/create/person', { policies, entity_alias: name })).auth as never;
}

describe('the preview of a policy change', () => {
  it.each([
    [approval(), '', 'without approval'],
    [approval(2), approval(), 'with weaker approval'],
    ['mfa_methods = ["a"]', '', 'without MFA'],
    [cidr('127.0.0.0/8'), '', 'from any address'],
    [cidr('10.0.0.0/16'), cidr('10.0.0.0/8'), 'from more addresses'],
    [`${cidr('10.0.0.0/8')}\n${approval()}`, cidr('10.0.0.0/8'), 'without approval'],
    [`min_wrapping_ttl = 5\n${approval()}`, 'min_wrapping_ttl = 5', 'without approval'],
    ['min_wrapping_ttl = 5', '', 'without a minimum wrapping TTL'],
    ['max_wrapping_ttl = 5', 'max_wrapping_ttl = 9', 'with a longer wrapping TTL'],
    ['allowed_parameters = { a = [1] }', 'allowed_parameters = { a = [1], b = [2] }', 'with more parameters or values'],
    ['denied_parameters = { a = [] }', 'denied_parameters = { a = [1] }', 'with parameters or values that were denied'],
    ['required_parameters = ["a"]', '', 'without required parameters'],
    [until(2100), until(2101), 'until a later time'],
  ])('reports %s to %s as a gain, and the reverse as a loss', async (strict, loose, text) => {
    const { changes } = await preview(rule(strict), rule(loose));
    expect([summary(changes), changes[0]?.restrictions]).toEqual([[`+read ${text}`], true]);
    expect(summary((await preview(rule(loose), rule(strict))).changes)).toEqual([expect.stringMatching(/^-read /)]);
    expect(await preview(rule(strict), `# moved\n${rule(strict)}`)).toMatchObject({ changes: [], unknown: [] });
  });

  it('tells operations apart', async () => {
    const all = (more: string): string => rule(more, 'kv/a', '"read", "delete", "subscribe"');
    const before = all(`${approval(1, 'controlled_capabilities = ["delete"]')}\nsubscribe_event_types = ["*"]`);
    expect(summary((await preview(before, all('subscribe_event_types = ["kv*"]'))).changes)).toEqual([
      '+delete without approval',
      '-subscribe for fewer event types',
    ]);
  });

  it('sees a grant to other addresses, and a prefix behind a + rule', async () => {
    expect(summary((await preview('# none', rule(cidr('10.0.0.0/8')))).changes)).toEqual([
      '+read from other addresses',
    ]);
    const { changes } = await preview(rule('', 'kv/+'), rule('', 'kv/+') + rule('', 'kv/*'));
    expect(changes).toEqual([{ path: 'kv/*', gained: ['read'], lost: [] }]);
  });

  it.each(['"deny"', ''])('reports what a removed or expiring [%s] opens', async (capabilities) => {
    const before = rule('', 'kv/a', capabilities);
    expect(summary((await preview(before, '')).changes, true)).toEqual([expect.stringMatching(/^\+.*read/)]);
    const { changes, unknown } = await preview(before, rule(until(2100), 'kv/a', capabilities));
    expect(summary(changes, true)).toEqual([expect.stringMatching(/^\+.*read.* denial expires/)]);
    expect(unknown).toEqual([expect.stringContaining('expires')]);
  });

  it('fills templates for each holder', async () => {
    const path = 'kv/{{identity.entity.id}}/*';
    await login('ann', ['home']);
    await node.write('auth/token/create', { policies: ['home'] });
    const { changes, holders } = await preview(rule(approval(), path), rule('', path), 'home');
    expect([changes[0]?.path, ...summary(changes)]).toEqual([path, '+read without approval']);
    expect(holders).toEqual([{ name: 'ann', client_name: 'token from ann (token role person)', tokens: 1, changes }]);
  });

  it("includes an ancestor's restrictions on a group's grant", async () => {
    const { entity_id: id } = await login('bob', ['above']);
    await node.write('pay/sys/policies/acl/member', { policy: rule('', 'kv/*') });
    await node.write('pay/identity/group', { policies: ['member'], member_entity_ids: [id] });
    const listing = (more: string): string => rule(more, 'pay/kv/*', '"list"');
    const { holders } = await preview(listing('mfa_methods = ["a"]'), listing(''), 'above');
    expect(summary(holders[0]?.changes)).toEqual(['+read,list without MFA']);
  });

  it("includes tokens that have only their creator's conditions", async () => {
    await store('base', rule('', '*', '"read", "update", "sudo"'));
    const { client_token: token } = await login('eve', ['base', 'guard']);
    await node.write('pay/sys/policies/acl/base', { policy: rule('', '*') });
    for (const namespace of ['', 'pay/'])
      expect(await node.status('update', `${namespace}auth/token/create`, { policies: ['base'] }, token)).toBe(200);
    const trial = await preview(rule(cidr('127.0.0.1/32'), 'pay/kv/a'), rule('', 'pay/kv/a'), 'guard');
    const changes = [{ loosened: [{ description: 'from any address' }] }];
    expect(trial).toMatchObject({
      tokens: 1,
      holders: [
        { name: 'eve', tokens: 2, changes },
        { name: 'tokens in descendant namespaces', tokens: 1, changes },
      ],
    });
  });
});

it('explains a denied list as denied, also without the trailing slash', async () => {
  const token = await node.tokenWith({ 'kv/*': 'list', 'kv/t/*': 'deny' });
  expect(await node.status('list', 'kv/t/', {}, token)).toBe(403);
  expect(await node.explain(token, 'list', 'kv/t')).toMatchObject({ decision: 'deny' });
});
