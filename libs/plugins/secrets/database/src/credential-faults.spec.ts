import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { DatabaseEngine } from './database.engine.ts';

const PLACES: Readonly<Record<string, object>> = {
  mysql: { connection_url: '{{username}}:{{password}}@tcp(127.0.0.1:1)/' },
  postgresql: { connection_url: 'postgresql://{{username}}:{{password}}@127.0.0.1:1' },
  mssql: { connection_url: 'sqlserver://{{username}}:{{password}}@127.0.0.1:1' },
  redis: { host: '127.0.0.1', port: 1 },
};
const USER = "'{{name}}'@'%'";
const CREATE = `CREATE USER ${USER} IDENTIFIED BY '{{password}}'`;
const OPEN = 'has no authentication';

let engine: OpenEngine;
beforeEach(async () => {
  engine = await openEngine(new DatabaseEngine());
});
afterEach(() => engine.close());

async function connect(type: string): Promise<void> {
  const login = { username: 'root', password: 'pw', verify_connection: false, allowed_roles: '*' };
  await engine.update('config/db', { plugin_name: `${type}-database-plugin`, ...PLACES[type], ...login });
}

describe.each([
  ['mysql', `CREATE USER ${USER}; GRANT SELECT ON *.* TO ${USER}`, OPEN],
  ['mysql', "create or replace user\n`{{username}}` -- IDENTIFIED BY '{{password}}'", OPEN],
  ['mysql', `CREATE USER ${USER} IDENTIFIED BY ''`, OPEN],
  ['mysql', `CREATE USER ${USER} IDENTIFIED WITH mysql_native_password`, OPEN],
  ['mysql', `CREATE USER ${USER} REQUIRE SSL`, OPEN],
  ['mysql', `CREATE USER ${USER} COMMENT 'not IDENTIFIED BY {{password}}'`, OPEN],
  ['mysql', `${CREATE}, '{{name}}'@'localhost'`, '{{name}}@localhost has no'],
  ['mysql', `CREATE USER '{{name}}'@'a'; CREATE USER ${USER}; SET PASSWORD FOR ${USER} = '{{password}}'`, '@a has no'],
  ['mysql', `CREATE USER ${USER} IDENTIFIED BY 'fixed'`, 'set a fixed password'],
  ['postgresql', `CREATE ROLE "{{name}}" LOGIN PASSWORD 'fixed'`, 'set a fixed password'],
  ['postgresql', `CREATE ROLE "{{user}}" LOGIN PASSWORD '{{password}}'`, '{{user}} is not substituted'],
  ['mssql', "CREATE LOGIN [{{name}}] WITH PASSWORD = N'fixed'", 'set a fixed password'],
  ['redis', '["~*", "+@read", "NOPASS"]', 'any password'],
])('a %s role with %j', (type, statements, fault) => {
  const role = { db_name: 'db', creation_statements: statements };

  it('is rejected', async () => {
    await connect(type);
    await expect(engine.update('roles/app', role)).rejects.toThrow(fault);
    expect(await engine.read('roles/app')).toBeUndefined();
  });

  it('creates no user if it is already stored', async () => {
    await engine.update('roles/app', role);
    await connect(type);
    await expect(engine.read('creds/app')).rejects.toThrow(fault);
  });
});

it.each([
  ['mysql', `${CREATE} DEFAULT ROLE a, b; GRANT SELECT, INSERT ON *.* TO ${USER}`],
  ['mysql', `CREATE USER '{{name}}'; ALTER USER '{{username}}' @ '%' IDENTIFIED BY '{{password}}'`],
  ['mysql', `CREATE USER ${USER}; SET PASSWORD FOR ${USER}=PASSWORD('{{password}}')`],
  ['mysql', `CREATE USER ${USER}; CALL set_password('{{name}}', '{{password}}')`],
  ['mysql', `CREATE USER ${USER} IDENTIFIED WITH caching_sha2_password BY '{{password}}'`],
  ['mysql', `CREATE USER ${USER} IDENTIFIED WITH AWSAuthenticationPlugin AS 'RDS'`],
  ['mysql', `CREATE USER ${USER} REQUIRE CIPHER 'a' AND SUBJECT '/CN={{name}}'`],
  ['mysql', `${CREATE}; CREATE USER IF NOT EXISTS definer ACCOUNT LOCK`],
  ['postgresql', 'CREATE USER "{{name}}"; GRANT rds_iam TO "{{name}}"'],
  ['redis', '["~nopass", "+@read"]'],
])('accepts a %s role with %j', async (type, statements) => {
  await connect(type);
  await engine.update('roles/app', { db_name: 'db', creation_statements: statements });
  expect(await engine.read('roles/app')).toBeDefined();
});

it('rejects revocation statements that name no user', async () => {
  await connect('mysql');
  const role = { db_name: 'db', creation_statements: CREATE, revocation_statements: "DROP USER IF EXISTS '{{user}}'" };
  await expect(engine.update('roles/app', role)).rejects.toThrow('revocation_statements: {{user}} is not substituted');
});

it('neither stores nor runs rotation statements that do not set the new password', async () => {
  await connect('postgresql');
  const statements = `ALTER ROLE "{{name}}" PASSWORD 'fixed'`;
  const role = { db_name: 'db', username: 'a', rotation_period: '1h', rotation_statements: statements };
  const fault = 'rotation_statements would not set the password';
  await expect(engine.update('static-roles/a', { ...role, skip_import_rotation: true })).rejects.toThrow(fault);
  await engine.update('import/static-roles/a', { ...role, password: 'imported' });
  await expect(engine.update('rotate-role/a', {})).rejects.toThrow(fault);
  expect((await engine.read('static-creds/a'))?.data?.password).toBe('imported');
  await engine.update('static-roles/a', { rotation_statements: '' });
});
