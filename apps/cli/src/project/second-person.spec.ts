/* A protected environment needs a second person: an owner's appointments wait, and approvers read only requests. */
import { checksum, withChecksum } from '@coffer/projects';
import { coffer, fileWith, jsonOf, realServer } from '../cli.fixture.ts';

interface Person {
  readonly name: string;
  readonly id: string;
  readonly env: { readonly VAULT_TOKEN: string };
}

const server = await realServer();
await server.write('auth/token/roles/person', { allowed_entity_aliases: '*', orphan: true });
await server.write('sys/auth/userpass', { type: 'userpass' });

const failure = (code: number, text: string) => ({ code, err: expect.stringContaining(text) });
const WAITS = failure(2, 'waiting for approval');
const groupPath = (role: string, project = 'shop'): string => `identity/group/name/project.${project}.${role}`;

async function must(line: string, env = {}): Promise<string> {
  const { code, out, err } = await coffer(line, env);
  if (code !== 0) throw new Error(`${line}: ${err}`);
  return out + err;
}

async function groupOf(role: string, project = 'shop'): Promise<{ id: string; member_entity_ids: string[] | null }> {
  return (await server.read(groupPath(role, project))) as Awaited<ReturnType<typeof groupOf>>;
}

const membersOf = async (role: string, project = 'shop'): Promise<readonly string[]> =>
  (await groupOf(role, project)).member_entity_ids ?? [];

const { accessor: mount_accessor } = (await server.read('sys/auth/userpass')) as { accessor: string };

/** Has the login `userpass/NAME`, and a token that costs no password hash. */
async function person(name: string, roles: readonly string[], policy = ''): Promise<Person> {
  if (policy) await server.write(`sys/policies/acl/${name}`, { policy });
  const policies = [policy ? name : 'default'];
  const auth = (await server.write('auth/token/create/person', { entity_alias: `${name}-token`, policies }))?.auth;
  const id = String(auth?.entity_id);
  await server.write('identity/entity-alias', { name, mount_accessor, canonical_id: id });
  for (const role of roles)
    await server.write(groupPath(role), { member_entity_ids: [...(await membersOf(role)), id] });
  return { name: `userpass/${name}`, id, env: { VAULT_TOKEN: String(auth?.client_token) } };
}

/** Sends a request that must wait, and returns its accessor. */
async function hold(line: string, { env }: Person): Promise<string> {
  const result = await coffer(line, env);
  expect(result).toMatchObject(WAITS);
  return String(/approval collect (\S+)/.exec(result.err)?.[1]);
}

const readsProduction = async ({ env }: Person): Promise<boolean> =>
  (await coffer('read secret/data/shop/prod', env)).code === 0;

let olga: Person;
let bob: Person;
let dee: Person;
let sam: Person;

beforeAll(async () => {
  await must('project create -environments=dev,prod -on-call=prod=1h shop');
  await server.write('secret/data/shop/prod', { data: { PW: 'stored-1', DB: { user: 'stored-2' }, OLD: 'stored-3' } });
  olga = await person('olga', ['owner']);
  bob = await person('bob', ['approver']);
  dee = await person('dee', ['developer']);
  sam = await person('sam', []);
});

