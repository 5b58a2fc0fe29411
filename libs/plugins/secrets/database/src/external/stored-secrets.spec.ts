import type { DatabasePlugin, JsonObject } from '@coffer/sdk';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { DatabaseEngine } from '../database.engine.ts';

let engine: OpenEngine;
let received: JsonObject[];

beforeEach(async () => {
  received = [];
  const initialize = (config: JsonObject): Promise<JsonObject> => {
    received.push(config);
    return config.fails ? Promise.reject(new Error(JSON.stringify(config))) : Promise.resolve(config);
  };
  const plugin = { initialize, close: () => undefined, isStale: false } as unknown as DatabasePlugin;
  const databasePlugins = { select: () => Promise.resolve(''), open: () => Promise.resolve(plugin) };
  engine = await openEngine(new DatabaseEngine(), { system: { databasePlugins } });
});
afterEach(() => engine.close());

const write = (fields: object) => engine.update('config/db', { plugin_name: 'plugin', ...fields });
const read = async () => (await engine.read('config/db'))?.data?.connection_details;

const NAMES = ['password', 'api_token', 'private_key', 'api_key', 'apiKey', 'passphrase', 'db_pass', 'pwd', 'keytab'];

describe.each<JsonObject>([
  ...NAMES.map((name) => ({ [name]: 'hunter2' })),
  { options: { logins: [{ user: 'a', password: 'hunter2' }] } },
  { options: '{"token":"hunter2"}' },
  { url: 'https://admin:hunter2@db/' },
  { urls: ['https://db/?a=b&api_key=hunter2'] },
  { connection_url: 'server=db;Password="a;hunter2"' },
  { connection_url: 'scott/hunter2' },
  ...[
    'scott/hunter2@h:1521/x',
    'jdbc:oracle:thin:scott/hunter2@//h:1521/x',
    'Data Source=scott/hunter2@h',
    'https://h/?pass=hunter2',
    'https://h/?sig=hunter2',
    'https://h/?unheard_of=a@hunter2',
    'https://u:a=b@hunter2@h/',
    'Server=h;Password={x;hunter2}',
    'Server=h;Password=a hunter2',
    'Server=h;Password=a;host=hunter2',
    'Password==hunter2',
    'password={{password}}hunter2',
    "host=h password='a\\'hunter2'",
    '-----BEGIN PRIVATE KEY-----hunter2',
    '[{"password":"hunter2"}]',
  ].map((dsn) => ({ dsn })),
])('the secret in %j', (secret) => {
  beforeEach(() => write({ endpoint: 'first', ...secret }));

  it('is not shown', async () => {
    expect(await read()).toMatchObject({ endpoint: 'first' });
    expect(JSON.stringify(await read())).not.toContain('hunter2');
  });

  it('is not lost if what was read is written back', async () => {
    const shown = (await read()) as JsonObject;
    const [name = ''] = Object.keys(secret);
    if (name in shown) await expect(write(shown)).rejects.toThrow(`${name}: the value is masked`);
    else await write(shown);
    expect((await engine.stored()).get('config/db')).toContain('hunter2');
  });

  it('goes to another address only if it is sent again', async () => {
    const refusal = `${Object.keys(secret).join()} must be sent again`;
    await expect(write({ endpoint: 'second' })).rejects.toThrow(refusal);
    await expect(write({ endpoint: 'second', password: null })).rejects.toThrow(refusal);
    if (!secret.password) await expect(write({ endpoint: 'second', password: 'any' })).rejects.toThrow(refusal);
    expect(received).toHaveLength(1);
    await write({ allowed_roles: '*', max_open_connections: 2, endpoint: 'first' });
    await write({ endpoint: 'second', ...secret });
    expect(received.at(-1)).toMatchObject({ endpoint: 'second', ...secret });
  });
});

it('shows settings that only resemble secrets, and does not ask for them again', async () => {
  const plain = { public_key: 'a', access_key_id: 'b', keyspace: 'c', token_url: 'https://d:1/e', use_token: true };
  Object.assign(plain, { supported_credential_types: ['password'] });
  await write({ ...plain, password: '' });
  await write({ endpoint: 'second' });
  expect(await read()).toEqual({ ...plain, endpoint: 'second' });
});

it("removes secrets from the plugin's errors", async () => {
  const failure = await write({
    fails: true,
    api_key: 'hunter2',
    more: { token: 'hunter3' },
    dsn: 'a=b;c=hunter4',
  }).catch(String);
  expect(failure).toContain('api_key');
  expect(failure).not.toContain('hunter');
});

it('rejects a mask in a value that was edited', async () => {
  await write({ url: 'https://u:hunter2@first/' });
  await expect(write({ url: 'https://u:xxxxx@second/' })).rejects.toThrow('url: the value is masked');
});
