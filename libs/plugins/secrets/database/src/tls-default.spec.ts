import { rootCertificates } from 'node:tls';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { connectionNamed, connections, driverTypeOf, settingsOf } from './connection.ts';
import { DatabaseEngine } from './database.engine.ts';
import type { Database } from './database.ts';
import type { ConnectionSettings } from './driver/database-driver.ts';
import { deploymentOf, tlsAt } from './mongodb/deployment.ts';
import * as mssql from './mssql/data-source.ts';
import * as mysql from './mysql/data-source.ts';
import { connectionTarget, tlsModeOf } from './postgresql/connection-target.ts';
import { unverifiedConnections } from './tls-default.ts';

const LOGIN = '{{username}}:{{password}}@';
const CA = rootCertificates[0];

const byHost = (settings: ConnectionSettings): string =>
  new URL(settings.connectionUrl).protocol + (settings.skipsTlsVerification ? 'unverified' : '');

/** The mode that each driver connects with. e2e/engines/verified-tls.test.mjs has real servers judge it. */
const MODES: Readonly<Record<string, (settings: ConnectionSettings) => string>> = {
  postgresql: (settings) => {
    const target = connectionTarget(settings);
    return target.hosts.map((host) => tlsModeOf(target, settings, host)).join();
  },
  mysql: (settings) => mysql.dataSource(settings).tlsMode,
  mssql: (settings) => mssql.dataSource(settings).tls,
  mongodb: (settings) => {
    const deployment = deploymentOf(settings);
    return deployment.seeds.map((seed) => tlsAt(deployment, settings, seed)).join();
  },
  redis: byHost,
  influxdb: byHost,
};

const URLS: Readonly<Record<string, (place: string) => object>> = {
  postgresql: (place) => ({ connection_url: `postgresql://${LOGIN}${place}` }),
  mysql: (place) => ({ connection_url: LOGIN + place.replace(/^[^?]*/, 'tcp($&)/') }),
  mssql: (place) => ({ connection_url: `sqlserver://${LOGIN}${place}` }),
  mongodb: (place) => ({ connection_url: `mongodb://${LOGIN}${place.replace('?', '/?')}` }),
  redis: (host) => ({ host, port: 6379 }),
  influxdb: (host) => ({ host }),
};

let engine: OpenEngine;
let hostsWithoutTls: readonly string[];
beforeEach(async () => {
  hostsWithoutTls = [];
  engine = await openEngine(new DatabaseEngine(), { system: { hostsWithoutTls: () => hostsWithoutTls } });
});
afterEach(() => engine.close());

const fieldsOf = (type: string, place: string): Readonly<Record<string, unknown>> => ({
  plugin_name: `${type}-database-plugin`,
  ...URLS[type]?.(place),
  username: 'root',
  password: 'pw',
  verify_connection: false,
});

const stored = () => engine.withType((_, own) => connectionNamed((own as Database).mount.view, 'db'));
const listed = () => unverifiedConnections.inspect(engine.mount.view, engine.clock.nowMs());

/** Stores a connection as after a write whose test has passed, or as 0.7.0 stored one without a test. */
async function storeVerified(fields: Readonly<Record<string, unknown>>, verifies = true): Promise<void> {
  await engine.update('import/config/db', fields);
  const connection = { ...(await stored()), verifies, verifiesTlsByDefault: true };
  await engine.mount.transact((view) => connections.put(view, 'db', connection));
}

async function modeOf(type: string): Promise<string | undefined> {
  return MODES[type]?.(settingsOf(await stored()));
}

