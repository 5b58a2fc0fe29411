import { createHash } from 'node:crypto';
import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import { describeEngine, freePort, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { runFreeradius } from '@coffer/testing/databases';
import type { RunningFreeradius } from '@coffer/testing/databases';
import { RadiusMethod } from './radius.engine.ts';

const SECRET = 's3cret';
const LONG = 'long-'.repeat(25);

let server: RunningFreeradius;
const engines: OpenEngine[] = [];

beforeAll(async () => {
  server = await runFreeradius(SECRET, { ann: 'ann-pw', Bob: 'bob-pw', zoë: 'pässword', long: LONG });
});
afterAll(() => server.program.remove());
afterEach(async () => {
  for (const engine of engines.splice(0)) await engine.close();
});

async function open(config: Readonly<Record<string, unknown>> = {}): Promise<OpenEngine> {
  const engine = await openEngine(new RadiusMethod(), { kind: 'auth' });
  engines.push(engine);
  await engine.update('config', {
    host: '127.0.0.1',
    port: server.port,
    secret: SECRET,
    unregistered_user_policies: 'guest',
    ...config,
  });
  return engine;
}

const login = (engine: OpenEngine, name: string, password: string): ReturnType<OpenEngine['update']> =>
  engine.update(`login/${name}`, { password });

const REFUSED = { code: 'invalid-credentials', message: 'access denied by the authentication server' };

describeEngine('radius', new RadiusMethod(), {
  kind: 'auth',
  prepare: async (engine) => {
    await engine.update('config', { host: '127.0.0.1', port: await freePort(), secret: SECRET, read_timeout: 1 });
    await engine.update('users/plain', { policies: 'a' });
  },
});

describe('a login by RADIUS', () => {
  it('gets the policies of the user, or those of all others', async () => {
    const engine = await open({ token_policies: 'base' });
    await engine.update('users/Ann', { policies: 'own' });
    expect((await login(engine, 'ann', 'ann-pw'))?.login).toMatchObject({
      displayName: 'ann',
      policies: ['base', 'own'],
      metadata: { username: 'ann', policies: 'own' },
      alias: { name: 'ann' },
    });
    expect((await engine.update('login', { username: 'Bob', password: 'bob-pw' }))?.login?.policies).toEqual([
      'base',
      'guest',
    ]);
  });

  it('takes any letters, and as many as a packet holds', async () => {
    const engine = await open({ nas_identifier: 'coffer' });
    await login(engine, 'zoë', 'pässword');
    await login(engine, 'long', LONG);
    await expect(login(engine, 'long', 'x'.repeat(129))).rejects.toThrow('password: expected at most 128 bytes');
    await expect(login(engine, 'x'.repeat(254), 'x')).rejects.toThrow('username: expected at most 253 bytes');
  });

  it('is refused alike for a wrong password and for a name that nobody has', async () => {
    const engine = await open();
    await expect(login(engine, 'ann', 'wrong')).rejects.toMatchObject(REFUSED);
    await expect(login(engine, 'nobody', 'ann-pw')).rejects.toMatchObject(REFUSED);
    await expect(login(engine, 'ann', '')).rejects.toThrow('password cannot be empty');
    await expect(login(engine, 'ann', '\0x')).rejects.toThrow('password cannot be empty');
    await expect(engine.update('login', { password: 'x' })).rejects.toThrow('username cannot be empty');
  });

  it('is refused where the secret is another one: the server says nothing then', async () => {
    const engine = await open({ secret: 'other', read_timeout: 1 });
    await expect(login(engine, 'ann', 'ann-pw')).rejects.toThrow('no response within 1 s');
  });

  it('says that no server is there', async () => {
    const engine = await open({ port: await freePort() });
    await expect(login(engine, 'ann', 'ann-pw')).rejects.toThrow('ECONNREFUSED');
    await engine.update('config', { host: 'no-such-host.invalid', secret: SECRET });
    await expect(login(engine, 'ann', 'ann-pw')).rejects.toMatchObject({ code: 'bad-request' });
  });

  it('comes from where the configuration lets it', async () => {
    const engine = await open({ token_bound_cidrs: '10.0.0.0/8' });
    await expect(login(engine, 'ann', 'ann-pw')).rejects.toMatchObject({ status: 403 });
  });

  it('makes nobody root', async () => {
    const engine = await open();
    await expect(engine.update('users/ann', { policies: 'a, ROOT' })).rejects.toThrow('root policy cannot be granted');
    await expect(engine.update('config', { unregistered_user_policies: 'root' })).rejects.toThrow('root policy');
  });
});

describe('answers', () => {
  const sockets: Socket[] = [];
  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.close();
  });

  /** Stands between the mount and the server, and changes what the server says. */
  async function between(
    change: (answer: Buffer) => readonly Buffer[],
    see: (request: Buffer) => void = () => undefined,
  ): Promise<number> {
    const [front, back] = [createSocket('udp4'), createSocket('udp4')];
    sockets.push(front, back);
    let client: { port: number; address: string } | undefined;
    front.on('message', (packet, from) => {
      client = from;
      see(packet);
      back.send(packet, server.port, '127.0.0.1');
    });
    back.on('message', (packet) => {
      for (const answer of change(packet)) front.send(answer, client?.port ?? 0, client?.address);
    });
    front.bind(0, '127.0.0.1');
    await once(front, 'listening');
    return front.address().port;
  }

  it('that are none are passed over until the right one comes', async () => {
    const wrong = (answer: Buffer): readonly Buffer[] => {
      const forged = Buffer.from(answer);
      forged[0] = 2;
      return [forged, Buffer.alloc(0), Buffer.from('words'), answer.subarray(0, 19), Buffer.alloc(4096, 80)];
    };
    const port = await between((answer) => [...wrong(answer), answer]);
    const engine = await open({ port });
    await expect(login(engine, 'ann', 'wrong')).rejects.toMatchObject(REFUSED);
    expect((await login(engine, 'ann', 'ann-pw'))?.login?.displayName).toBe('ann');
  });

  it('need a signature once the server has signed one', async () => {
    let requests: Buffer[] = [];
    let isStripped = false;
    // As somebody could forge it who finds two texts with one MD5 (CVE-2024-3596).
    const accept = (answer: Buffer): Buffer => {
      const head = Buffer.from([2, answer[1] ?? 0, 0, 20]);
      const request = requests.at(-1) as Buffer;
      const hash = createHash('md5').update(head).update(request.subarray(4, 20)).update(SECRET).digest();
      return Buffer.concat([head, hash]);
    };
    const port = await between(
      (answer) => [isStripped ? accept(answer) : answer],
      (request) => requests.push(request),
    );
    isStripped = true;
    const old = await open({ port });
    expect((await login(old, 'ann', 'wrong'))?.login?.displayName).toBe('ann');
    const engine = await open({ port, read_timeout: 1 });
    isStripped = false;
    await login(engine, 'ann', 'ann-pw');
    isStripped = true;
    requests = [];
    await expect(login(engine, 'ann', 'wrong')).rejects.toThrow('no response within 1 s');
  });
});

