import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { DatabaseEngine } from './database.engine.ts';

let engine: OpenEngine;
beforeEach(async () => {
  engine = await openEngine(new DatabaseEngine(), { system: { hostsWithoutTls: () => ['db'] } });
});
afterEach(() => engine.close());

async function connect(type: string, url: string, more = {}): Promise<string> {
  const connection = { plugin_name: `${type}-database-plugin`, connection_url: url, verify_connection: false };
  const response = await engine.update('config/db', { ...connection, username: 'root', password: 'pw', ...more });
  return [...engine.warnings, ...(response?.warnings ?? [])].join('\n');
}

describe.each([
  ['mongodb', 'mongodb://'],
  ['mssql', 'sqlserver://'],
])('the credentials of a %s connection', (type, scheme) => {
  it.each([
    ['', ['username', 'password']],
    ['other:literal@', ['username', 'password']],
    ['other:{{password}}@', ['username']],
    ['{{username}}@', ['password']],
  ])('cause a warning, and are not rotated, with "%s" before the host', async (login, unused) => {
    const url = `${scheme}${login}127.0.0.1:1`;
    expect((await connect(type, url)).match(/^\w+(?= has no effect)/gm)).toEqual(unused);
    await expect(engine.update('rotate-root/db', {})).rejects.toThrow('unable to rotate root credentials');
    await expect(connect(type, url, { rotation_period: '1h' })).rejects.toThrow('unable to rotate root credentials');
  });

  it.each(['{{username}}', 'root', '{{username}}%40server'])('are used with the user %s', async (user) => {
    expect(await connect(type, `${scheme}${user}:{{password}}@127.0.0.1:1`, { rotation_period: '1h' })).toBe('');
  });
});

it.each([
  ['mongodb', { creation_statements: '{"roles":["read"],"database":"a"}' }, /unknown key "database"/],
  ['mongodb', { creation_statements: '{"roles":[{"role":"read","dbs":"a"}]}' }, /unknown key "dbs"/],
  ['mongodb', { revocation_statements: '{"database":"a"}' }, /^revocation_statements: unknown key "database"/],
  ['mongodb', { creation_statements: '{"roles":["read"]}', revocation_statements: '{"db":"a"}' }, /^$/],
  ['mssql', { creation_statements: "CREATE LOGIN [{{name}}] WITH PASSWORD = '{{pasword}}'" }, /pasword}} is not/],
  ['mssql', { revocation_statements: 'DROP LOGIN [{{name}}_{{user}}]' }, /^revocation_statements: {{user}} is not/],
  ['mssql', { creation_statements: "CREATE LOGIN [{{name}}] WITH PASSWORD = '{{password}}'" }, /^$/],
])('writing a %s role with %j warns of %s', async (type, statements, expected) => {
  await connect(type, type === 'mssql' ? 'sqlserver://127.0.0.1:1' : 'mongodb://127.0.0.1:1');
  const response = await engine.update('roles/app', { db_name: 'db', ...statements });
  expect(response).toBeUndefined();
  expect(engine.warnings.join()).toMatch(expected);
});

it('warns of a role whose connection does not exist', async () => {
  await connect('mssql', 'sqlserver://127.0.0.1:1');
  expect(await engine.update('roles/app', { db_name: 'bd' })).toBeUndefined();
  expect(engine.warnings).toEqual([expect.stringContaining('there is no connection "bd"')]);
});

describe.each([
  ['postgresql', 'postgresql://127.0.0.1:1'],
  ['mysql', 'tcp(127.0.0.1:1)/'],
  ['influxdb', ''],
])('the placeholders of %s statements', (type, url) => {
  const place = url ? {} : { host: '127.0.0.1' };

  it.each([
    [{ creation_statements: "CREATE USER a IDENTIFIED BY '{{ password }}'" }, /{{ password }} is not .* are not run/],
    [{ creation_statements: "CALL add_user('{{.Password}}')" }, /are not run/],
    [{ creation_statements: "SELECT format('CREATE USER a PASSWORD %L', '{{x}}')" }, /are not run/],
    [
      { creation_statements: "SELECT '{{name}}', '{{password}}', '{{password_reset}}'" },
      /is not substituted: expected/,
    ],
    [{ creation_statements: "-- [OPS-1] was {{db_password}}\nCREATE USER a IDENTIFIED BY '{{password}}'" }, /^$/],
    [{ renew_statements: "DO $$ BEGIN -- no {{password}}\n-- PASSWORD '{{password}}'\nEND $$" }, /^$/],
    [{ creation_statements: btoa("CREATE USER a IDENTIFIED BY '{{x}}'") }, /are not run/],
    [{ creation_statements: 'CREATE USER a IDENTIFIED VIA pam -- {{password}}' }, /do not use {{password}}/],
    [{ creation_statements: 'CREATE USER a REQUIRE X509', credential_type: 'rsa_private_key' }, /^$/],
    [{ creation_statements: "SELECT '{{password}}', '{{1,2}}', '{{a,password}}' /* {{ password }} */" }, /^$/],
    [{ renew_statements: "ALTER USER a PASSWORD '{{password}}'" }, /^renew_statements: .* skip the clause/],
    [{ renew_statements: "CREATE OR REPLACE USER a IDENTIFIED BY '{{password}}'" }, /default statements/],
    [{ rollback_statements: "SET PASSWORD FOR a = '{{x}}'" }, /^rollback_statements: .* random password/],
    [
      { revocation_statements: 'DROP USER "{{name}}_{{user}}"' },
      /^revocation_statements: {{user}} is not substituted: /,
    ],
  ])('in a role with %j cause the warning %s', async (statements, expected) => {
    await connect(type, url, place);
    for (const fields of [{ db_name: 'db', ...statements }, { max_ttl: '1h' }, { db_name: 'later' }])
      await engine.update('roles/app', fields);
    expect(engine.warnings.filter((warning) => !warning.startsWith('db_name:')).join()).toMatch(expected);
  });

  it('cause a warning in a connection and in an imported static role', async () => {
    const statement = "ALTER USER a PASSWORD '{{ password }}'";
    expect(await connect(type, url, { ...place, root_rotation_statements: statement })).toContain('are not run');
    const role = { db_name: 'db', username: 'a', password: 'pw', rotation_period: '1h' };
    const response = await engine.update('import/static-roles/a', { ...role, rotation_statements: statement });
    expect(response).toBeUndefined();
    expect(engine.warnings.join()).toMatch(/^rotation_statements: .* are not run/);
  });
});
