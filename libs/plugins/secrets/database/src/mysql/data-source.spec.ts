import type { ConnectionSettings } from '../driver/database-driver.ts';
import { dataSource, leadsElsewhere, withoutPassword } from './data-source.ts';
import { settingsFor } from './mysql.fixture.ts';

const at = (connectionUrl: string, more: Partial<ConnectionSettings> = {}): ConnectionSettings => ({
  ...settingsFor(1),
  connectionUrl,
  ...more,
});

describe('connection strings of MySQL', () => {
  it('are read from their end, so that passwords need no escapes', () => {
    expect(dataSource(at('ann:p@ss/w:rd@tcp(db.example:3307)/app?tls=skip-verify&timeout=5s&wait_timeout=60'))).toEqual(
      {
        host: 'db.example',
        port: 3307,
        socket: undefined,
        user: 'ann',
        password: 'p@ss/w:rd',
        database: 'app',
        tlsMode: 'skip-verify',
        statesTlsMode: true,
        allowsPlaintext: false,
        allowsCleartextPassword: false,
        connectTimeoutMs: 5000,
        warnings: [],
        variables: { wait_timeout: '60' },
      },
    );
  });

  it('take name and password as they are', () => {
    const settings = at('{{username}}:{{password}}@tcp([::1])/', {
      username: 'a:b',
      password: '@tcp(evil)/{{username}}',
    });
    expect(dataSource(settings)).toMatchObject({
      host: '::1',
      port: 3306,
      user: 'a:b',
      password: '@tcp(evil)/{{username}}',
    });
  });

  it.each([
    ['words', 'missing the slash'],
    ['a:b@udp(x)/', 'expected tcp(HOST:PORT) or unix(/PATH)'],
    ['a:b@tcp(x:99999)/', 'expected tcp(HOST:PORT)'],
    ['a:b@tcp({{username}}.a.test)/', 'must not set the host or port'],
    ['a:b@tcp({{password}})/', 'may be used only as the password'],
    ['a:b@tcp(x)/?tls=maybe', 'tls: expected'],
    ['a:b@tcp(x)/?x;y=1', 'invalid parameter name'],
    ['a:b@tcp(x)/?wait_timeout=1;DROP USER root', 'wait_timeout: expected a word, a number or a quoted string'],
    ["a:b@tcp(x)/?sql_mode=(SELECT 'a')", 'sql_mode: expected a word, a number or a quoted string'],
    [String.raw`a:b@tcp(x)/?sql_mode='\';DROP USER root%23'`, 'sql_mode: expected a word, a number or a quoted string'],
  ])('are refused: %s', (url, message) => {
    expect(() => dataSource(at(url))).toThrow(message);
  });

  it.each([
    ['a:secret@tcp(x)/app', 'a:xxxxx@tcp(x)/app'],
    ['{{username}}:{{password}}@tcp(x)/', '{{username}}:{{password}}@tcp(x)/'],
    ['a:s@e/c@tcp(x)/', 'a:xxxxx@tcp(x)/'],
    ['secret', 'xxxxx'],
  ])('are shown without a password: %s', (url, shown) => {
    expect(withoutPassword(url)).toBe(shown);
  });

  it('lead elsewhere by another host or user, or where the server is judged less', () => {
    const before = at('a:b@tcp(x)/?tls=true');
    expect(leadsElsewhere(before, at('a:b@tcp(x)/other?tls=true'))).toBe(false);
    for (const url of [
      'a:b@tcp(y)/?tls=true',
      'c:b@tcp(x)/?tls=true',
      'a:b@tcp(x)/',
      'a:b@tcp(x:1)/?tls=true',
      'a:b@tcp(x)/?tls=true&allowFallbackToPlaintext=true',
    ])
      expect(leadsElsewhere(before, at(url))).toBe(true);
    expect(leadsElsewhere(before, { ...before, tlsServerName: 'evil' })).toBe(true);
  });
});