describe('a renewal', () => {
  it('asks the server again, and looks at the policies again', async () => {
    const engine = await open({ token_ttl: '1h' });
    const answer = await login(engine, 'ann', 'ann-pw');
    expect(JSON.stringify(answer)).not.toContain('ann-pw');
    await engine.update('users/ann', { policies: 'other' });
    const renewal = await engine.renewLogin(answer);
    expect([renewal?.policies, renewal?.parameters.ttlSeconds]).toEqual([['other'], 3600]);
    await engine.update('config', { secret: 'another' });
    await expect(engine.renewLogin(answer)).rejects.toMatchObject({ code: 'bad-request' });
  });

  it('of a login that waits for its second factor spares the server, whose code may have been good once', async () => {
    const engine = await open({ read_timeout: 1 });
    const answer = await login(engine, 'ann', 'ann-pw');
    await engine.update('users/ann', { policies: 'other' });
    // From here on the server takes nothing of this mount.
    await engine.update('config', { secret: 'another' });
    expect((await engine.renewLogin(answer, { isWaiting: true }))?.policies).toEqual(['other']);
    await engine.update('config', { port: server.port + 1, secret: SECRET });
    await expect(engine.renewLogin(answer, { isWaiting: true })).rejects.toThrow('server has changed since the login');
  });

  it('tells another server neither the password nor anything made with the secret', async () => {
    const engine = await open();
    const answer = await login(engine, 'ann', 'ann-pw');
    const other = createSocket('udp4');
    let packets = 0;
    other.on('message', () => void packets++);
    other.bind(0, '127.0.0.1');
    await once(other, 'listening');
    const { port } = other.address();
    await expect(engine.update('config', { port })).rejects.toThrow('secret must be sent again when');
    await expect(engine.update('config', { host: 'localhost' })).rejects.toThrow('secret must be sent again when');
    await engine.update('config', { host: '127.0.0.1', nas_port: 11 });
    await engine.renewLogin(answer);
    await engine.update('config', { port, secret: 'known', read_timeout: 1 });
    await expect(engine.renewLogin(answer)).rejects.toThrow('server has changed since the login');
    expect(packets).toBe(0);
    other.close();
  });
});
