import { ADMIN, ask, close, made, rootToken } from './tenants.fixture.ts';
import type { Data } from './tenants.fixture.ts';

afterAll(close);

let serial = 0;
async function store(config: Data = {}, version = '2'): Promise<string> {
  const name = `kv${String(serial++)}`;
  await made('', `sys/mounts/${name}`, { type: 'kv', options: { version } });
  if (version === '2') await made('', `${name}/config`, config);
  return name;
}
const write = (mount: string, name: string) => made('', `${mount}/data/${name}`, { data: { a: 1 } });
async function tokenWith(policy: string): Promise<string> {
  const name = `p${String(serial++)}`;
  await made('', `sys/policies/acl/${name}`, { policy });
  return String((await made('', 'auth/token/create', { policies: [name] })).client_token);
}
async function send(kind: string, from: string, to: string, more: Data = {}, token = rootToken) {
  const { status, text } = await ask('', token, 'update', `sys/secrets/${kind}`, { from, to, ...more });
  return { status, warnings: ((JSON.parse(text) as Data).warnings as string[] | null | undefined)?.join() ?? '' };
}
const versionsOf = async (mount: string, name: string) =>
  (await made('', `${mount}/metadata/${name}`, {}, 'read')).versions as Readonly<Record<string, Data>>;

describe("the destination mount's settings", () => {
  it.each(['copy', 'move'])('schedule the deletion of what a %s brings', async (kind) => {
    const [from, to] = [await store(), await store({ delete_version_after: '1h' })];
    await write(from, 'a');
    expect((await send(kind, `${from}/a`, `${to}/a`)).warnings).toContain('delete_version_after');
    const leftMs = Date.parse(String((await versionsOf(to, 'a'))[1]?.deletion_time)) - Date.now();
    expect(Math.round(leftMs / 600_000)).toBe(6);
  });

  it('postpone no deletion, and leave a renamed secret as it is', async () => {
    const [from, to] = [await store({ delete_version_after: '1m' }), await store()];
    await write(from, 'a');
    await write(to, 'old');
    await made('', `${to}/config`, { delete_version_after: '1h' });
    await send('copy', `${from}/a`, `${to}/a`);
    await send('move', `${to}/old`, `${to}/new`);
    expect(await versionsOf(to, 'a')).toEqual(await versionsOf(from, 'a'));
    expect((await versionsOf(to, 'new'))[1]?.deletion_time).toBe('');
  });

  it('limit the versions of a copy; a move loses none', async () => {
    const [from, to] = [await store(), await store({ max_versions: 2 })];
    for (let at = 0; at < 4; at++) await write(from, 'a');
    expect((await send('copy', `${from}/a`, `${to}/copy`)).warnings).toContain('max_versions');
    expect(await send('move', `${from}/a`, `${to}/move`)).toEqual({ status: 200, warnings: '' });
    for (const name of ['copy', 'move']) await write(to, name);
    expect(Object.keys(await versionsOf(to, 'copy'))).toEqual(['4', '5']);
    expect(Object.keys(await versionsOf(to, 'move'))).toEqual(['1', '2', '3', '4', '5']);
  });
});

describe('check-and-set of an overwrite', () => {
  const casOf = async (from: string, to: string): Promise<unknown> =>
    (await made('', 'sys/secrets/copy', { from, to, dry_run: true })).cas;

  it.each<[string, Data, Data]>([
    ['copy', { cas_required: true }, {}],
    ['move', { metadata_cas_required: true }, {}],
    ['move', {}, { cas_required: true }],
    ['copy', {}, { metadata_cas_required: true }],
  ])('is required for a %s by a mount with %j, or a secret with %j', async (kind, config, metadata) => {
    const [from, to] = [await store(), await store()];
    for (const mount of [from, from, to]) await write(mount, 'a');
    await made('', `${to}/metadata/a`, metadata);
    await made('', `${to}/config`, config);
    expect((await send(kind, `${from}/a`, `${to}/a`, { overwrite: true })).status).toBe(400);
    expect(Object.keys(await versionsOf(to, 'a'))).toEqual(['1']);
    const cas = await casOf(`${from}/a`, `${to}/a`);
    expect((await send(kind, `${from}/a`, `${to}/a`, { dry_run: true })).warnings).toContain(`cas=${String(cas)}`);
    expect(await send(kind, `${from}/a`, `${to}/a`, { overwrite: true, cas })).toEqual({ status: 200, warnings: '' });
    expect(Object.keys(await versionsOf(to, 'a'))).toEqual(['1', '2']);
  });

  it('is not needed for a new secret', async () => {
    const [from, to] = [await store(), await store({ cas_required: true })];
    await write(from, 'a');
    expect(await send('copy', `${from}/a`, `${to}/a`, { overwrite: true })).toEqual({ status: 200, warnings: '' });
  });

  it.each<[string, (mount: string) => Promise<unknown>]>([
    ['got a version', (mount) => write(mount, 'app/a')],
    ['got other metadata', (mount) => made('', `${mount}/metadata/app/a`, { max_versions: 3 })],
    ['was created', (mount) => write(mount, 'app/b')],
    ['was deleted', (mount) => made('', `${mount}/metadata/app/a`, {}, 'delete')],
  ])('fails if a secret at the destination %s after the dry run', async (_, change) => {
    const [from, to] = [await store(), await store()];
    for (const name of ['app/a', 'app/b']) await write(from, name);
    await write(to, 'app/a');
    const cas = await casOf(`${from}/app/`, `${to}/app/`);
    await change(to);
    expect((await send('move', `${from}/app/`, `${to}/app/`, { overwrite: true, cas })).status).toBe(400);
    expect(Object.keys(await versionsOf(from, 'app/a'))).toEqual(['1']);
  });

  it('is rejected by a destination without versions', async () => {
    const [from, to] = [await store(), await store({}, '1')];
    await write(from, 'a');
    const body = { from: `${from}/a`, to: `${to}/a`, overwrite: true, cas: 'abc' };
    expect((await ask('', rootToken, 'update', 'sys/secrets/copy', body)).text).toContain('has no check-and-set');
  });
});