describe('an owner', () => {
  it.each([
    ['reader -env=prod', 'reader.prod'],
    ['approver', 'approver'],
    ['on-call', 'on-call'],
    ['owner', 'owner'],
    ['developer', 'developer'],
  ])('gives nobody the role %s alone, by the command or the API', async (flags, role) => {
    const before = await groupOf(role);
    const viewers = (await groupOf('viewer')).id;
    await hold(`project add -role=${flags} shop ${sam.name}`, olga);
    await hold(`write ${groupPath(role)} member_entity_ids=${sam.id}`, olga);
    await hold(`write ${groupPath(role.toUpperCase())} member_group_ids=${viewers}`, olga);
    for (const target of [`identity/group/id/${before.id}`, `identity/group name=project.shop.${role}`])
      expect(await coffer(`write ${target} member_entity_ids=${sam.id}`, olga.env)).toMatchObject(failure(2, '403'));
    expect(await groupOf(role)).toEqual(before);
  });

  it.each(['viewer', 'reader -env=dev'])('gives the role %s at once', async (role) => {
    await must(`project add -role=${role} shop ${olga.name}`, olga.env);
  });

  it('appoints a reader once another person agrees, who sees the names from the server', async () => {
    const ann = await person('ann', ['owner', 'approver']);
    const accessor = await hold(`project add -role=reader -env=prod shop ${ann.name}`, ann);
    expect((await coffer(`approval approve ${accessor}`, ann.env)).code).toBe(2);
    expect(await jsonOf(`approval show ${accessor}`, ann.env)).not.toHaveProperty('member_changes');
    expect(await must(`approval show ${accessor}`, bob.env)).toMatch(new RegExp(`userpass/ann.*added +${ann.id}`));
    await must(`approval approve ${accessor}`, bob.env);
    expect(await readsProduction(ann)).toBe(false);
    await must(`approval collect ${accessor}`, ann.env);
    expect(await readsProduction(ann)).toBe(true);
  });

  it('who is an approver too cannot make a second login a developer', async () => {
    const [ida, twin] = [await person('ida', ['owner', 'approver']), await person('twin', [])];
    const accessor = await hold(`project add -role=developer shop ${twin.name}`, ida);
    for (const step of ['approve', 'collect'])
      expect((await coffer(`approval ${step} ${accessor}`, ida.env)).code).toBe(2);
    expect(await membersOf('developer')).not.toContain(twin.id);
    await must(`approval approve ${accessor}`, bob.env);
    await must(`approval collect ${accessor}`, ida.env);
    await hold('kv put secret/shop/prod PW=sent', twin);
  });

  it('removes members at once, and no approval that was given earlier brings them back', async () => {
    const [max, kim] = [await person('max', ['reader.prod', 'approver', 'on-call']), await person('kim', ['on-call'])];
    const accessor = await hold(`project add -role=reader -env=prod shop ${kim.name}`, olga);
    await must(`approval approve ${accessor}`, bob.env);
    await must(`project remove shop ${max.name}`, olga.env);
    await must(`write ${groupPath('on-call')} member_entity_ids=`, olga.env);
    expect(await coffer(`approval collect ${accessor}`, olga.env)).toMatchObject(failure(2, 'out of date'));
    expect([await readsProduction(max), await membersOf('on-call')]).toEqual([false, []]);
  });

  it("waits to remove a member if an administrator's policy says so", async () => {
    const approval = 'control_group { factor "f" { identity { group_names = ["leads"] } } }';
    const eve = await person('eve', ['owner'], `path "identity/group/*" { capabilities = ["update"] ${approval} }`);
    await hold(`write ${groupPath('approver')} member_entity_ids=`, eve);
  });

  it('waits to fill a role whose group has a role that needs approval', async () => {
    await must('project add -role=reader -env=prod shop group/project.shop.reader.dev');
    await hold(`project add -role=reader -env=dev shop ${dee.name}`, olga);
    await must(`project remove -role=reader -env=dev shop ${olga.name}`, olga.env);
    await must('project remove shop group/project.shop.reader.dev');
  });

  it('of a new project is told to ask an administrator for the first approver', async () => {
    await must('project create -environments=prod -protect=prod new');
    await must(`project add -role=owner new ${olga.name}`);
    const line = `project add -role=reader -env=prod new ${dee.name}`;
    const { err } = await coffer(line, olga.env);
    expect(err).toContain('ask an administrator to run "project add -role=approver new MEMBER"');
    await must(`project add -role=approver new ${bob.name}`);
    const accessor = String(/approval collect (\S+)/.exec(err)?.[1]);
    await must(`approval approve ${accessor}`, bob.env);
    await must(`approval collect ${accessor}`, olga.env);
    expect(await membersOf('reader.prod', 'new')).toEqual([dee.id]);
  });

  it('who is an administrator too needs no approver', async () => {
    const ada = await person('ada', ['owner'], 'path "identity/*" { capabilities = ["read", "update"] }');
    await must(`project add -role=on-call shop ${dee.name}`, ada.env);
    await must(`write identity/group/id/${(await groupOf('on-call')).id} member_entity_ids=${ada.id}`, ada.env);
  });

  it('of a project without a protected environment gives every role at once', async () => {
    await must('project create -environments=dev open');
    await must(`project add -role=owner open ${olga.name}`);
    for (const role of ['developer', 'approver', 'owner'])
      await must(`project add -role=${role} open ${dee.name}`, olga.env);
  });
});

