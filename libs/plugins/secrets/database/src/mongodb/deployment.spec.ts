import { withoutUrlPassword } from '../driver/url-credentials.ts';
import { deploymentOf, leadsElsewhere } from './deployment.ts';
import { settingsFor } from './mongodb.fixture.ts';
import { creationOf } from './statements.ts';

const URL = 'mongodb://{{username}}:{{password}}@db/';
const read = (url: string, more = {}) => deploymentOf({ ...settingsFor(url), ...more });

describe('a MongoDB URI', () => {
  it('keeps credentials as they are, whatever is in them', () => {
    const credentials = { username: 'a@b/?{{password}}', password: '%zz:@other/?tls=false' };
    expect(read('mongodb://{{username}}:{{password}}@a,[::1]:2/shop?SSL=true', credentials)).toMatchObject({
      user: credentials.username,
      password: credentials.password,
      seeds: [
        { host: 'a', port: 27_017 },
        { host: '::1', port: 2 },
      ],
      database: 'shop',
      hasTls: true,
      verification: 'verified',
    });
  });

  it.each([
    [`${URL}?tlsCAFile=/ca.pem`, 'tlsCAFile is not supported'],
    [`${URL}?tls%43ertificateKeyFile=/key.pem`, 'tlsCertificateKeyFile is not supported'],
    [`${URL}?sslClientCertificateKeyFile=/key.pem`, 'is not supported'],
    [`${URL}?tlsCRLFile=/crl.pem`, 'is not supported'],
    [`${URL}?proxyHost=other`, 'is not supported'],
    [`${URL}?authMechanismProperties=ENVIRONMENT:azure`, 'is not supported'],
    ...['MONGODB-AWS', 'MONGODB-OIDC', 'GSSAPI'].map((name) => [`${URL}?authMechanism=${name}`, 'expected one of']),
    [`${URL}?authMechanism=PLAIN`, 'needs tls=true'],
    [`${URL}?authMechanism=MONGODB-X509`, 'needs tls_certificate_key'],
    [`${URL}?tls=yes`, 'tls: expected true or false'],
    [`${URL}?appName={{password}}`, 'only as the password'],
    ['mongodb://%7B%7Bpassword%7D%7D:x@db', 'percent-encode'],
    ['mongodb://a:%zz@db', 'invalid percent-encoding'],
    ['mongodb://db:70000', 'expected HOST'],
    ['mongodb://%2Frun%2Fmongodb.sock', 'only in the root namespace'],
    ['mongodb+srv://db.example.com:1', 'without a port'],
    ['postgresql://db', 'expected mongodb://'],
  ])('rejects %s', (url, message) => {
    expect(() => read(url, { refusesSockets: true })).toThrow(message);
  });

  it('warns of options without effect', () => {
    expect(read(`${URL}?retryWrites=true&w=2&authSource=a&replicaSet=b`).warnings).toEqual([
      'connection_url: retryWrites has no effect',
    ]);
  });

  it.each([
    ['', '', { w: 'majority' }],
    ['?w=2&journal=true&wtimeoutMS=5', '', { w: 2, j: true, wtimeout: 5 }],
    ['?w=2', '{"wmode":"majority","wtimeout":5000,"j":true}', { w: 'majority', j: true, wtimeout: 5000 }],
    ['', btoa('{"W":3,"FSync":true}'), { w: 3, j: true }],
  ])('has the write concern of %s and %s', (query, writeConcern, expected) => {
    expect(read(URL + query, { writeConcern }).writeConcern).toEqual(expected);
  });

  it.each(['x', '[1]', '{"w":-1}', '{"wtimeout":"5s"}', '{"mode":"a"}'])('rejects write_concern=%s', (writeConcern) => {
    expect(() => read(URL, { writeConcern })).toThrow(/^write_concern: /);
  });

  it.each([
    [`${URL}other?tls=true&w=1`, {}, false],
    [`${URL.replace('@db', '@db,other')}?tls=true`, {}, true],
    [URL, {}, true],
    [`${URL}?tls=true&tlsInsecure=true`, {}, true],
    [`${URL}?tls=true&authMechanism=PLAIN`, {}, true],
    [`${URL}?tls=true`, { tlsCa: 'another' }, true],
    [`${URL}?tls=true`, { username: 'another' }, true],
  ])('knows whether %s with %j needs the password again', (url, more, expected) => {
    expect(leadsElsewhere(settingsFor(`${URL}?tls=true`), { ...settingsFor(url), ...more })).toBe(expected);
  });

  it('is shown without a literal password', () => {
    expect(withoutUrlPassword('mongodb://a:p@ss@db:1/x')).toBe('mongodb://a:xxxxx@db:1/x');
    expect(withoutUrlPassword(URL)).toBe(URL);
  });
});

it.each([
  ['db.createUser()', 'invalid JSON'],
  ['{"db":"admin"}', 'roles array is required'],
  ['{"roles":[{"db":"a"}]}', 'each entry needs a role'],
  ['{"db":"a.b","roles":["read"]}', 'db: expected'],
  ['{"roles":["read"],"pwd":"known"}', 'unknown key "pwd"'],
])('rejects the creation statement %s', (statement, message) => {
  expect(() => creationOf([statement])).toThrow(message);
});
