import { rootCertificates } from 'node:tls';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { connectionNamed, driverTypeOf, settingsOf } from './connection.ts';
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
beforeEach(async () => {
  engine = await openEngine(new DatabaseEngine());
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

async function modeOf(type: string): Promise<string | undefined> {
  return MODES[type]?.(settingsOf(await stored()));
}

it.each([
  ['postgresql', 'db.test?sslmode=', {}, 'verify-full'],
  ['postgresql', 'db.test?ssl=true', {}, 'verify-full'],
  ['postgresql', 'db.test?sslrootcert=/ca.pem', {}, 'verify-full'],
  ['postgresql', 'localhost?hostaddr=192.0.2.1', {}, 'verify-full'],
  ['postgresql', '127.0.0.1,db.test,[::1]', {}, 'prefer,verify-full,prefer'],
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
  ['mongodb', 'localhost,db.test', {}, 'off,verified'],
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

  it('verifies another host, also when it is written again', async () => {
    for (const fields of [unstated, unstated, { allowed_roles: 'a' }]) {
      await engine.update('config/db', fields);
      expect([await modeOf(type), await listed()]).toEqual([verified, []]);
    }
  });

  it('counts a weaker mode as a new way for the stored password', async () => {
    await engine.update('config/db', unstated);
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
    await engine.update('config/db', fieldsOf(type, 'other.test'));
    expect([await modeOf(type), await listed()]).toEqual([verified, []]);
  });

  it('is no longer listed once it states one', async () => {
    await engine.update('import/config/db', unstated);
    await engine.update('config/db', weak);
    expect(await listed()).toEqual([]);
  });
});

it('verifies an imported connection whose stated mode is removed', async () => {
  await engine.update('import/config/db', fieldsOf('postgresql', 'db.test?sslmode=require'));
  await engine.update('config/db', fieldsOf('postgresql', 'db.test'));
  expect(await modeOf('postgresql')).toBe('verify-full');
});

it('verifies a member of a replica set that only a local seed names', async () => {
  await engine.update('config/db', fieldsOf('mongodb', 'localhost'));
  const settings = settingsOf(await stored());
  expect(tlsAt(deploymentOf(settings), settings, { host: 'primary.test', port: 27_017 })).toBe('verified');
});