describe("another project's owner", () => {
  beforeAll(() => must('project create -environments=dev,prod -protect=prod blog'));

  it('does not get to choose the readers through a group', async () => {
    const added = await coffer('project add -role=reader -env=prod shop group/project.blog.viewer');
    expect(added).toMatchObject(failure(1, 'the owners of blog'));
  });

  it.each(['secret/shop/prod', 'secret/shop'])('gets %s shared only into a protected environment', async (path) => {
    const refused = failure(2, 'could let anybody read secret/shop/prod without approval');
    expect(await coffer(`project create -force -shared=dev=${path} blog`)).toMatchObject(refused);
    await must(`project create -force -shared=prod=${path} blog`);
    expect(await coffer('project create -force -unprotect=prod blog')).toMatchObject(refused);
    await must(`project create -remove-shared=prod=${path} blog`);
  });

  it('shares nothing by raw requests', async () => {
    await must(`project add -role=owner blog ${olga.name}`);
    for (const write of [
      'identity/group/name/project.blog metadata=shared_dev=secret/:shop/prod',
      `${groupPath('viewer', 'blog')} policies=project.shop.reader.prod`,
      `${groupPath('viewer', 'blog')} name=project.blog`,
      'sys/policies/acl/project.blog.viewer policy=any',
    ])
      expect([write, await coffer(`write ${write}`, olga.env)]).toMatchObject([write, failure(2, '403')]);
  });

  it.each([
    ['early', 'secret/early/live'],
    ['earlier', 'secret/earlier'],
  ])('loses a stored share of the protected project %s', async (name, path) => {
    await must(`project create -environments=live ${name}`);
    await server.write(`secret/data/${name}/live`, { data: { PW: 'stored' } });
    await must(`project create -force -shared=dev=${path} blog`);
    // The client of 0.7.0 did not look for shares, and this one finds none while the settings are hidden.
    const settings = 'identity/group/name/project.blog';
    const { metadata } = (await server.read(settings)) as { metadata: Record<string, string> };
    await server.write(settings, { metadata: { ...metadata, shared_dev: '' } });
    await must(`project create -protect=live ${name}`);
    await server.write(settings, { metadata });
    const viewer = await person(`${name}-viewer`, []);
    await must(`project add -role=viewer blog ${viewer.name}`);
    const state = async (): Promise<object> => ({
      reads: (await coffer(`read secret/data/${name}/live`, viewer.env)).code === 0,
      isNamed: JSON.stringify(await server.read('sys/checks')).includes('The owners of the project blog'),
    });

    expect(await coffer(`project create -force -shared=dev=${path} blog`)).toMatchObject(failure(2, '-protect=dev'));
    expect(await state()).toEqual({ reads: true, isNamed: true });
    expect(await must('project create blog')).toContain(`removes the share dev=${path}`);
    expect(await state()).toEqual({ reads: false, isNamed: false });
  });

  it('must lose a shared environment before it is protected', async () => {
    await must('project create -environments=live till');
    await must('project create -force -shared=dev=secret/till/live blog');
    const remedy = 'project create -remove-shared=dev=secret/till/live blog';
    expect(await coffer('project create -force -protect=live till')).toMatchObject(failure(2, remedy));
    await must(remedy);
    await must('project create -protect=live till');
  });
});

describe('an approver', () => {
  it('reads no protected value, also not by a reference or a promotion', async () => {
    const lea = await person('lea', ['approver', 'developer']);
    await server.write('secret/data/shop/dev', { data: { LOOT: '${secret/shop/prod#PW}' } });
    for (const line of [
      'kv get secret/shop/prod',
      'kv export -target=json -resolve-references secret/shop/dev',
      'kv promote -keys=PW secret/shop/prod secret/shop/dev',
    ])
      expect([line, await coffer(line, lea.env)]).toMatchObject([line, { err: expect.stringMatching(/denied|403/) }]);
  });

  const shownTo = async ({ env }: Person, accessor: string): Promise<unknown> =>
    ((await jsonOf(`approval show -show-values ${accessor}`, env)) as { changes: unknown }).changes;

  it('sees the values that a request sends, and no stored one', async () => {
    const patch = { data: { PW: 'sent-1', DB: { host: 'sent-2' }, OLD: null, NEW: 'sent-3' } };
    const accessor = await hold(`patch secret/data/shop/prod @${fileWith('patch.json', JSON.stringify(patch))}`, dee);
    expect(await shownTo(bob, accessor)).toEqual([
      { key: 'DB', change: 'overwritten', to: { host: 'sent-2' } },
      { key: 'NEW', change: 'added', to: 'sent-3' },
      { key: 'OLD', change: 'removed' },
      { key: 'PW', change: 'overwritten', to: 'sent-1' },
    ]);
    expect(await jsonOf(`approval show ${accessor}`, bob.env)).toMatchObject({ can_read_values: true });
    expect((await coffer(`approval show -show-values ${accessor}`, dee.env)).code).toBe(2);
    const deletion = await hold('kv delete secret/shop/prod', dee);
    expect(await shownTo(bob, deletion)).toEqual(['DB', 'OLD', 'PW'].map((key) => ({ key, change: 'removed' })));
  });

  it('does not see a value that a reader sends unchanged', async () => {
    const accessor = await hold(
      'kv put secret/shop/prod PW=stored-1 OLD=sent',
      await person('rex', ['developer', 'reader.prod']),
    );
    expect(await shownTo(bob, accessor)).toEqual([
      { key: 'DB', change: 'removed' },
      { key: 'OLD', change: 'changed', to: 'sent' },
      { key: 'PW', change: 'unchanged' },
    ]);
  });

  it.each([
    ['deny', 'capabilities = ["deny"]'],
    ['mfa', 'capabilities = ["list"]\nmfa_methods = ["phone"]'],
  ])('sees no value that another policy restricts by %s', async (name, rule) => {
    const restricted = await person(name, ['approver'], `path "secret/data/*" { ${rule} }`);
    const accessor = await hold('kv put secret/shop/prod PW=sent', dee);
    expect(await coffer(`approval show -show-values ${accessor}`, restricted.env)).toMatchObject({ code: 2, out: '' });
  });
});

