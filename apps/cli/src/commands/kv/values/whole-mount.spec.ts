import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { coffer, fileWith, home, realServer } from '../../../cli.fixture.ts';

const server = await realServer();

const SECRETS = {
  app: { KEY: 'a\n"${b}"', PORT: 8080, nested: { list: [null, true] } },
  'app/db': { PASSWORD: 'p' },
  'App/a b?#%2F': { ['__proto__']: 'x' },
  'large/a': { text: 'x'.repeat(600_000) },
  'large/b': { text: 'x'.repeat(600_000) },
};

let count = 0;
async function newMount(version: number, secrets: Readonly<Record<string, object>> = {}): Promise<string> {
  const mount = `kv-${String(count++)}`;
  await server.write(`sys/mounts/${mount}`, { type: 'kv', options: { version: String(version) } });
  for (const [name, data] of Object.entries(secrets))
    await (version === 1 ? server.write(`${mount}/${name}`, data) : server.write(`${mount}/data/${name}`, { data }));
  return mount;
}

const exported = async (mount: string): Promise<string> => (await coffer(`kv export -target=json ${mount}`)).out;

it.each([
  [1, 1, 'json'],
  [2, 2, 'yaml'],
  [1, 2, 'json'],
  [2, 1, 'json'],
])('takes a mount from KV %i to KV %i, as %s', async (from, to, target) => {
  const [source, copy] = [await newMount(from, SECRETS), await newMount(to)];
  const file = join(home, `${source}.${target}`);
  expect(await coffer(`kv export -target=${target} -output=${file} ${source}/`)).toMatchObject({ code: 0, err: '' });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(await coffer(`kv import ${copy} ${file}`)).toMatchObject({ code: 0, err: '' });
  const secrets = Object.fromEntries(Object.entries(SECRETS).map(([name, data]) => [name, { data }]));
  expect(JSON.parse(await exported(copy))).toEqual({ secrets });
  expect((await coffer(`kv import ${copy} ${file}`)).out).not.toContain('Success');
});

it('takes custom metadata and empty secrets along, and names deleted ones', async () => {
  const [source, copy] = [await newMount(2, { a: { k: 'v' }, empty: {}, old: { k: 'v' } }), await newMount(2)];
  await server.write(`${source}/metadata/a`, { custom_metadata: { owner: 'shop' } });
  await coffer(`kv delete ${source}/old`);
  const { code, out, err } = await coffer(`kv export -format=json ${source}`);
  expect([code, err]).toEqual([0, `WARNING! ${source}/old has no current version, so it is left out.\n`]);
  expect(JSON.parse(out)).toEqual({
    secrets: { a: { data: { k: 'v' }, custom_metadata: { owner: 'shop' } }, empty: { data: {} } },
  });
  await coffer(`kv import -dry-run ${copy} ${fileWith('all.json', out)}`);
  expect(JSON.parse(await exported(copy))).toEqual({ secrets: {} });
  await coffer(`kv import ${copy} ${fileWith('all.json', out)}`);
  expect(await exported(copy)).toBe(out);
});

it('leaves out an empty secret, which KV version 1 cannot hold, and imports the others', async () => {
  const [source, copy] = [await newMount(2, { empty: {}, later: { k: 'v' } }), await newMount(1)];
  const { code, err } = await coffer(`kv import ${copy} ${fileWith('empty.json', await exported(source))}`);
  expect([code, err]).toEqual([0, `WARNING! ${copy}/empty has no keys, so KV version 1 cannot hold it.\n`]);
  expect(JSON.parse(await exported(copy))).toEqual({ secrets: { later: { data: { k: 'v' } } } });
});

it('names what it may not read, and does not let that pass for a whole mount', async () => {
  const mount = await newMount(2, { a: { k: 'v' }, b: { k: 'v' }, 'c/d': { k: 'v' } });
  const env = await server.callerWith(`path "${mount}/*" { capabilities = ["read", "list"] }
    path "${mount}/data/b" { capabilities = ["deny"] }
    path "${mount}/metadata/c/*" { capabilities = ["deny"] }`);
  const { code, out, err } = await coffer(`kv export -target=json ${mount}`, env);
  expect([code, err]).toEqual([2, expect.stringMatching(/data\/b: permission denied.*\n.*metadata\/c\/: permission/)]);
  expect(JSON.parse(out)).toEqual({
    secrets: { a: { data: { k: 'v' } } },
    unread: [`${mount}/data/b`, `${mount}/metadata/c/`],
  });
  expect(await coffer(`kv import ${await newMount(2)} ${fileWith('part.json', out)}`)).toMatchObject({ code: 2 });
  const whole = fileWith('whole.json', await exported(mount));
  expect(await coffer(`kv export -target=json -force -output=${whole} ${mount}`, env)).toMatchObject({ code: 2 });
  expect(readFileSync(whole, 'utf8')).toBe(await exported(mount));
});

it.each([
  ['kv export -target=shell secret', 'secret/ is a mount'],
  ['kv export -target=json -keys=A secret', '-keys does not apply'],
  ['kv export -target=json identity', 'identity/ is no KV mount'],
  [`kv import secret ${fileWith('plain.json', '{"db": {"a": "b"}}')}`, 'only the file of "kv export MOUNT"'],
  [`kv import secret ${fileWith('up.json', '{"secrets": {"../../sys/a": {"data": {}}}}')}`, '".." segment'],
  [`kv import secret ${fileWith('flat.json', '{"secrets": {"a": {"k": "v"}}}')}`, 'secrets["a"]: expected'],
])('rejects %s', async (line, error) => {
  expect(await coffer(line)).toMatchObject({ code: 1, out: '', err: expect.stringContaining(error) as string });
});