it.each([
  ['postgresql', 'db.test?ssl=true', {}, 'verify-full'],
  ['postgresql', 'db.test?sslrootcert=/ca.pem', {}, 'verify-full'],
  ['postgresql', '/a?host=/run/postgresql', {}, 'prefer'],
  ['postgresql', 'db.test?sslmode=require', {}, 'require'],
  ['postgresql', 'db.test?sslmode=disable', {}, 'disable'],
  ['mysql', 'localhost', {}, 'false'],
  ['mysql', 'db.test?tls=false', {}, 'false'],
  ['mysql', 'db.test?tls=preferred', {}, 'preferred'],
  ['mysql', 'db.test', { tls_skip_verify: true }, 'skip-verify'],
  ['mssql', 'localhost', {}, 'unverified'],
  ['mssql', 'db.test?TrustServerCertificate=true', {}, 'unverified'],
  ['mssql', 'db.test', { tls_skip_verify: true }, 'unverified'],
  ['mssql', 'db.test?encrypt=disable', {}, 'off'],
  ['mongodb', 'db.test?tls=false', {}, 'off'],
  ['mongodb', 'db.test?tlsInsecure=true', {}, 'unverified'],
  ['redis', '127.0.0.1', {}, 'redis:'],
  ['redis', 'db.test', { tls: false }, 'redis:'],
  ['redis', 'db.test', { ca_cert: CA }, 'rediss:'],
  ['redis', 'db.test', { insecure_tls: true }, 'rediss:unverified'],
  ['influxdb', '::1', {}, 'http:'],
  ['influxdb', 'db.test', { tls: false }, 'http:'],
])('a new %s connection to %s has the right mode (%#)', async (type, place, more, mode) => {
  await engine.update('config/db', { ...fieldsOf(type, place), ...more });
  expect([await modeOf(type), await listed(), engine.warnings]).toEqual([mode, [], []]);
});

it.each([
  ['postgresql', 'db.test?sslmode=', 'verify-full'],
  ['postgresql', 'localhost?hostaddr=192.0.2.1', 'verify-full'],
  ['postgresql', '127.0.0.1,db.test,[::1]', 'prefer,verify-full,prefer'],
  ['mongodb', 'localhost,db.test', 'off,verified'],
])('a %s connection to %s lacks a mode for another host', async (type, place, mode) => {
  await expect(engine.update('config/db', fieldsOf(type, place))).rejects.toThrow('states no TLS mode');
  await storeVerified(fieldsOf(type, place));
  expect(await modeOf(type)).toBe(mode);
});

describe.each([
  ['postgresql', 'prefer', 'verify-full', 'db.test?sslmode=disable', {}],
  ['mysql', 'false', 'true', 'db.test?tls=false', {}],
  ['mssql', 'unverified', 'verified', 'db.test?TrustServerCertificate=true', {}],
  ['mongodb', 'off', 'verified', 'db.test?tls=false', {}],
  ['redis', 'redis:', 'rediss:', 'db.test', { tls: false }],
  ['influxdb', 'http:', 'https:', 'db.test', { tls: false }],
])('a %s connection that states no mode', (type, former, verified, weakPlace, weakFields) => {
  const unstated = fieldsOf(type, 'db.test');
  const weak = { ...fieldsOf(type, weakPlace), ...weakFields };

  it('is rejected without a test, unless the server lists its host', async () => {
    const write = () => engine.update('config/db', unstated);
    await expect(write()).rejects.toThrow("list db.test in the server's setting database_hosts_without_tls");
    await expect(stored()).rejects.toThrow('failed to find');
    hostsWithoutTls = ['db.test'];
    await write();
    await write();
    const finding = { path: 'config/db', message: expect.stringContaining('database_hosts_without_tls') as string };
    expect([await modeOf(type), await listed()]).toEqual([former, [finding]]);
    hostsWithoutTls = [];
    await expect(write()).rejects.toThrow('states no TLS mode');
    expect(await modeOf(type)).toBe(former);
  });

  it('verifies another host, also when it is written again', async () => {
    await storeVerified(unstated);
    for (const fields of [unstated, unstated, { allowed_roles: 'a' }]) {
      await engine.update('config/db', fields);
      expect([await modeOf(type), await listed()]).toEqual([verified, []]);
    }
  });

  it('counts a weaker mode as a new way for the stored password', async () => {
    await storeVerified(unstated);
    const before = await stored();
    await engine.update('config/db', weak);
    expect(driverTypeOf(before).leadsElsewhere(settingsOf(before), settingsOf(await stored()))).toBe(true);
  });

  it('keeps an imported mode, and is listed, until its address changes', async () => {
    await engine.update('import/config/db', unstated);
    for (const fields of [{ allowed_roles: 'a' }, unstated]) {
      await engine.update('config/db', fields);
      expect([await modeOf(type), await listed()]).toMatchObject([former, [{ path: 'config/db' }]]);
    }
    await expect(engine.update('config/db', fieldsOf(type, 'other.test'))).rejects.toThrow('states no TLS mode');
  });

  it('is no longer listed once it states one', async () => {
    await engine.update('import/config/db', unstated);
    await engine.update('config/db', weak);
    expect(await listed()).toEqual([]);
  });
});