describe("the former mount's settings", () => {
  const LIMITS = { max_versions: 100, cas_required: true, metadata_cas_required: true, delete_version_after: '1h0m0s' };
  const NONE = { max_versions: 0, cas_required: false, delete_version_after: '0s' };
  const metadataOf = (mount: string, name: string) => made('', `${mount}/metadata/${name}`, {}, 'read');

  it('let a moved secret keep its versions at the next write', async () => {
    const [from, to] = [await store({ max_versions: 100 }), await store()];
    for (let at = 0; at < 20; at++) await write(from, 'a');
    expect(await send('move', `${from}/a`, `${to}/a`)).toEqual({ status: 200, warnings: '' });
    await write(to, 'a');
    expect(Object.keys(await versionsOf(to, 'a'))).toHaveLength(21);
  });

  it.each([
    ['move', LIMITS, {}, LIMITS],
    ['move', LIMITS, LIMITS, NONE],
    ['move', { max_versions: 2 }, {}, { max_versions: 2 }],
    ['move', { max_versions: 2, delete_version_after: '2h' }, LIMITS, NONE],
    ['move', {}, { max_versions: 2 }, NONE],
    ['copy', LIMITS, {}, NONE],
  ])('in a %s from %j to %j become %j', async (kind, fromConfig, toConfig, own) => {
    const [from, to] = [await store(fromConfig), await store(toConfig)];
    await made('', `${from}/data/a`, { data: { a: 1 }, options: { cas: 0 } });
    expect((await send(kind, `${from}/a`, `${to}/a`)).status).toBe(200);
    expect(await metadataOf(to, 'a')).toMatchObject(own);
  });

  it("raise the destination's limit only for a caller who could do that", async () => {
    const [from, to] = [await store({ max_versions: 100 }), await store()];
    await write(from, 'a');
    const token = await tokenWith(`${ADMIN}\npath "${to}/metadata/*" { capabilities = ["read"] }`);
    const { status, text } = await ask('', token, 'update', 'sys/secrets/move', { from: `${from}/a`, to: `${to}/a` });
    expect([status, text]).toEqual([403, expect.stringContaining('keeps its max_versions of 100')]);
    expect(Object.keys(await versionsOf(from, 'a'))).toEqual(['1']);
    expect((await send('copy', `${from}/a`, `${to}/a`, {}, token)).status).toBe(200);
  });

  it.each(['copy', 'move'])('and those of a secret that a %s replaces stay', async (kind) => {
    const mount = await store();
    const settings = { ...LIMITS, custom_metadata: { expires_at: '2100-01-01' } };
    for (const name of ['a', 'b']) await write(mount, name);
    await made('', `${mount}/metadata/b`, settings);
    await send(kind, `${mount}/a`, `${mount}/b`, { overwrite: true });
    expect(await metadataOf(mount, 'b')).toMatchObject(settings);
  });
});

