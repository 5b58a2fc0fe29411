import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { setTimeout as passed } from 'node:timers/promises';
import { ManualClock } from '@coffer/testing';
import { SLAPD_ADMIN, runSlapd } from '@coffer/testing/databases';
import type { RunningSlapd } from '@coffer/testing/databases';
import { directorySettings } from './directory-fields.ts';
import type { DirectorySettings } from './directory-fields.ts';
import { DirectoryPool } from './directory-pool.ts';
import type { Directory } from './directory.ts';

const LDIF = 'dn: dc=example,dc=com\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n';

let slapd: RunningSlapd;
/** Stands before the directory, and sees who connects. */
let front: Server;
let connections: Socket[] = [];
let clock: ManualClock;
let pool: DirectoryPool;

beforeAll(async () => {
  slapd = await runSlapd({ ldif: LDIF });
  front = createServer((socket) => {
    const behind = connect(slapd.port, '127.0.0.1');
    connections.push(socket);
    socket.on('error', () => behind.destroy()).on('close', () => behind.destroy());
    behind.on('error', () => socket.destroy()).on('close', () => socket.destroy());
    socket.pipe(behind).pipe(socket);
  }).listen(0, '127.0.0.1');
  await once(front, 'listening');
});

afterAll(async () => {
  front.close();
  await slapd.program.remove();
});

beforeEach(() => {
  connections = [];
  clock = new ManualClock();
  pool = new DirectoryPool(clock);
});

afterEach(() => pool.close());

const settings = (more: object = {}): DirectorySettings => {
  const url = `ldap://127.0.0.1:${String((front.address() as AddressInfo).port)}`;
  return directorySettings({ url, ...more } as Parameters<typeof directorySettings>[0]);
};

const never = { connection: { remoteAddress: '10.0.0.1', remotePort: 1 }, signal: new AbortController().signal };
const asAdmin = (directory: Directory): Promise<void> => directory.become(SLAPD_ADMIN.dn, SLAPD_ADMIN.password);
const isAdmin = async (directory: Directory): Promise<boolean> => {
  const base = { base: 'dc=example,dc=com', filter: '(objectClass=*)', attributes: ['dc'] };
  return (await directory.search(base).catch(() => [])).length > 0;
};

describe('connections to a directory', () => {
  it('are used again, each by one at a time', async () => {
    for (let times = 0; times < 3; times++) await pool.use(settings(), never, asAdmin);
    expect(connections).toHaveLength(1);
    await Promise.all([1, 2, 3].map(() => pool.use(settings(), never, asAdmin)));
    expect(connections).toHaveLength(3);
  });

  it('are for other settings others', async () => {
    await pool.use(settings(), never, asAdmin);
    await pool.use(settings({ request_timeout: 5 }), never, asAdmin);
    expect(connections).toHaveLength(2);
  });

  it('are bound anew after somebody else', async () => {
    await pool.use(settings(), never, async (directory) => {
      await asAdmin(directory);
      await expect(directory.bind('cn=nobody,dc=example,dc=com', 'x')).rejects.toThrow('Invalid Credentials');
      expect(await isAdmin(directory)).toBe(false);
      await asAdmin(directory);
      expect(await isAdmin(directory)).toBe(true);
    });
  });

  it('end when nobody uses them, and with the pool', async () => {
    await pool.use(settings(), never, asAdmin);
    const [first] = connections;
    await Promise.all([once(first as Socket, 'close'), clock.advance(15_000)]);
    await pool.use(settings(), never, asAdmin);
    const [, second] = connections;
    const closed = once(second as Socket, 'close');
    pool.close();
    await closed;
  });

  it('are replaced where the server has closed them, but not where it did so after an answer', async () => {
    await pool.use(settings(), never, asAdmin);
    connections[0]?.pause();
    const again = pool.use(settings(), never, (directory) => directory.bind(SLAPD_ADMIN.dn, SLAPD_ADMIN.password));
    await passed(20);
    connections[0]?.destroy();
    await again;
    expect(connections).toHaveLength(2);
    const lost = pool.use(settings(), never, async (directory) => {
      await asAdmin(directory);
      connections[1]?.destroy();
      await directory.bind(SLAPD_ADMIN.dn, SLAPD_ADMIN.password);
    });
    await expect(lost).rejects.toMatchObject({ code: 200 });
  });

  it('are no more than the directory can bear', async () => {
    const { promise: held, resolve: release } = Promise.withResolvers<void>();
    const { promise: allBegun, resolve: lastBegins } = Promise.withResolvers<void>();
    let begun = 0;
    const busy = Array.from({ length: 32 }, () =>
      pool.use(settings(), never, () => {
        if (++begun === 32) lastBegins();
        return held;
      }),
    );
    const later = [1, 2, 3].map(() => pool.use(settings(), never, asAdmin));
    await allBegun;
    release();
    await Promise.all([...busy, ...later]);
    expect(connections.length).toBe(32);
  });

  it('are made to a server that is silent only while there is no other, or after a while', async () => {
    let asked = 0;
    const silent = createServer((socket) => void (asked++, socket.on('error', () => undefined).resume()));
    await once(silent.listen(0, '127.0.0.1'), 'listening');
    const url = `ldap://127.0.0.1:${String((silent.address() as AddressInfo).port)},${settings().url}`;
    const both = settings({ url, request_timeout: 0.05 });
    await expect(pool.use(both, never, asAdmin)).rejects.toThrow('no response within');
    await pool.use({ ...both, requestTimeoutSeconds: 5 }, never, asAdmin);
    expect([asked, connections.length]).toEqual([1, 1]);
    await clock.advance(60_000);
    await expect(pool.use(both, never, asAdmin)).rejects.toThrow('no response within');
    expect(asked).toBe(2);
    silent.close();
  });
});
