import { ApiError } from '@coffer/api-client';
import type { ApiRequest } from '@coffer/api-client';
import type { CommandContext } from '../../../command.ts';
import { parseFlags } from '../../../flags.ts';
import { parseProject } from '../../../project/project-file.ts';
import { kvValuesCommands } from '../kv-values.ts';
import { kvCommands } from '../kv.ts';

/** The values of `prod` may not be read. A null is a deleted secret. */
const STORED: Record<string, object | null> = {
  shared: { REGION: 'eu' },
  dev: { HOST: 'dev', URL: '${HOST}', LINK: '${kv/dev#HOST}', N: 1, OBJECT: { a: 1 }, NULL: null },
  stg: { HOST: 'stg', URL: '${HOST}', LINK: '${kv/dev#HOST}' },
  prod: { HOST: 'dev', OBJECT: { b: 1 } },
  'prod-old': null,
  'a/api': { A: '1' },
  'a/web': { B: '2' },
  'b/api': { A: '3' },
  both: { A: 'secret' },
  'both/db': { B: 'below' },
  'twice/api': { A: '1' },
  'twice/web': { A: '2' },
  'ci/app/prd': { A: '7' },
  'guarded/db': { A: '8' },
  'blog/dev': { A: '4' },
  'blog/prd': { A: '5' },
  'shop/lab/live': { A: '6' },
};

function respond({ path, query }: ApiRequest): object {
  if (path.startsWith('sys/')) return { data: { path: 'kv/', type: 'kv', options: { version: '2' } } };
  if (path.endsWith('/project.shop'))
    return { data: { metadata: { coffer_project: '1', mount: 'kv/', environments: 'lab' } } };
  const [, route = '', name = ''] = /^kv\/(\w+)\/(.*)/.exec(path) ?? [];
  const error = (status: number, body = {}, errors: readonly string[] = []) =>
    new ApiError({ method: 'GET', url: path, status }, errors, { errors, ...body });
  const below = Object.keys(STORED).filter((each) => each.startsWith(`${name}/`));
  if (name === 'guarded' && !query?.list) throw error(403, {}, ['permission denied: MFA required']);
  if (name === 'shared' && query?.list) throw error(403, {}, ['invalid token']);
  if (query?.list && name === 'unlisted') throw error(403);
  if (query?.list) return { data: { keys: below.map((each) => each.slice(name.length + 1)) } };
  if (route === 'data' && name.startsWith('prod')) throw error(403);
  const data = { [route]: STORED[name], metadata: { version: 3 } };
  if (!STORED[name]) throw error(404, name in STORED ? { data } : {});
  return { data };
}

async function kv(line: string, settings = {}) {
  const [name = '', ...words] = line.split(' ');
  const command = [...kvValuesCommands, ...kvCommands].find((each) => each.name === `kv ${name}`);
  const { flags, args } = parseFlags(words, typeof command?.flags === 'object' ? command.flags : []);
  const result = { out: '', err: '', writes: [] as unknown[] };
  const transfer = ({ method, path, body }: ApiRequest) => {
    result.writes.push([method, path, body]);
    return Promise.resolve({ status: 200, body: Buffer.from('{"data":{"version":4}}') });
  };
  const send = (request: ApiRequest) =>
    request.method === 'GET' ? Promise.resolve(request).then(respond) : transfer(request).then(() => undefined);
  const client = { send, transfer, settings: {} };
  const text = (more: string) => (result.out += more);
  const print = {
    format: 'table',
    value: () => false,
    line: text,
    text,
    error: (more: string) => (result.err += more),
  };
  const environments = { one: { paths: ['kv/shared', 'kv/dev'] }, two: { paths: ['kv/shared', 'kv/prod'] } };
  const file = { address: 'http://localhost', environments, resolve_references: true, ...settings };
  const project = parseProject(JSON.stringify(file), 'file');
  await command?.run({ args, flags, client, probe: client, print, project } as unknown as CommandContext);
  return result;
}

it.each([
  ['kv/dev kv/prod', /HOST +unknown.*4 of 6, and 2 unknown/s],
  ['one two', /N +only in one.*REGION +equal/s],
  ['kv/a kv/b', /api +A +different\nweb +B +only in kv\/a/],
  ['kv/dev kv/stg', /LINK +equal, but its reference points to another environment.*URL +equal\n/s],
  ['-resolve-references kv/dev kv/stg', /URL +different/],
])('compares %s', async (line, table) => {
  expect((await kv(`diff ${line}`)).out).toMatch(table);
});

