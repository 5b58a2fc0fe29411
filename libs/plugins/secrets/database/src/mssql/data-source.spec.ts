import { withoutPassword } from './connection-string.ts';
import { dataSource, leadsElsewhere } from './data-source.ts';
import { settingsFor } from './mssql.fixture.ts';

const URL = 'sqlserver://{{username}}:{{password}}@db';
const read = (url: string, more = {}) => dataSource({ ...settingsFor(url), ...more });

describe('a connection string of SQL Server', () => {
  it.each([
    `${URL}:1444?Database=shop&app+name=a+b`,
    'Data Source=tcp:db,1444; User ID={{username}};PWD={{password}};Initial Catalog=shop;app name="a b";',
    'odbc:server=db;port=1444;user id={{username}};password={{{password}}};database={shop};app name=a b',
  ])('is read from %s, with the credentials as they are', (url) => {
    const [username, password] = ['a@b/{{password}}', '%zz;server=other}}"'];
    const expected = { host: 'db', port: 1444, user: username, password, database: 'shop', appName: 'a b' };
    expect(read(url, { username, password })).toMatchObject({ ...expected, warnings: [] });
  });

  it.each([
    [URL, { port: 1433, tls: 'unverified' }],
    [`${URL}/express`, { port: undefined, instance: 'express' }],
    ['server=.\\express,1500', { host: 'localhost', port: 1500 }],
    ['sqlserver://[::1]:2', { host: '::1', port: 2 }],
    ['server=::1', { host: '::1', port: 1433 }],
    ['odbc:server=db;password={a;}}b}', { password: 'a;}b' }],
    [`${URL}?encrypt=true`, { tls: 'verified' }],
    [`${URL}?encrypt=false`, { tls: 'verified' }],
    [`${URL}?encrypt=true&TrustServerCertificate=true`, { tls: 'unverified' }],
    [`${URL}?encrypt=strict&TrustServerCertificate=true&tlsmin=1.3`, { tls: 'strict', needsTls13: true }],
    [`${URL}?encrypt=DISABLE&dial+timeout=3`, { tls: 'off', connectTimeoutMs: 3000 }],
    [`${URL}?failoverpartner=b`, { warnings: ['connection_url: failoverpartner has no effect'] }],
  ])('%s means %j', (url, expected) => {
    expect(read(url)).toMatchObject(expected);
  });

  it.each([
    ...['certificate=/ca.pem', 'fedauth=ActiveDirectoryMSI', 'authenticator=krb5', 'krb5-keytabfile=/k', 'protocol=np']
      .concat('epa+enabled=true', 'ApplicationIntent=ReadOnly')
      .map((query) => [`${URL}?${query}`, 'is not supported']),
    ['server=db;Integrated Security=SSPI', 'is not supported'],
    [`${URL}?encrypt=maybe`, 'encrypt: expected'],
    [`${URL}?tlsmin=1.3`, 'needs encrypt=strict'],
    [`${URL}?app+name={{password}}`, 'only as the password'],
    [`${URL}:70000`, 'expected the server'],
    ['user id=a', 'expected the server'],
    ['db:1433', 'expected sqlserver://'],
    ['mysql://db', 'expected sqlserver://'],
  ])('rejects %s', (url, message) => {
    expect(() => read(url)).toThrow(message);
  });

  it.each([
    ['sqlserver://sa:p@ss@db:1?pwd=other&a=b', 'sqlserver://sa:xxxxx@db:1?pwd=xxxxx&a=b'],
    ['server=db; Password = "a;b" ;database=c', 'server=db; Password =xxxxx;database=c'],
    ['odbc:pwd={a;b};server=db', 'odbc:pwd=xxxxx;server=db'],
    ['server=db;password={{password}}', 'server=db;password={{password}}'],
    ['odbc:server=db;password={{password}}', 'odbc:server=db;password={{password}}'],
  ])('%s is shown as %s', (url, shown) => {
    expect(withoutPassword(url)).toBe(shown);
  });

  it.each([
    [`${URL}?encrypt=strict&database=other`, false],
    [`${URL}?encrypt=true&server=other`, true],
    [`${URL}/other?encrypt=true`, true],
    [`${URL}?encrypt=true&hostnameincertificate=other`, true],
    [URL, true],
  ])('knows whether %s needs the password again', (url, expected) => {
    expect(leadsElsewhere(settingsFor(`${URL}?encrypt=true`), settingsFor(url))).toBe(expected);
  });
});