describe("a secret's own settings", () => {
  it.each([
    { max_versions: 50 },
    { cas_required: true },
    { delete_version_after: '1h' },
    { metadata_cas_required: true },
  ])('need the right to write metadata: %j', async (settings) => {
    const [from, to] = [await store(), await store()];
    await write(from, 'a');
    await made('', `${from}/metadata/a`, settings);
    const copyBy = async (rule: string) =>
      (await send('copy', `${from}/a`, `${to}/a`, {}, await tokenWith(`${ADMIN}\npath "${to}/metadata/*" { ${rule} }`)))
        .status;
    const denied = `denied_parameters = { "${Object.keys(settings).join()}" = [] }`;
    expect(await copyBy('capabilities = ["read"]')).toBe(403);
    expect(await copyBy(`capabilities = ["create"]\n${denied}`)).toBe(403);
    expect(await copyBy('capabilities = ["create"]')).toBe(200);
  });
});

describe('rate limits', () => {
  const limit = (path: string) =>
    made('', `sys/quotas/rate-limit/q${String(serial++)}`, { path, rate: 1, interval: '1h' });

  it.each(['source', 'destination', 'both', 'path'])('count a copy for its %s', async (side) => {
    const from = await store();
    const to = side === 'both' ? from : await store();
    for (const name of ['f/a', 'f/b']) await write(from, name);
    await limit(side === 'path' ? `${to}/data/x*` : side === 'source' ? from : to);
    const statuses = [];
    for (const name of ['x1', 'x2']) statuses.push((await send('copy', `${from}/f/`, `${to}/${name}/`)).status);
    expect(statuses).toEqual([200, 429]);
  });

  it('count a copy once where its mounts have the limit of the request itself', async () => {
    await made('', 'sys/namespaces/limited');
    await made('limited', 'sys/mounts/kv', { type: 'kv' });
    await made('limited', 'kv/a', { a: 1 });
    await limit('limited/');
    const copy = await ask('limited', rootToken, 'update', 'sys/secrets/copy', { from: 'kv/a', to: 'kv/b' });
    expect(copy.status).toBe(200);
  });

  it('count a search for each mount that it reads', async () => {
    const [free, limited] = [await store(), await store()];
    for (const mount of [free, limited]) await write(mount, 'needle');
    await limit(limited);
    const search = (data: Data) => ask('', rootToken, 'read', 'sys/secrets/search', { text: 'needle', ...data });
    expect([(await search({ path: limited })).status, (await search({ path: limited })).status]).toEqual([200, 429]);
    const { body, text } = await search({});
    expect([body.data?.keys, text]).toEqual([
      [`${free}/needle`],
      expect.stringContaining(`${limited}/ was not searched`),
    ]);
  });
});

describe('SCAN', () => {
  it.each([
    ['1', ''],
    ['2', 'metadata/'],
    ['2', 'detailed-metadata/'],
  ])('of version %s at "%s" omits what is under a deny, page by page', async (version, place) => {
    const mount = await store({}, version);
    const [data, metadata] = version === '2' ? ['data/', 'metadata/'] : ['', ''];
    for (const name of ['a', 'b/x', 'b/y/z', 'c', 'd/e/x', 'f/x', 'g'])
      await made('', `${mount}/${data}${name}`, { data: { a: 1 } });
    const denied = ['b/*', 'c', 'd/'].map((path) => `path "${mount}/${metadata}${path}" { capabilities = ["deny"] }`);
    const token = await tokenWith([`path "${mount}/${place}" { capabilities = ["scan"] }`, ...denied].join('\n'));
    const scan = async (page: Data) => (await ask('', token, 'scan', `${mount}/${place}`, page)).body.data;
    expect((await scan({ limit: 2 }))?.keys).toEqual(['a', 'f/x']);
    expect((await scan({ after: 'f/x', limit: 2 }))?.keys).toEqual(['g']);
    expect(JSON.stringify(await scan({}))).not.toMatch(/"(b\/|c"|d\/)/);
  });

  it('of namespaces omits those that the caller is denied to list', async () => {
    for (const path of ['top', 'top/open', 'top/open/x', 'top/shut', 'top/shut/x', 'top/shut/x/y'])
      await made(path.replace(/\/?\w+$/, ''), `sys/namespaces/${path.replace(/.*\//, '')}`);
    const token = await tokenWith(`${ADMIN}\npath "top/shut/*" { capabilities = ["deny"] }`);
    const { data } = (await ask('top', token, 'scan', 'sys/namespaces')).body;
    expect((data?.keys as string[]).toSorted()).toEqual(['open/', 'open/x/', 'shut/']);
  });
});

it('LIST of detailed-metadata returns no metadata of a secret under a deny', async () => {
  const mount = await store();
  await write(mount, 'a');
  const token = await tokenWith(`${ADMIN}\npath "${mount}/metadata/a" { capabilities = ["deny"] }`);
  const { body } = await ask('', token, 'list', `${mount}/detailed-metadata/`);
  expect(body.data).toEqual({ keys: ['a'], key_info: { a: {} } });
});