it.each([
  ['promote -keys=HOST one two', 'PATCH', 'prod', { HOST: 'dev' }, 3],
  ['promote -keys=NULL kv/dev kv/prod-new', 'PUT', 'prod-new', { NULL: null }, 0],
  ['promote -keys=N kv/dev kv/prod-old', 'PUT', 'prod-old', { N: 1 }, 3],
  ['promote -keys=B kv/a kv/b', 'PUT', 'b/web', { B: '2' }, 0],
  ['patch -create kv/prod-old A=1', 'PUT', 'prod-old', { A: '1' }, 3],
])('%s sends a %s with check-and-set', async (line, method, name, data, cas) => {
  expect((await kv(line)).writes).toEqual([[method, `kv/data/${name}`, { data, options: { cas } }]]);
});

it.each(['NULL', 'OBJECT'])('rejects a patch that would alter %s', async (key) => {
  await expect(kv(`promote -dry-run -keys=${key} one two`)).rejects.toThrow('A patch cannot copy');
});

it.each([
  ['URL one two', /^URL in kv\/prod refers to \$\{HOST\}\.$/],
  ['URL kv/dev kv/new', /^WARNING.*would not resolve/],
  ['LINK one two', /^WARNING.*another environment/],
  ['N kv/dev kv/a', /both a secret and a folder/],
])('says what follows from promoting %s', async (line, message) => {
  expect((await kv(`promote -keys=${line}`)).err).toMatch(message);
});

it.each([
  ['-env=one', {}, { URL: 'dev', N: '1' }, false],
  ['kv/dev', {}, { URL: '${HOST}', N: 1 }, true],
  ['kv/dev', { export_resolves_references: true }, { URL: 'dev', N: 1 }, false],
])('exports %s with %j', async (line, settings, values, warns) => {
  const { out, err } = await kv(`export -target=json -keys=URL,N ${line}`, settings);
  expect([JSON.parse(out), err !== '']).toEqual([values, warns]);
});

it.each(['recursive', 'reference_scope'])('names a wrong %s in the project file', async (field) => {
  await expect(kv('diff one two', { [field]: 'yes' })).rejects.toThrow(`"${field}" must be`);
});

it('does not take a folder that it may not list for an empty one', async () => {
  await expect(kv('diff kv/a kv/unlisted')).rejects.toThrow('its keys are unknown');
});

it.each(['kv/blog/', 'kv/shop/', 'kv/ci/app/'])(
  'does not merge the environments in %s, as after an empty $ENV',
  async (path) => {
    for (const line of [`export -target=node ${path}`, `promote -all ${path} kv/b`, `promote -all kv/b ${path}`])
      await expect(kv(line, { recursive: true })).rejects.toThrow('contains environments');
  },
);

it("takes any name for a secret in a project's environment", async () => {
  expect((await kv('export -target=node kv/shop/lab')).out).toContain('6');
});

it.each(['kv/guarded', 'kv/shared'])('exports no part of %s without MFA or a valid token', async (path) => {
  await expect(kv(`export -target=node ${path}`, { recursive: true })).rejects.toThrow(/^Error (reading|listing)/);
});

it('does not promote a key that another secret of the target would override', async () => {
  await expect(kv('promote -all kv/b/api kv/a', { recursive: true })).rejects.toThrow('"A" from kv/a/api');
});

it('promotes a key that several secrets of the target have only to the last one', async () => {
  await expect(kv('promote -all kv/b kv/twice')).rejects.toThrow('"A" from kv/twice/web');
  expect((await kv('promote -all kv/twice kv/a')).writes).toHaveLength(1);
});

it.each([
  ['one one', 'do not pair up'],
  ['-version=1 pair other', 'need one secret on each side'],
  ['-cas=1 pair other', 'need one secret on each side'],
  ['kv/dev pair', 'do not pair up'],
])('does not promote %s', async (line, message) => {
  const environments = {
    one: { paths: ['kv/dev'] },
    pair: { paths: ['kv/a/api', 'kv/a/web'] },
    other: { paths: ['kv/dev', 'kv/stg'] },
  };
  await expect(kv(`promote -all ${line}`, { environments })).rejects.toThrow(message);
});

it.each(['export -target=json kv/both', 'diff kv/both kv/dev', 'promote -all kv/both kv/new'])(
  '%s needs to be told whether it means the secret or also the folder',
  async (line) => {
    await expect(kv(line)).rejects.toThrow('both a secret and a folder');
    const { out, writes } = await kv(line, { recursive: false });
    expect(out + JSON.stringify(writes)).not.toMatch(/\bB\b/);
  },
);

it('warns of hiding a folder from programs without the project file', async () => {
  expect((await kv('promote -keys=N kv/dev kv/a', { recursive: true })).err).toContain('both a secret and a folder');
});