it('needs a mode for an imported connection whose stated mode is removed', async () => {
  await engine.update('import/config/db', fieldsOf('postgresql', 'db.test?sslmode=require'));
  await expect(engine.update('config/db', fieldsOf('postgresql', 'db.test'))).rejects.toThrow('states no TLS mode');
});

describe('database_hosts_without_tls', () => {
  beforeEach(() => {
    hostsWithoutTls = ['DB', '*.svc.test', '10.0.0.0/8', 'fd00::/8'];
  });

  it.each(['db', 'Db.', 'a.b.svc.test', '10.1.2.3', '[fd00::1]', 'db,localhost,10.0.0.1'])(
    'covers %s',
    async (place) => {
      await engine.update('config/db', fieldsOf('postgresql', place));
      expect(await modeOf('postgresql')).not.toContain('verify');
    },
  );

  it.each(['db.test', 'svc.test', 'xsvc.test', '11.0.0.1', '10.0.0.1.test', 'db,other', 'db?hostaddr=192.0.2.1'])(
    'does not cover %s',
    async (place) => {
      await expect(engine.update('config/db', fieldsOf('postgresql', place))).rejects.toThrow('states no TLS mode');
    },
  );

  it.each([
    ['postgresql', 'db?sslmode=verify-full', {}, 'verify-full'],
    ['postgresql', 'db?sslrootcert=/ca.pem', {}, 'verify-full'],
    ['redis', 'db', { ca_cert: CA }, 'rediss:'],
  ])('leaves TLS to a %s connection to %s that asks for it', async (type, place, more, mode) => {
    await engine.update('config/db', { ...fieldsOf(type, place), ...more });
    expect([await modeOf(type), await listed()]).toEqual([mode, []]);
  });

  it('takes TLS from no stored connection', async () => {
    await storeVerified(fieldsOf('mysql', 'db'));
    for (let round = 0; round < 2; round++) await engine.update('config/db', fieldsOf('mysql', 'db'));
    expect(await modeOf('mysql')).toBe('true');
  });

  it('covers only the listed members of a replica set', async () => {
    await engine.update('config/db', fieldsOf('mongodb', 'db'));
    const settings = settingsOf(await stored());
    const modeAt = (host: string) => tlsAt(deploymentOf(settings), settings, { host, port: 27_017 });
    expect([modeAt('10.0.0.2'), modeAt('primary.test')]).toEqual(['off', 'verified']);
  });
});

it('only warns when an untested connection of 0.7.0 is written again', async () => {
  await storeVerified(fieldsOf('mysql', 'db.test'), false);
  await engine.update('config/db', { allowed_roles: 'a' });
  expect([await modeOf('mysql'), engine.warnings]).toEqual(['true', [expect.stringContaining('states no TLS mode')]]);
});

it('verifies a member of a replica set that only a local seed names', async () => {
  await engine.update('config/db', fieldsOf('mongodb', 'localhost'));
  const settings = settingsOf(await stored());
  expect(tlsAt(deploymentOf(settings), settings, { host: 'primary.test', port: 27_017 })).toBe('verified');
});
