import { Entries } from './entries.ts';
import type { Found, Step } from './found.ts';
import { database } from './database.ts';
import type { OldMount } from './mount.ts';
import { Moved } from './moved.ts';

const LEASE = { lease_id: 'db/creds/app/x', secret: { internal_data: { secret_type: 'creds', db_name: 'shop' } } };
const STORED: Readonly<Record<string, unknown>> = {
  'config/shop': { connection_details: { connection_url: 'postgres://{{username}}:{{password}}@old/shop' } },
  'role/app': { db_name: 'shop', statements: {} },
  'sys/expire/id/db/creds/app/x': LEASE,
};

describe('roles and leases of another server', () => {
  it.each([
    ['postgres://{{username}}:*****@old/shop', []],
    ['postgres://{{username}}:{{password}}@new/shop', ['db/roles/app', 'sys/leases/import']],
  ])('are only brought to the database that they had: %s', async (url, refused) => {
    const get = (key: string) => Promise.resolve(Buffer.from(JSON.stringify(STORED[key])));
    const entries = new Entries({ keys: Object.keys(STORED), get, close: () => Promise.resolve() });
    const mount = { table: 'mounts', path: 'db/' } as OldMount;
    const all: Found[] = [];
    for await (const found of database.translate(entries, mount, new Moved(), entries)) all.push(found);
    const [connection, ...others] = all as Step[];
    expect(others).toHaveLength(2);
    const { seen } = connection as { readonly seen: { readonly isThere: (data: object) => boolean } };
    expect(seen.isThere({ connection_details: { connection_url: url } })).toBe(true);
    expect(others.filter(({ refusal }) => refusal?.() !== undefined).map(({ path }) => path)).toEqual(refused);
  });
});