it('holds the appointments in a project of 0.7.0, and names its approvers until it is updated', async () => {
  await must('project create -environments=prod -protect=prod old');
  await must(`project add -role=owner old ${olga.name}`);
  // As the client of 0.7.0 wrote them.
  const settings = {
    coffer_project: '1',
    mount: 'secret/',
    environments: 'prod',
    protected: 'prod',
    credentials_prod: '',
  };
  const metadata = { ...settings, checksum: checksum(JSON.stringify(settings)) };
  await server.write('identity/group/name/project.old', { metadata });
  const { policy } = (await server.read('sys/policies/acl/project.old.owner')) as { policy: string };
  const withoutApproval = (rule: string): string =>
    rule.startsWith('path "identity/') ? rule.replace(/\n {2}control_group.*\n {2}}/s, '') : rule;
  const rules = policy.split('\n\n').slice(1).map(withoutApproval).join('\n\n');
  await server.write('sys/policies/acl/project.old.owner', { policy: withChecksum('project.old.owner', rules) });
  const reads = 'path "secret/data/old/prod" { capabilities = ["read"] }';
  await server.write('sys/policies/acl/project.old.approver', { policy: withChecksum('project.old.approver', reads) });
  const findings = async (): Promise<string[]> =>
    JSON.stringify(await server.read('sys/checks')).match(/The \w+ of the project \w+/g) ?? [];

  for (const role of ['reader -env=prod', 'approver', 'developer'])
    await hold(`project add -role=${role} old ${olga.name}`, olga);
  await must(`project add -role=viewer old ${olga.name}`, olga.env);
  expect(await findings()).toEqual(['The approvers of the project old']);
  expect(await must('project show old')).toMatch(/out of date: .*policy project.old.owner/);
  await must('project create old');
  expect(await findings()).toEqual([]);
  // A client that knows only the versions 1 and 2 would write the former policies back.
  expect(await server.read('identity/group/name/project.old')).toMatchObject({ metadata: { coffer_project: '3' } });
});

it('opens the settings that 0.7.0 wrote for temporary access, and still tells a manual edit', async () => {
  await must('project create -environments=prod -on-call=prod=1h marked');
  const path = 'identity/group/name/project.marked';
  const settings = {
    coffer_project: '2',
    mount: 'secret/',
    environments: 'prod,(upgrade this client)',
    protected: 'prod',
    credentials_prod: '',
    on_call: 'prod=3600',
  };
  const metadata = { checksum: checksum(JSON.stringify(settings)), ...settings };
  await server.write(path, { metadata: { ...metadata, on_call: 'prod=7200' } });
  expect(await coffer('project create marked')).toMatchObject(failure(2, 'edited manually'));
  await server.write(path, { metadata });
  expect(await must('project create marked')).not.toContain('edited manually');
  const current = { ...settings, coffer_project: '3', environments: 'prod' };
  expect(await server.read(path)).toHaveProperty('metadata', {
    ...current,
    checksum: checksum(JSON.stringify(current)),
  });
});
